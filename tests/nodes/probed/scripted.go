// Three Raft nodes in one process, which a script drives without timers. The first argument names the scene, and BUG
// names a bug to inject. A comment in capitals marks each line that DRD must show for a bug.
package main

import (
	"os"
	"sync"
	"time"
)

var bug = os.Getenv("BUG")

const (
	follower = iota
	candidate
	leader
)

type Entry struct {
	Term    int
	Command string
}

type RequestVoteArgs struct{ Term, CandidateId, LastLogIndex, LastLogTerm int }

type RequestVoteReply struct {
	Term        int
	VoteGranted bool
}

type AppendEntriesArgs struct {
	Term, LeaderId, PrevLogIndex, PrevLogTerm, LeaderCommit int
	Entries                                                 []Entry
}

type AppendEntriesReply struct {
	Term    int
	Success bool
}

type disk struct {
	term, vote int
	log        []Entry
}

type Raft struct {
	mu          sync.Mutex
	me          int
	disk        *disk
	state       int
	currentTerm int
	votedFor    int
	log         []Entry
	commitIndex int
}

var nodes [3]*Raft

//go:noinline
func Make(me int, d *disk) *Raft {
	return &Raft{me: me, disk: d, currentTerm: d.term, votedFor: d.vote, log: append([]Entry{}, d.log...)}
}

func (rf *Raft) persist() {
	*rf.disk = disk{rf.currentTerm, rf.votedFor, append([]Entry{}, rf.log...)}
}

//go:noinline
func (rf *Raft) stepDown(term int) {
	rf.currentTerm = term // TERM
	rf.state, rf.votedFor = follower, -1
	rf.persist()
}

func (rf *Raft) Term() int {
	rf.mu.Lock()
	defer rf.mu.Unlock()
	return rf.currentTerm
}

//go:noinline
func (rf *Raft) RequestVote(args *RequestVoteArgs, reply *RequestVoteReply) {
	rf.mu.Lock()
	defer rf.mu.Unlock()
	if args.Term > rf.currentTerm {
		rf.stepDown(args.Term)
	}
	reply.Term = rf.currentTerm
	last := len(rf.log) - 1
	isCurrent := args.LastLogTerm > rf.log[last].Term || args.LastLogTerm == rf.log[last].Term && args.LastLogIndex >= last
	if args.Term == rf.currentTerm && rf.votedFor == -1 &&
		(isCurrent || bug == "behind") {
		rf.votedFor = args.CandidateId // VOTE
		if bug != "unsaved-vote" {
			rf.persist()
		}
		reply.VoteGranted = true
	} else if args.Term == rf.currentTerm && bug == "reply" {
		reply.VoteGranted = true // REPLY
	}
}

//go:noinline
func (rf *Raft) AppendEntries(args *AppendEntriesArgs, reply *AppendEntriesReply) {
	rf.mu.Lock()
	defer rf.mu.Unlock()
	if args.Term > rf.currentTerm {
		rf.stepDown(args.Term)
	}
	reply.Term = rf.currentTerm
	if args.Term < rf.currentTerm {
		return
	}
	rf.state = follower
	for i, entry := range args.Entries {
		if i+1 >= len(rf.log) || rf.log[i+1].Term != entry.Term {
			rf.log = append(rf.log[:i+1], entry) // APPEND
		}
	}
	if bug == "truncate" {
		rf.log = rf.log[:len(args.Entries)+1] // TRUNCATE
	}
	if bug != "unsaved-entry" {
		rf.persist()
	}
	if args.LeaderCommit > rf.commitIndex || bug == "lower" {
		rf.commitIndex = args.LeaderCommit // FOLLOW
	}
	reply.Success = true
}

func (rf *Raft) stand() *RequestVoteArgs {
	rf.mu.Lock()
	defer rf.mu.Unlock()
	rf.currentTerm++ // STAND
	rf.state, rf.votedFor = candidate, rf.me
	if bug != "unsaved-term" {
		rf.persist()
	}
	return &RequestVoteArgs{rf.currentTerm, rf.me, len(rf.log) - 1, rf.log[len(rf.log)-1].Term}
}

func (rf *Raft) ask(voter int, args *RequestVoteArgs) {
	reply := &RequestVoteReply{}
	rf.sendRequestVote(voter, args, reply)
	rf.mu.Lock()
	defer rf.mu.Unlock()
	if reply.Term > rf.currentTerm || bug == "back" && reply.Term != rf.currentTerm {
		rf.stepDown(reply.Term) // CALLER
	}
	if (reply.VoteGranted || bug == "alone") && rf.state == candidate && rf.currentTerm == args.Term {
		rf.state = leader // LEAD
	}
}

// The messages live on the heap, as those of a real transport do.
var lastMessage interface{}

//go:noinline
func (rf *Raft) sendRequestVote(server int, args *RequestVoteArgs, reply *RequestVoteReply) bool {
	lastMessage = reply
	nodes[server].RequestVote(args, reply)
	return true
}

//go:noinline
func (rf *Raft) sendAppendEntries(server int, args *AppendEntriesArgs, reply *AppendEntriesReply) bool {
	lastMessage = reply
	nodes[server].AppendEntries(args, reply)
	return true
}

// propose returns nil unless the node leads. A message has the whole log.
func (rf *Raft) propose(commands ...string) *AppendEntriesArgs {
	rf.mu.Lock()
	defer rf.mu.Unlock()
	if rf.state != leader {
		return nil
	}
	for _, command := range commands {
		rf.log = append(rf.log, Entry{rf.currentTerm, command})
	}
	rf.persist()
	return &AppendEntriesArgs{rf.currentTerm, rf.me, 0, 0, rf.commitIndex, append([]Entry{}, rf.log[1:]...)}
}

func (rf *Raft) replicate(peer int, args *AppendEntriesArgs) {
	reply := &AppendEntriesReply{}
	if args == nil || !rf.sendAppendEntries(peer, args, reply) {
		return
	}
	rf.mu.Lock()
	defer rf.mu.Unlock()
	if reply.Success && len(args.Entries) > rf.commitIndex {
		rf.commitIndex = len(args.Entries)
	}
}

func step(f func()) {
	done := make(chan bool)
	go func() { f(); done <- true }()
	<-done
	time.Sleep(10 * time.Millisecond)
}

func elect(node, voter int) { step(func() { nodes[node].ask(voter, nodes[node].stand()) }) }

func write(node, peer int, commands ...string) {
	step(func() { nodes[node].replicate(peer, nodes[node].propose(commands...)) })
}

func restart(node int) {
	step(func() { nodes[node] = Make(node, nodes[node].disk) })
	step(func() { nodes[node].Term() })
}

var scenes = map[string]func(){
	// Node 2 lacks a committed entry, and asks for a vote. With the vote it overwrites the entry in both other logs.
	"stale": func() {
		write(0, 1, "b")
		write(0, 1)
		elect(2, 1)
		write(2, 1, "c")
		write(2, 0)
		elect(1, 0)
		write(1, 2, "d")
	},
	// Two nodes stand in one term, and the voter may restart between their requests.
	"rivals": func() {
		elect(0, 1)
		if bug == "unsaved-vote" {
			restart(1)
		}
		elect(2, 1)
	},
	"late-message": func() {
		late := nodes[0].propose("b")
		write(0, 1, "c")
		write(0, 1)
		step(func() { nodes[0].replicate(1, late) })
	},
	"late-reply": func() {
		late := nodes[2].stand()
		step(func() { nodes[2].stand() })
		step(func() { nodes[2].ask(1, late) })
	},
	"restarts": func() {
		write(0, 1, "b")
		write(0, 1)
		restart(1)
		elect(0, 1)
		restart(0)
		elect(1, 2)
	},
}

func main() {
	order := []int{0, 1, 2}
	if os.Getenv("ORDER") == "reverse" {
		order = []int{2, 1, 0}
	}
	for _, i := range order {
		nodes[i] = Make(i, &disk{vote: -1, log: []Entry{{}}})
	}
	step(func() { _ = nodes[0].Term() + nodes[1].Term() + nodes[2].Term() })
	elect(0, 1)
	write(0, 1, "a")
	write(0, 2)
	write(0, 1)
	scenes[os.Args[1]]()
}
