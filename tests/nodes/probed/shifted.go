// A correct Raft with snapshots, whose numbers are easy to misread. An entry has two fields that look like its index,
// and a lock is released in a function literal. The argument chooses one more difficulty:
//
//	relative  commitIndex is a position in the list, so it falls at a snapshot
//	slip      the first snapshot drops the dummy entry
//	blanks    the leader commits and compacts in one step; only the blank entry in front shows the snapshot
//	zero      an entry of term 0 replaces those of two deposed leaders
//	lowers    a bug: one snapshot lowers the commit index
//	loses     a bug: a follower does not save its entries, and restarts
//	idle      the same, but the third node does nothing before that restart, and the program fails
package main

import (
	"os"
	"sync"
)

type Entry struct {
	Term         int
	CommandIndex int // counts only the entries that have a command
	LogIndex     int
	Command      string
}

type Raft struct {
	mu                                  sync.Mutex
	me, state, currentTerm, votedFor    int
	log                                 []Entry
	lastIncludedIndex, lastIncludedTerm int
	commitIndex                         int
}

var scene = os.Args[1]

//go:noinline
func Make(me, term int, log []Entry) *Raft {
	return &Raft{me: me, currentTerm: term, votedFor: -1, log: log}
}

//go:noinline
func (r *Raft) change(f func()) {
	done := make(chan bool)
	go func() {
		r.mu.Lock()
		defer func() {
			r.mu.Unlock()
			done <- true
		}()
		f()
	}()
	<-done
	os.Getppid()
}

func (r *Raft) commit(index int) {
	if scene == "relative" {
		index -= r.lastIncludedIndex
	}
	r.change(func() { r.commitIndex = index })
}

func (r *Raft) compact(index int) {
	r.change(func() {
		at := index - r.log[0].LogIndex
		if scene == "relative" {
			r.commitIndex -= at
		}
		r.lastIncludedIndex, r.lastIncludedTerm = index, r.log[at].Term
		if scene == "slip" {
			at++
		}
		if scene == "lowers" && index == 7 {
			r.commitIndex = index
		}
		r.log = r.log[at:]
	})
}

func elect(term int, leader, voter *Raft) {
	leader.change(func() { leader.currentTerm, leader.votedFor, leader.state = term, leader.me, 1 })
	voter.change(func() { voter.currentTerm, voter.votedFor, voter.state = term, leader.me, 0 })
	leader.change(func() { leader.state = 2 })
}

func write(command string, nodes ...*Raft) {
	last := nodes[0].log[len(nodes[0].log)-1]
	next := Entry{nodes[0].currentTerm, last.CommandIndex, last.LogIndex + 1, command}
	if command != "" {
		next.CommandIndex++
	}
	for _, r := range nodes {
		r.change(func() { r.currentTerm, r.log = next.Term, append(r.log[:len(r.log):len(r.log)], next) })
	}
	if r := nodes[0]; scene == "blanks" && next.LogIndex%4 == 0 {
		r.change(func() { r.commitIndex, r.log = next.LogIndex, []Entry{{Term: next.Term, LogIndex: next.LogIndex}} })
	}
	for _, r := range nodes {
		r.commit(next.LogIndex)
	}
}

func main() {
	a, b, c := Make(0, 0, []Entry{{}}), Make(1, 0, []Entry{{}}), Make(2, 0, []Entry{{}})
	for _, r := range []*Raft{a, b, c} {
		if scene != "idle" || r != c {
			r.change(func() {})
		}
	}
	if scene == "zero" {
		for i, r := range []*Raft{a, b} {
			term := i + 1
			elect(term, r, c)
			r.change(func() { r.log = append(r.log, Entry{term, 1, 1, "lost"}) })
		}
		d := Make(3, 0, []Entry{{}, {0, 1, 1, "first"}})
		d.change(func() {})
		elect(3, d, c)
		for _, r := range []*Raft{a, b, c} {
			r.change(func() { r.currentTerm, r.state, r.log = 3, 0, []Entry{{}, d.log[1]} })
		}
		write("x=1", d, a, b, c)
		return
	}
	elect(1, a, b)
	if scene == "loses" || scene == "idle" {
		write("x=1", a, b)
		write("x=2", a, b)
		b = Make(1, 1, []Entry{{}})
		b.change(func() {})
		elect(2, c, b)
		write("y=1", c, b)
		if scene == "idle" {
			println("x is lost")
			os.Exit(1)
		}
		return
	}
	if len(os.Args) > 2 { // no snapshot
		write("", a, b, c)
		write("x=1", a, b, c)
		return
	}
	for round := 1; round <= 3; round++ {
		for _, command := range []string{"", "x=1", "", "x=2"} {
			write(command, a, b, c)
		}
		if scene != "blanks" {
			a.compact(4*round - 2)
			b.compact(4*round - 1)
		}
	}
	elect(2, b, a)
	write("x=3", b, a, c)
}
