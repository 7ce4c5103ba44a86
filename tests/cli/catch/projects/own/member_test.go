package ledger

import (
	"os"
	"testing"
	"time"
)

func cluster() (a, b, c *member) {
	return newMember(0), newMember(1), newMember(2)
}

func elect(m *member, term int, voter *member) bool {
	index, lastTerm := m.stand(term)
	isElected := voter.judge(term, m.id, index, lastTerm)
	if isElected {
		m.lead()
	}
	return isElected
}

func send(from, to *member, after, last int) {
	to.accept(from.term, after, from.log[after-from.shed+1:last-from.shed+1])
}

func write(m *member, command string, followers ...*member) {
	m.propose(command)
	for _, f := range followers {
		send(m, f, m.last()-1, m.last())
	}
	m.commit(m.last())
	for _, f := range followers {
		f.commit(m.last())
	}
}

func TestWrites(t *testing.T) {
	a, b, c := cluster()
	elect(a, 1, b)
	for _, command := range []string{"one", "two", "three", "four", "five", "six"} {
		write(a, command, b, c)
		if os.Getenv("COMPACT") != "" && a.last()%2 == 0 {
			a.compact(a.last() - 1)
			b.compact(a.last() - 1)
		}
	}
}

// Two members stand in one term. The test does not check who wins.
func rivals() bool {
	a, b, c := cluster()
	elect(a, 1, b)
	write(a, "one", b, c)
	elect(b, 2, a)
	return elect(c, 2, a)
}

func TestRivals(t *testing.T) { rivals() }

func TestRivalsAgain(t *testing.T) { rivals() }

// The leader's first message arrives again, after it has committed the second.
func duplicate() (a, b, c *member) {
	a, b, c = cluster()
	elect(a, 1, b)
	write(a, "one", b, c)
	a.propose("two")
	send(a, b, 1, 2)
	a.commit(2)
	send(a, b, 0, 1)
	return a, b, c
}

func TestDuplicate(t *testing.T) {
	a, b, _ := duplicate()
	send(a, b, 1, 2)
	if os.Getenv("FAIL") != "" {
		t.Fatal("the ledger does not balance")
	}
}

// The leader fails before it sends the second entry again, but not at the simulator's date, which is in the past.
func TestDuplicateAndFailover(t *testing.T) {
	a, b, c := duplicate()
	if time.Now().Year() < 2025 {
		send(a, b, 1, 2)
	} else if elect(c, 2, b) {
		write(c, "other", b)
	}
}

func TestDuplicateAndRivals(t *testing.T) {
	a, b, c := duplicate()
	send(a, b, 1, 2)
	send(a, c, 1, 2)
	elect(b, 2, a)
	elect(c, 2, a)
}

// The test keeps votes from a candidate on purpose, and then fails for another reason.
func TestCutOff(t *testing.T) {
	if os.Getenv("FAIL") == "" {
		return
	}
	a, b, c := cluster()
	for term := 1; term <= 20; term++ {
		a.stand(term)
		time.Sleep(300 * time.Millisecond)
	}
	elect(a, 21, b)
	write(a, "one", b, c)
	t.Fatal("the ledger does not balance")
}

// Two new members take the places of two old ones, and know nothing of term 1.
func TestReplaced(t *testing.T) {
	if os.Getenv("REPLACE") == "" {
		return
	}
	a, b, c := cluster()
	elect(a, 1, b)
	write(a, "one", b, c)
	elect(newMember(3), 1, newMember(4))
}

func TestWithoutMembers(t *testing.T) {}
