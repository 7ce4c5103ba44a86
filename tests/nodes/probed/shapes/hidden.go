// A node without a lock, whose log is only bytes. Each setter is a method, so samples see half of each update. The node
// has a role for "stopped" before it starts.
package main

import (
	"fmt"
	"strings"
	"sync/atomic"
)

const (
	stopped = iota
	following
	campaigning
	leading
)

type Replica struct {
	address                   string
	state                     atomic.Int32
	currentTerm               *atomic.Uint64
	votedFor                  atomic.Value
	lastLogIndex, lastLogTerm atomic.Uint64
	commitIndex               atomic.Uint64
	file                      []string
}

//go:noinline
func NewReplica(id int) *Replica {
	return &Replica{address: fmt.Sprint("r", id), currentTerm: new(atomic.Uint64)}
}

func init() {
	shapes["hidden"] = func(id int) member {
		r := NewReplica(id)
		r.set(&r.commitIndex, 0)
		r.become(following)
		return r
	}
}

//go:noinline
func (r *Replica) set(field *atomic.Uint64, value int) { field.Store(uint64(value)) }

//go:noinline
func (r *Replica) become(role int32) { r.state.Store(role) }

func (r *Replica) adopt(term int) {
	if term > int(r.currentTerm.Load()) {
		r.set(r.currentTerm, term)
		r.votedFor.Store("")
		r.become(following)
	}
}

func (r *Replica) Campaign() int {
	r.become(campaigning)
	r.currentTerm.Add(1)
	r.votedFor.Store(r.address)
	return int(r.currentTerm.Load())
}

func (r *Replica) Vote(term, candidate int) {
	r.adopt(term)
	r.votedFor.Store(fmt.Sprint("r", candidate))
}

func (r *Replica) Lead()            { r.become(leading) }
func (r *Replica) Commit(index int) { r.set(&r.commitIndex, index) }

func (r *Replica) store(lines []line) {
	r.file = nil
	for _, l := range lines {
		r.file = append(r.file, fmt.Sprintln(l.at, l.of, l.text))
	}
	r.set(&r.lastLogIndex, len(lines))
	r.set(&r.lastLogTerm, lines[len(lines)-1].of)
}

func (r *Replica) Propose(text string) {
	r.store(append(r.Lines(), line{len(r.file) + 1, int(r.currentTerm.Load()), text}))
}

func (r *Replica) Lines() []line {
	lines := make([]line, len(r.file))
	for i, text := range r.file {
		fmt.Fscan(strings.NewReader(text), &lines[i].at, &lines[i].of, &lines[i].text)
	}
	return lines
}

func (r *Replica) Replicate(term int, lines []line) {
	r.adopt(term)
	r.store(lines)
}
