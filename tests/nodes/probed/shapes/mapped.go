// One goroutine owns this node, although it has a lock for its statistics. Its role is a function, and its log a map.
package main

import "sync"

type slot struct {
	Term int
	Data string
}

type Actor struct {
	mu                        sync.Mutex
	stopped                   bool
	handled                   int
	id, term, vote, committed int
	step                      func()
	log                       map[int]slot
	inbox                     chan func()
	done                      chan bool
}

func stepFollower()  { print() }
func stepCandidate() { print() }
func stepLeader()    { print() }

//go:noinline
func NewActor(id int) member {
	a := &Actor{id: id, step: stepFollower, log: map[int]slot{}, inbox: make(chan func()), done: make(chan bool)}
	go a.run()
	return a
}

func init() { shapes["mapped"] = NewActor }

//go:noinline
func (a *Actor) run() {
	for f := range a.inbox {
		a.mu.Lock()
		a.handled++
		a.mu.Unlock()
		f()
		a.done <- true
	}
}

func (a *Actor) do(f func()) {
	a.inbox <- f
	<-a.done
}

func (a *Actor) adopt(term, vote int) {
	if term > a.term {
		a.term, a.vote, a.step = term, vote, stepFollower
	}
}

func (a *Actor) Campaign() int {
	a.do(func() { a.term, a.vote, a.step = a.term+1, a.id, stepCandidate })
	return a.term
}

func (a *Actor) Vote(term, candidate int) { a.do(func() { a.adopt(term, candidate) }) }
func (a *Actor) Lead()                    { a.do(func() { a.step = stepLeader }) }
func (a *Actor) Commit(index int)         { a.do(func() { a.committed = index }) }
func (a *Actor) Propose(text string)      { a.do(func() { a.log[len(a.log)+1] = slot{a.term, text} }) }

func (a *Actor) Restart() {
	a.do(func() { a.stopped = true })
	a.do(func() { a.stopped = false })
}

func (a *Actor) Lines() (lines []line) {
	for i := 1; i <= len(a.log); i++ {
		lines = append(lines, line{i, a.log[i].Term, a.log[i].Data})
	}
	return lines
}

func (a *Actor) Replicate(term int, lines []line) {
	a.do(func() {
		a.adopt(term, 0)
		a.log = map[int]slot{}
		for _, l := range lines {
			a.log[l.at] = slot{l.of, l.text}
		}
	})
}
