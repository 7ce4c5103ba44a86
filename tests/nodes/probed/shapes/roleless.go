// A node without a role. It leads if it knows itself as the leader.
package main

import "sync"

type record struct {
	Term int
	Data string
}

type Station struct {
	mu             sync.Mutex
	id, leader     int
	term, votedFor int
	commitIndex    int
	log            []record
}

//go:noinline
func NewStation(id int) *Station { return &Station{id: id} }

func init() { shapes["roleless"] = func(id int) member { return NewStation(id) } }

//go:noinline
func (s *Station) change(f func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	f()
}

func (s *Station) Campaign() int {
	s.Vote(s.term+1, s.id)
	return s.term
}

func (s *Station) Vote(term, candidate int) {
	s.change(func() { s.term, s.votedFor, s.leader = term, candidate, 0 })
}

func (s *Station) Lead()            { s.change(func() { s.leader = s.id }) }
func (s *Station) Commit(index int) { s.change(func() { s.commitIndex = index }) }

func (s *Station) Propose(text string) {
	s.change(func() { s.log = append(s.log, record{s.term, text}) })
}

func (s *Station) Lines() (lines []line) {
	for i, r := range s.log {
		lines = append(lines, line{i + 1, r.Term, r.Data})
	}
	return lines
}

// Replicate knows that the scene makes node N the leader of term N.
func (s *Station) Replicate(term int, lines []line) {
	s.change(func() {
		if term > s.term {
			s.votedFor = 0
		}
		s.term, s.leader, s.log = term, term, nil
		for _, l := range lines {
			s.log = append(s.log, record{l.of, l.text})
		}
	})
}
