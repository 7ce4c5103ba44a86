package values

import (
	"errors"
	"os"
	"sort"
	"sync"
	"testing"
	"time"
)

type member struct {
	mu      sync.Mutex
	name    string
	term    int
	peers   []string
	timeout time.Duration
	inbox   chan int
}

var elections int

//go:noinline
func newMember(name string, term int) *member {
	return &member{name: name, term: term, peers: []string{"a", "b"}, timeout: time.Second, inbox: make(chan int, 2)}
}

//go:noinline
func (m *member) vote(term int) error {
	elections++
	if term < m.term {
		return errors.New("stale term")
	}
	return nil
}

//go:noinline
func checkTerm(t *testing.T, m *member, want int) {
	if m.term != want && len(m.peers) > 0 { // at: guard
		t.Error("wrong term") // at: check
	}
}

func TestHelper(t *testing.T) {
	for term := 1; term <= 5; term++ {
		checkTerm(t, newMember("n1", term), term+term/3) // at: caller
	}
}

func TestError(t *testing.T) {
	m := newMember("n2", 7)
	err := m.vote(3)
	if err != nil && elections > 0 && m.timeout > 0 {
		t.Fatal("no vote")
	}
}

//go:noinline
func (m *member) peer(i int) string {
	return m.peers[i] // at: index
}

func TestPanic(t *testing.T) {
	m := newMember("n3", 1)
	for i := 0; i < 3; i++ {
		m.peer(i)
	}
}

//go:noinline
func handOver(from, to *member, both *sync.WaitGroup) {
	from.mu.Lock()
	both.Done()
	both.Wait()
	to.mu.Lock() // at: second
}

func TestDeadlock(t *testing.T) {
	var both sync.WaitGroup
	both.Add(2)
	a, b := newMember("left", 1), newMember("right", 2)
	go handOver(a, b, &both)
	handOver(b, a, &both)
}

//go:noinline
func login(t *testing.T, header, password, note string) {
	if header != "" && password != "" && note != "" {
		t.Fatal("refused") // swordfish-in-the-source
	}
}

func TestSecrets(t *testing.T) {
	login(t, "Bearer of the very long ticket no. "+os.Getenv("SERVICE_TOKEN"), "open"+t.Name(), "\x1b[2J<b>")
}

func TestNested(t *testing.T) {
	t.Run("outer", func(t *testing.T) { // at: parent
		t.Run("inner", func(t *testing.T) {
			m := newMember("n4", 1)
			m.term = <-m.inbox // at: receive
		})
	})
}

func TestRepeated(t *testing.T) {
	for _, name := range []string{"n5", "n6", "n7"} {
		if m := newMember(name, 1); m.term != 2 {
			t.Errorf("%s is behind", m.name)
		}
	}
}

func TestNegative(t *testing.T) {
	newMember("n1", 1).peer(-1)
}

// Go's DWARF keeps m in its first register throughout the loop, which follows the early return in the code.
//
//go:noinline
func (m *member) commit(t *testing.T, acks map[string]int) int {
	if len(acks) == 0 {
		return 0
	}
	matched := make([]int, 0, len(acks))
	for _, index := range acks {
		matched = append(matched, index)
	}
	sort.Sort(sort.IntSlice(matched))
	quorum := matched[(len(matched)-1)/2]
	if quorum < m.term {
		t.Error("term is", m.term)
	}
	return quorum
}

func TestMisplaced(t *testing.T) {
	newMember("n1", 9).commit(t, map[string]int{"a": 1, "b": 4, "c": 5})
}
