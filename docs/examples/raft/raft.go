// Package raft is a small Raft with one bug, in RequestVote. It has no code for DRD.
package raft

import (
	"math/rand"
	"sync"
	"time"
)

type Role int

const (
	Follower Role = iota
	Candidate
	Leader
)

const (
	nobody          = -1
	heartbeat       = 50 * time.Millisecond
	electionTimeout = 300 * time.Millisecond
)

type Entry struct {
	Term    int
	Command string
}

type Raft struct {
	mu    sync.Mutex
	me    int
	peers []*Peer

	currentTerm int
	votedFor    int
	log         []Entry // log[0] is a placeholder
	commitIndex int

	role       Role
	deadline   time.Time // of the election timer
	random     *rand.Rand
	nextIndex  []int
	matchIndex []int
	stopped    bool
}

func New(me int, peers []*Peer) *Raft {
	r := &Raft{me: me, peers: peers, votedFor: nobody, log: []Entry{{}}}
	r.random = rand.New(rand.NewSource(time.Now().UnixNano() + int64(me)))
	r.resetTimer()
	return r
}

// Run sends heartbeats and starts elections, until Stop is called.
func (r *Raft) Run() {
	for r.tick() {
		time.Sleep(heartbeat)
	}
}

func (r *Raft) Stop() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.stopped = true
}

// Propose appends a command to the log, if this node is the leader. It ignores a retry within a term.
func (r *Raft) Propose(command string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if entry := (Entry{r.currentTerm, command}); r.role == Leader && r.log[len(r.log)-1] != entry {
		r.log = append(r.log, entry)
	}
}

// Committed returns the commands that this node knows to be committed.
func (r *Raft) Committed() []string {
	r.mu.Lock()
	defer r.mu.Unlock()
	var commands []string
	for i := 1; i <= r.commitIndex && i < len(r.log); i++ {
		commands = append(commands, r.log[i].Command)
	}
	return commands
}

// Campaign starts an election without waiting for the timer.
func (r *Raft) Campaign() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.startElection()
}

func (r *Raft) tick() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	switch {
	case r.stopped:
		return false
	case r.role == Leader:
		r.broadcast()
	case time.Now().After(r.deadline):
		r.startElection()
	}
	return true
}

func (r *Raft) resetTimer() {
	r.deadline = time.Now().Add(electionTimeout + time.Duration(r.random.Int63n(int64(electionTimeout))))
}

func (r *Raft) adoptTerm(term int) {
	if term <= r.currentTerm {
		return
	}
	if r.role == Leader {
		r.resetTimer()
	}
	r.currentTerm, r.votedFor, r.role = term, nobody, Follower
}

type RequestVoteArgs struct {
	Term, CandidateID, LastLogIndex, LastLogTerm int
}

type RequestVoteReply struct {
	Term        int
	VoteGranted bool
}

func (r *Raft) RequestVote(args *RequestVoteArgs, reply *RequestVoteReply) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.adoptTerm(args.Term)
	reply.Term = r.currentTerm
	if args.Term < r.currentTerm || r.votedFor != nobody && r.votedFor != args.CandidateID {
		return
	}

	// The bug: a longer log counts as up to date, also if its last term is older.
	last := len(r.log) - 1
	lastTerm := r.log[last].Term
	if args.LastLogTerm > lastTerm || args.LastLogIndex >= last {
		r.votedFor = args.CandidateID
		reply.VoteGranted = true
		r.resetTimer()
	}
}

func (r *Raft) startElection() {
	r.currentTerm++
	r.votedFor, r.role = r.me, Candidate
	r.resetTimer()

	last := len(r.log) - 1
	args := &RequestVoteArgs{r.currentTerm, r.me, last, r.log[last].Term}
	votes := 1
	for id := range r.peers {
		if id != r.me {
			go r.askForVote(id, args, &votes)
		}
	}
}

func (r *Raft) askForVote(id int, args *RequestVoteArgs, votes *int) {
	var reply RequestVoteReply
	if !r.peers[id].Call("Raft.RequestVote", args, &reply) {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.adoptTerm(reply.Term)
	if r.role != Candidate || r.currentTerm != args.Term || !reply.VoteGranted {
		return
	}
	if *votes++; *votes > len(r.peers)/2 {
		r.becomeLeader()
	}
}

func (r *Raft) becomeLeader() {
	r.role = Leader
	r.nextIndex = make([]int, len(r.peers))
	r.matchIndex = make([]int, len(r.peers))
	for id := range r.peers {
		r.nextIndex[id] = len(r.log)
	}
	r.broadcast()
}

type AppendEntriesArgs struct {
	Term, LeaderID, PrevLogIndex, PrevLogTerm, LeaderCommit int
	Entries                                                 []Entry
}

type AppendEntriesReply struct {
	Term    int
	Success bool
}

func (r *Raft) AppendEntries(args *AppendEntriesArgs, reply *AppendEntriesReply) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.adoptTerm(args.Term)
	reply.Term = r.currentTerm
	if args.Term < r.currentTerm {
		return
	}
	r.role = Follower
	r.resetTimer()
	if args.PrevLogIndex >= len(r.log) || r.log[args.PrevLogIndex].Term != args.PrevLogTerm {
		return
	}

	for i, entry := range args.Entries {
		if index := args.PrevLogIndex + 1 + i; index == len(r.log) || r.log[index].Term != entry.Term {
			r.log = append(r.log[:index], entry)
		}
	}
	commit := args.PrevLogIndex + len(args.Entries)
	if args.LeaderCommit < commit {
		commit = args.LeaderCommit
	}
	if commit > r.commitIndex {
		r.commitIndex = commit
	}
	reply.Success = true
}

func (r *Raft) broadcast() {
	for id := range r.peers {
		if id != r.me {
			prev := r.nextIndex[id] - 1
			entries := append([]Entry(nil), r.log[prev+1:]...)
			go r.replicate(id, &AppendEntriesArgs{r.currentTerm, r.me, prev, r.log[prev].Term, r.commitIndex, entries})
		}
	}
}

func (r *Raft) replicate(id int, args *AppendEntriesArgs) {
	var reply AppendEntriesReply
	if !r.peers[id].Call("Raft.AppendEntries", args, &reply) {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.adoptTerm(reply.Term)
	if r.role != Leader || r.currentTerm != args.Term {
		return
	}
	if !reply.Success {
		r.nextIndex[id] = r.matchIndex[id] + 1
		return
	}
	if match := args.PrevLogIndex + len(args.Entries); match > r.matchIndex[id] {
		r.matchIndex[id], r.nextIndex[id] = match, match+1
		r.commit(match)
	}
}

// commit moves the commit index to an entry of the current term, if a majority has that entry.
func (r *Raft) commit(index int) {
	copies := 1
	for _, match := range r.matchIndex {
		if match >= index {
			copies++
		}
	}
	if copies > len(r.peers)/2 && index > r.commitIndex && r.log[index].Term == r.currentTerm {
		r.commitIndex = index
	}
}
