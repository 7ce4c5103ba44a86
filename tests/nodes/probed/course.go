// A Raft with the handlers, connections and storage of a university course. It has no timers: the argument names a
// scene, which moves the nodes step by step. Only `twice`, `rivals`, `behind`, `boasts` and `second` switch on a bug.
package main

import (
	"encoding/json"
	"net"
	"os"
	"os/exec"
	"strconv"
	"sync"
)

const (
	follower = iota
	candidate
	leader
)

type Entry struct {
	Term    int
	Command string
}

type VoteArgs struct{ Term, CandidateId, LastLogIndex, LastLogTerm int }

type VoteReply struct {
	Term        int
	VoteGranted bool
}

type AppendArgs struct {
	Term, LeaderId, PrevLogIndex, LeaderCommit int
	Entries                                    []Entry
}

type AppendReply struct {
	Term    int
	Success bool
}

type Persister struct {
	Term, Vote int
	Log        []Entry
}

//go:noinline
func (p *Persister) Copy() *Persister {
	return &Persister{p.Term, p.Vote, append([]Entry{}, p.Log...)}
}

type ClientEnd struct {
	deliver func(method string, args, reply interface{})
}

//go:noinline
func (e *ClientEnd) Call(method string, args, reply interface{}) bool {
	aside(func() { e.deliver(method, args, reply) })
	return true
}

type Raft struct {
	mu                                            sync.Mutex
	peers                                         []*ClientEnd
	persister                                     *Persister
	me, state, currentTerm, votedFor, commitIndex int
	dead, careless                                bool
	log                                           []Entry
}

var loadedState = follower
var boast = 0 // is added to the last index in RequestVote

//go:noinline
func Make(peers []*ClientEnd, me int, p *Persister) *Raft {
	return &Raft{peers: peers, persister: p, me: me, state: loadedState, currentTerm: p.Term, votedFor: p.Vote, log: append([]Entry{}, p.Log...)}
}

func (rf *Raft) persist() {
	*rf.persister = Persister{rf.currentTerm, rf.votedFor, append([]Entry{}, rf.log...)}
}

//go:noinline
func (rf *Raft) RequestVote(args *VoteArgs, reply *VoteReply) {
	rf.mu.Lock()
	defer rf.mu.Unlock()
	defer rf.persist()
	if args.Term > rf.currentTerm { // The field names the candidate even if the reply will refuse.
		rf.currentTerm, rf.votedFor, rf.state = args.Term, args.CandidateId, follower
	}
	reply.Term = rf.currentTerm
	last := len(rf.log) - 1
	own := rf.log[last].Term
	isBehind := args.LastLogTerm < own || args.LastLogTerm == own && args.LastLogIndex < last
	if args.Term < rf.currentTerm || isBehind && !rf.careless {
		return
	}
	if rf.votedFor == args.CandidateId || rf.careless {
		reply.VoteGranted = true // GRANT
	}
}

//go:noinline
func (rf *Raft) AppendEntries(args *AppendArgs, reply *AppendReply) {
	rf.mu.Lock()
	defer rf.mu.Unlock()
	defer rf.persist()
	if args.Term > rf.currentTerm {
		rf.currentTerm, rf.votedFor = args.Term, -1
	}
	reply.Term, reply.Success = rf.currentTerm, args.Term == rf.currentTerm
	if reply.Success {
		rf.state, rf.log = follower, append([]Entry{{}}, args.Entries...)
	}
	if reply.Success && args.LeaderCommit > rf.commitIndex {
		rf.commitIndex = args.LeaderCommit
	}
}

// aside runs f in another goroutine, and in an event of its own.
func aside(f func()) {
	done := make(chan bool)
	go func() { f(); done <- true }()
	<-done
	os.Getppid()
}

//go:noinline
func (rf *Raft) change(f func()) {
	aside(func() {
		rf.mu.Lock()
		defer rf.mu.Unlock()
		f()
	})
}

func (rf *Raft) stand(voter int) {
	rf.change(func() { rf.currentTerm, rf.votedFor, rf.state = rf.currentTerm+1, rf.me, candidate; rf.persist() })
	last, reply := len(rf.log)-1, &VoteReply{}
	rf.peers[voter].Call("Raft.RequestVote", &VoteArgs{rf.currentTerm, rf.me, last + boast, rf.log[last].Term}, reply)
	if reply.VoteGranted {
		rf.change(func() { rf.state = leader })
	}
}

func (rf *Raft) replicate(to int) bool {
	reply := &AppendReply{}
	rf.peers[to].Call("Raft.AppendEntries", &AppendArgs{rf.currentTerm, rf.me, 0, rf.commitIndex, rf.log[1:]}, reply)
	return reply.Success
}

// The leader saves an entry only when it counts itself.
func (rf *Raft) propose(command string) {
	rf.change(func() { rf.log = append(rf.log, Entry{rf.currentTerm, command}) })
}

func (rf *Raft) write(command string, to int) {
	rf.propose(command)
	if rf.replicate(to) {
		rf.change(func() { rf.persist(); rf.commitIndex = len(rf.log) - 1 })
		rf.replicate(to)
	}
}

func (rf *Raft) handle(method string, args, reply interface{}) {
	if method == "Raft.RequestVote" {
		rf.RequestVote(args.(*VoteArgs), reply.(*VoteReply))
	} else {
		rf.AppendEntries(args.(*AppendArgs), reply.(*AppendReply))
	}
}

// ---- three nodes in this process ----

type group [3]*Raft

var isSampledAtStart = true

func empty() *Persister { return &Persister{0, -1, []Entry{{}}} }

func (g *group) start(me int, p *Persister) {
	var ends []*ClientEnd
	for i := range g {
		to := i
		ends = append(ends, &ClientEnd{func(method string, args, reply interface{}) { g[to].handle(method, args, reply) }})
	}
	g[me] = Make(ends, me, p)
	if isSampledAtStart {
		g[me].change(func() {})
	}
}

func newGroup() *group {
	g := &group{}
	for me := range g {
		g.start(me, empty())
	}
	return g
}

// ---- a process for each life of a node ----

const socket = "tester.sock"

// An order goes to a server. The server answers with the calls that it makes, and then with its result.
type order struct {
	Verb, Command string
	Peer          int
	Body          json.RawMessage
}

func encoded(v interface{}) []byte {
	bytes, _ := json.Marshal(v)
	return bytes
}

func serve(me int, saved string) {
	tester, _ := net.Dial("unix", socket)
	in, out := json.NewDecoder(tester), json.NewEncoder(tester)
	var ends []*ClientEnd
	for i := 0; i < 3; i++ {
		to := i
		ends = append(ends, &ClientEnd{func(method string, args, reply interface{}) {
			out.Encode(order{Verb: method, Peer: to, Body: encoded(args)})
			in.Decode(reply)
		}})
	}
	p := &Persister{}
	json.Unmarshal([]byte(saved), p)
	rf := Make(ends, me, p)
	rf.change(func() {})
	for o := (order{}); in.Decode(&o) == nil; {
		var args, result interface{} = &AppendArgs{}, &AppendReply{}
		switch o.Verb {
		case "stand":
			rf.stand(o.Peer)
		case "write":
			rf.write(o.Command, o.Peer)
		case "crash":
			result = p.Copy()
		case "Raft.RequestVote":
			args, result = &VoteArgs{}, &VoteReply{}
			fallthrough
		default:
			json.Unmarshal(o.Body, args)
			aside(func() { rf.handle(o.Verb, args, result) })
		}
		out.Encode(order{Body: encoded(result)})
	}
}

type server struct {
	in   *json.Encoder
	out  *json.Decoder
	stop func()
}

type servers [3]server

func (s *servers) start(me int, saved []byte) {
	process := exec.Command(os.Args[0], "serve", strconv.Itoa(me), string(saved))
	listener, _ := net.Listen("unix", socket)
	defer listener.Close()
	process.Start()
	c, _ := listener.Accept()
	s[me] = server{json.NewEncoder(c), json.NewDecoder(c), func() { c.Close(); process.Wait() }}
}

func (s *servers) tell(me int, o order) json.RawMessage {
	s[me].in.Encode(o)
	for {
		var answer order
		if s[me].out.Decode(&answer); answer.Verb == "" {
			return answer.Body
		}
		s[me].in.Encode(s.tell(answer.Peer, answer))
	}
}

func processes() {
	s := &servers{}
	for me := range s {
		s.start(me, encoded(empty()))
	}
	for round := 0; round < 4; round++ {
		me, other := round%3, (round+1)%3
		s.tell(me, order{Verb: "stand", Peer: other})
		s.tell(me, order{Verb: "write", Command: strconv.Itoa(round), Peer: other})
		saved := s.tell(me, order{Verb: "crash"})
		s[me].stop()
		s.start(me, saved)
	}
	for me := range s {
		s[me].stop()
	}
}

// ---- scenes ----

func twice(g *group) {
	g[1].careless = true
	g[0].stand(1)
	g[2].stand(1)
}

func lawful(g *group) {
	g[0].stand(1)
	g[0].write("a", 1)
	g[0].write("b", 1)
	g[2].stand(1) // Its log is behind.
	g[2].stand(0)

	g[0].stand(1) // It loses an entry that it has not committed, and the others go on.
	g[0].propose("lost")
	crashed := g[0]
	g.start(0, crashed.persister.Copy())
	g[1].stand(2)
	g[1].write("c", 2)
	g[1].write("d", 2)
	g[2].stand(0)

	crashed.change(func() { crashed.currentTerm += 5; crashed.log = append(crashed.log, Entry{crashed.currentTerm, "x"}) })
	g[0].change(func() { g[0].dead = true }) // It is shut down, and still answers.
	g[2].write("e", 0)
	g[0].change(func() { g[0].log, g[0].commitIndex = nil, 0 })
}

func groups(a, b *group) {
	for i, g := range []*group{a, b} {
		g[i].stand(2)
		g[i].write(strconv.Itoa(i), 2)
	}
	ofA, ofB := a[2].persister.Copy(), b[2].persister.Copy()
	a.start(2, ofA)
	b.start(2, ofB)
	for i, g := range []*group{a, b, a, b} {
		g[i%2].write(strconv.Itoa(i), 2)
	}
}

func main() {
	switch os.Args[1] {
	case "lawful":
		lawful(newGroup())
	case "twice":
		g := newGroup()
		twice(g)
		g[0].write("a", 1)
	case "rivals":
		g := newGroup()
		twice(g)
		g[0].replicate(1)
		g[2].replicate(1)
	case "behind":
		g := newGroup()
		g[0].stand(1)
		g[0].write("a", 2)
		g[0].write("b", 1)
		g[1].careless = true
		g[2].stand(1)
		g[2].write("c", 1)
	case "boasts":
		g := newGroup()
		g[0].stand(1)
		g[0].write("a", 2)
		g[0].write("b", 1)
		boast = 5
		g[2].stand(1)
		g[2].write("c", 1)
	case "unsampled": // Two nodes are candidates when they are first seen. One of them loses.
		isSampledAtStart = false
		g := newGroup()
		g[0].stand(1)
		g[2].stand(1)
		g[0].write("a", 2)
		g[0].write("b", 1)
	case "groups":
		groups(newGroup(), newGroup())
	case "second":
		first, second := newGroup(), newGroup()
		first[1].stand(0)
		first[1].write("a", 0)
		twice(second)
	case "mixed":
		a, b := &group{}, &group{}
		for me := range a {
			a.start(me, empty())
			b.start(me, empty())
		}
		groups(a, b)
	case "leaders": // Only leaders crash, and they load their role.
		g := newGroup()
		for i := 0; i < 5; i++ {
			g[0].stand(1)
			g[0].write(strconv.Itoa(i), 1)
			loadedState = leader
			g.start(0, g[0].persister.Copy())
		}
	case "processes":
		processes()
	case "serve":
		me, _ := strconv.Atoi(os.Args[2])
		serve(me, os.Args[3])
	}
}
