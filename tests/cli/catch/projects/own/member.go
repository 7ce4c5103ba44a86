// Package ledger is a small Raft without marks or a probe file. Its tests deliver each message themselves.
// BUG=vote lets a member vote twice in a term, and BUG=cut lets an old message shorten its log.
package ledger

import (
	"os"
	"strings"
	"sync"
)

const (
	follower = iota
	candidate
	leader
)

var (
	votesTwice = strings.Contains(os.Getenv("BUG"), "vote")
	cuts       = strings.Contains(os.Getenv("BUG"), "cut")
)

type entry struct {
	term    int
	command string
}

type member struct {
	mu          sync.Mutex
	changed     *sync.Cond // All methods lock mu through it.
	id          int
	role        int
	term        int
	votedFor    int
	log         []entry // Element 0 stands for the entries that were shed.
	shed        int
	commitIndex int
}

//go:noinline
func newMember(id int) *member {
	m := &member{id: id, votedFor: -1, log: []entry{{}}}
	m.changed = sync.NewCond(&m.mu)
	return m
}

func (m *member) last() int { return m.shed + len(m.log) - 1 }

func (m *member) adopt(term int) {
	if term > m.term {
		m.term, m.votedFor, m.role = term, -1, follower
	}
}

//go:noinline
func (m *member) stand(term int) (lastIndex, lastTerm int) {
	m.changed.L.Lock()
	defer m.changed.L.Unlock()
	m.term, m.votedFor, m.role = term, m.id, candidate
	return m.last(), m.log[len(m.log)-1].term
}

//go:noinline
func (m *member) judge(term, from, lastIndex, lastTerm int) bool {
	m.changed.L.Lock()
	defer m.changed.L.Unlock()
	m.adopt(term)
	own := m.log[len(m.log)-1].term
	isBehind := lastTerm < own || lastTerm == own && lastIndex < m.last()
	if term < m.term || isBehind || m.votedFor >= 0 && !votesTwice {
		return false
	}
	m.votedFor = from // VOTE
	return true
}

//go:noinline
func (m *member) lead() {
	m.changed.L.Lock()
	defer m.changed.L.Unlock()
	m.role = leader
}

//go:noinline
func (m *member) propose(command string) {
	m.changed.L.Lock()
	defer m.changed.L.Unlock()
	m.log = append(m.log, entry{m.term, command})
}

// accept takes the entries that follow index `after`.
//
//go:noinline
func (m *member) accept(term, after int, entries []entry) {
	m.changed.L.Lock()
	defer m.changed.L.Unlock()
	m.adopt(term)
	at := after - m.shed + 1
	isOld := at+len(entries) <= len(m.log) && m.log[at+len(entries)-1] == entries[len(entries)-1]
	if !isOld || cuts {
		m.log = append(m.log[:at:at], entries...) // CUT
	}
}

//go:noinline
func (m *member) commit(index int) {
	m.changed.L.Lock()
	defer m.changed.L.Unlock()
	m.commitIndex = index
	m.changed.Broadcast()
}

//go:noinline
func (m *member) compact(index int) {
	m.changed.L.Lock()
	defer m.changed.L.Unlock()
	m.log = append([]entry{}, m.log[index-m.shed:]...)
	m.shed = index
}
