// A Raft whose members change. Its configuration is nested, and has a learner. With the argument `early`, the leader
// counts the learner.
package main

import (
	"os"
	"sync"
)

type Entry struct {
	Term    int
	Command string
}

type Member struct{ Voter bool }

type Raft struct {
	mu                                            sync.Mutex
	id, state, currentTerm, votedFor, commitIndex int
	log                                           []Entry
	config                                        struct{ Nodes map[int]Member }
}

//go:noinline
func NewRaft(id int) *Raft { return &Raft{id: id} }

//go:noinline
func (r *Raft) change(f func()) {
	done := make(chan bool)
	go func() {
		r.mu.Lock()
		f()
		r.mu.Unlock()
		done <- true
	}()
	<-done
	os.Getppid()
}

func write(command string, holders ...*Raft) {
	for _, r := range holders {
		r.change(func() { r.currentTerm, r.log = 1, append(r.log, Entry{1, command}) })
	}
	for _, r := range holders {
		r.change(func() { r.commitIndex = len(r.log) })
	}
}

func configure(nodes map[int]Member, all ...*Raft) {
	for _, r := range all {
		r.change(func() { r.config.Nodes = nodes })
	}
}

func main() {
	a, b, c, d := NewRaft(1), NewRaft(2), NewRaft(3), NewRaft(4)
	configure(map[int]Member{1: {true}, 2: {true}, 3: {true}, 4: {false}}, a, b, c, d)
	a.change(func() { a.currentTerm, a.votedFor, a.state = 1, 1, 1 })
	b.change(func() { b.currentTerm, b.votedFor = 1, 1 })
	a.change(func() { a.state = 2 })
	write("x=1", a, b, c, d)
	if len(os.Args) > 1 {
		write("x=2", a, d)
		return
	}
	write("remove 3", a, b)
	configure(map[int]Member{1: {true}, 2: {true}}, a, b)
	write("remove 2", a, b)
	configure(map[int]Member{1: {true}}, a)
	write("x=3", a)
}
