package wait

import (
	"testing"
	"time"
)

func eventually(holds func() bool) bool {
	deadline := time.Now().Add(300 * time.Millisecond)
	for time.Now().Before(deadline) {
		if holds() { // waits 1
			return true
		}
		time.Sleep(10 * time.Millisecond)
	}
	return false
}

func Test1(t *testing.T) {
	f := start()
	if !eventually(f.hasEntry) {
		t.Fatal("no entry")
	}
}

func Test2(t *testing.T) {
	f := start()
	begin := time.Now()
	for !f.hasEntry() { // waits 2
		if time.Since(begin) > 300*time.Millisecond {
			t.Fatal("no entry")
		}
		time.Sleep(10 * time.Millisecond)
	}
}

func Test3(t *testing.T) {
	f := start()
	timeout := time.After(305 * time.Millisecond)
	for {
		select {
		case <-timeout:
			t.Fatal("no entry")
		case <-time.After(10 * time.Millisecond):
			if f.hasEntry() { // waits 3
				return
			}
		}
	}
}

func Test4(t *testing.T) {
	f := &follower{term: 3}
	tries := 0
	for ; tries < 40 && f.stored == 0; tries++ { // waits 4
		f.advance()
	}
	if tries == 40 {
		t.Fatal("no entry")
	}
}

func (f *follower) runUntil(holds func() bool, most int) bool {
	begin := f.ticks
	for !holds() && f.ticks-begin < most { // waits 5
		f.advance()
	}
	return f.ticks-begin < most
}

func Test5(t *testing.T) {
	f := &follower{term: 3}
	if !f.runUntil(f.hasEntry, 500) {
		t.Fatal("no entry")
	}
}

func Test6(t *testing.T) {
	f := start()
	deadline := time.Now().Add(300 * time.Millisecond)
	for {
		if f.hasEntry() { // waits 6
			break
		}
		if time.Now().After(deadline) {
			t.Fatal("no entry")
		}
		time.Sleep(10 * time.Millisecond)
	}
}

func Test7(t *testing.T) {
	f := &follower{term: 3}
	for i := 0; i < 40 && f.stored == 0; i++ {
		f.advance()
	}
	if f.ticks != 7 { // fails 7
		t.Fatal("wrong time")
	}
}
