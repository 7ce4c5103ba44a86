// Package wait has a follower that drops each entry.
package wait

import (
	"sync"
	"time"
)

type follower struct {
	mutex               sync.Mutex
	term, stored, ticks int
}

func (f *follower) receive(term int) {
	f.mutex.Lock()
	defer f.mutex.Unlock()
	if term != f.term { // drops
		return
	}
	f.stored++
}

func (f *follower) advance() {
	f.ticks += 10
	f.receive(2)
}

func (f *follower) hasEntry() bool {
	f.mutex.Lock()
	defer f.mutex.Unlock()
	return f.stored > 0
}

func start() *follower {
	f := &follower{term: 3}
	go func() {
		for range time.Tick(7 * time.Millisecond) {
			f.advance()
		}
	}()
	return f
}
