// Tests with several checks. With POOL_POLLS=1 or 2, the test polls before that check; with 12, before both.
package pool

import (
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

type pool struct {
	idle     atomic.Int32
	returned chan bool
}

func (p *pool) collect() {
	<-p.returned
	p.idle.Store(1) // at: first
	<-p.returned
	p.idle.Store(2) // at: second
}

//go:noinline
func (p *pool) poll(check string, want int32) {
	for i := 0; i < 150 && strings.Contains(os.Getenv("POOL_POLLS"), check) && p.idle.Load() != want; i++ {
		time.Sleep(time.Millisecond)
	}
}

// Both checks have one fingerprint.
func TestIdle(t *testing.T) {
	p := &pool{returned: make(chan bool, 2)}
	go p.collect()
	p.returned <- true
	time.Sleep(3 * time.Millisecond)
	p.poll("1", 1)
	if n := p.idle.Load(); n != 1 {
		t.Fatalf("the pool has %d idle connections", n) // at: one
	}
	p.returned <- true
	time.Sleep(3 * time.Millisecond)
	p.poll("2", 2)
	if n := p.idle.Load(); n != 2 { // at: read
		t.Fatalf("the pool has %d idle connections", n) // at: two
	}
}

func TestHandOver(t *testing.T) {
	a, b := make(chan bool, 1), make(chan bool)
	go func() {
		for {
			time.Sleep(time.Second)
		}
	}()
	go func() {
		time.Sleep(nap())
		a <- <-b
	}()
	time.Sleep(5 * time.Millisecond)
	select {
	case b <- true:
	default:
	}
	<-a // at: waits
}

// Without the file "quick", the goroutine is late by itself.
func nap() time.Duration {
	if _, err := os.Stat("quick"); err != nil {
		return 300 * time.Millisecond
	}
	return 0
}

// The margin is wide, so that a busy machine does not fail the test.
func TestReturned(t *testing.T) {
	p := &pool{returned: make(chan bool, 2)}
	go p.collect()
	p.returned <- true
	time.Sleep(100 * time.Millisecond)
	if p.idle.Load() != 1 {
		t.Fatal("no connection is idle") // at: idle
	}
}

func TestCycle(t *testing.T) {
	var a, b sync.Mutex
	go func() {
		a.Lock()
		b.Lock() // at: inner
		b.Unlock()
		a.Unlock()
	}()
	time.Sleep(time.Millisecond)
	b.Lock()
	a.Lock()
}
