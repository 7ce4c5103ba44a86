// What tests/cli/debugger/debug_go.sh debugs: a goroutine corrupts the term, and the test notices it later.
package kv

import (
	"testing"
	"time"
)

type node struct {
	term int
	log  []string
}

//go:noinline
func (n *node) add(round int) {
	n.log = append(n.log, "x")
	if round == 13 {
		n.term = -1 // corrupts
	}
}

var leader = node{term: 7}

func TestTerm(t *testing.T) {
	n := &leader
	done := make(chan bool)
	go func() {
		for round := 0; round < 20; round++ {
			n.add(round)
			time.Sleep(time.Millisecond)
		}
		done <- true
	}()
	<-done
	if n.term != 7 {
		t.Errorf("wrong term") // fails
	}
	t.Log(len(n.log))
}
