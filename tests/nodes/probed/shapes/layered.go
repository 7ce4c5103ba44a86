// A node that is spread over several types: its storage is behind interfaces, its role is a type, and its commit index
// is in a wrapper. Each node makes its own first entry, and a follower gets its commands as decoded JSON.
package main

import (
	"fmt"
	"sync"
	"sync/atomic"
)

type wireEntry struct {
	Index, Term *uint64
	Command     interface{}
}

type storedEntry struct{ wire *wireEntry }

type put struct{ Text string }

type logStore interface {
	all() []*storedEntry
	replace([]*storedEntry)
}

type fileStore struct{ log []*storedEntry }

func (s *fileStore) all() []*storedEntry      { return s.log }
func (s *fileStore) replace(e []*storedEntry) { s.log = e }

type memoryStore struct{ entries []*storedEntry }

func (s *memoryStore) all() []*storedEntry      { return s.entries }
func (s *memoryStore) replace(e []*storedEntry) { s.entries = e }

type hardState struct {
	term     int
	votedFor string
}

type watched struct{ value int }

type identity struct{ serverID string }

type behaviour interface{ name() string }
type followerRole struct{ ticks int }
type candidateRole struct{ ticks int }

// It has all fields of a node too, through its pointer.
type leaderRole struct {
	*Server
	ticks int
}

func (*followerRole) name() string  { return "f" }
func (*candidateRole) name() string { return "c" }
func (*leaderRole) name() string    { return "l" }

type Server struct {
	mu          *sync.Mutex
	who         *identity
	saved       atomic.Pointer[hardState]
	backend     logStore
	commitIndex *watched
	current     behaviour
	snapLen     int // bytes, although the name may mean an index
}

func stored(index, term int, command interface{}) *storedEntry {
	i, t := uint64(index), uint64(term)
	return &storedEntry{&wireEntry{&i, &t, command}}
}

//go:noinline
func NewServer(id int) member {
	s := &Server{mu: new(sync.Mutex), who: &identity{fmt.Sprint("s", id)}, commitIndex: &watched{}}
	s.backend, s.current = &memoryStore{}, &followerRole{}
	if id > 3 {
		s.backend = &fileStore{}
	}
	s.backend.replace([]*storedEntry{stored(1, 1, "members as "+s.who.serverID+" lists them")})
	s.saved.Store(&hardState{term: 1})
	return s
}

func init() { shapes["layered"] = NewServer }

//go:noinline
func (s *Server) do(f func()) {
	s.mu.Lock()
	f()
	s.mu.Unlock()
}

func (s *Server) adopt(term int, vote string) {
	if term > s.saved.Load().term {
		s.saved.Store(&hardState{term, vote})
		s.current = &followerRole{}
	}
}

func (s *Server) Campaign() int {
	s.do(func() {
		s.adopt(s.saved.Load().term+1, s.who.serverID)
		s.current = &candidateRole{}
	})
	return s.saved.Load().term
}

func (s *Server) Vote(term, candidate int) {
	s.do(func() { s.adopt(term, fmt.Sprint("s", candidate)) })
}
func (s *Server) Lead()            { s.do(func() { s.current, s.snapLen = &leaderRole{Server: s}, 4096 }) }
func (s *Server) Commit(index int) { s.do(func() { s.commitIndex.value = index }) }

func (s *Server) Propose(text string) {
	s.do(func() {
		all := s.backend.all()
		s.backend.replace(append(all, stored(len(all)+1, s.saved.Load().term, put{text})))
	})
}

func (s *Server) Lines() (lines []line) {
	for _, e := range s.backend.all() {
		lines = append(lines, line{int(*e.wire.Index), int(*e.wire.Term), fmt.Sprint(e.wire.Command)})
	}
	return lines
}

func (s *Server) Replicate(term int, lines []line) {
	s.do(func() {
		s.adopt(term, "")
		all := s.backend.all()
		for i, l := range lines {
			if i >= len(all) || int(*all[i].wire.Term) != l.of {
				all = append(all[:i:i], stored(l.at, l.of, map[string]interface{}{"Text": l.text}))
			}
		}
		s.backend.replace(all)
	})
}
