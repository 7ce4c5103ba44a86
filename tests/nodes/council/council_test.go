package council

import (
	"sync/atomic"
	"testing"
	"time"
)

const seats = 3

type room struct {
	members []*member
	absent  atomic.Int64 // the seat whose letters are lost, or -1
}

func newRoom() *room {
	r := &room{}
	r.absent.Store(-1)
	for seat := 0; seat < seats; seat++ {
		r.members = append(r.members, newMember(seat, seats, r.post))
	}
	for _, m := range r.members {
		go m.run()
	}
	return r
}

func (r *room) post(to int, l letter) {
	if absent := int(r.absent.Load()); absent != to && absent != l.from {
		time.AfterFunc(time.Millisecond, func() { r.members[to].inbox <- l })
	}
}

// ask runs a function in the member's own loop.
func ask(m *member, f func() bool) bool {
	result := make(chan bool)
	m.calls <- func() { result <- f() }
	return <-result
}

func await(t *testing.T, what string, holds func() bool) {
	for end := time.Now().Add(time.Second); !holds(); time.Sleep(20 * time.Millisecond) {
		if time.Now().After(end) {
			t.Fatal("waited in vain for", what)
		}
	}
}

// pass has all present members enact a text, and returns the chair.
func (r *room) pass(t *testing.T, text int) (chair *member) {
	await(t, "a chair", func() bool {
		for _, chair = range r.members {
			if chair.seat != int(r.absent.Load()) && ask(chair, func() bool { return chair.move(text) }) {
				return true
			}
		}
		return false
	})
	for _, m := range r.members {
		if m.seat == int(r.absent.Load()) {
			continue
		}
		await(t, "a motion", func() bool { return ask(m, func() bool { return len(m.enacted) > text }) })
		for i, got := range m.enacted {
			if got != i {
				t.Fatalf("seat %d enacted %d at %d", m.seat, got, i)
			}
		}
	}
	return chair
}

func TestChairsLeave(t *testing.T) {
	r := newRoom()
	for text := 0; text < 5; text++ {
		chair := r.pass(t, text)
		r.absent.Store(int64(chair.seat))
		ask(chair, func() bool { return chair.move(-1) })
		time.Sleep(50 * time.Millisecond)
	}
}
