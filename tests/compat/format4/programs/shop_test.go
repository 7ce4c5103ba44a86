// Tests that fail in different ways. tests/nodes/probed/actor.go is the rest of the package.
package main

import (
	"strings"
	"sync"
	"testing"
	"time"
)

func TestCart(t *testing.T) {
	t.Fatalf("the cart has %d items, want %d", 2, 3)
}

func TestStock(t *testing.T) {
	t.Error("an item was sold twice")
}

func TestLongMessage(t *testing.T) {
	t.Fatal("the members differ: " + strings.Repeat("{Voter 4f0c9a1e-77b2-4c1d-9e3a-5b8d2f6a0c41} ", 12))
}

func TestPanic(t *testing.T) {
	var prices map[string]int
	prices["tea"] = 3
}

func TestSlow(t *testing.T) {
	t.Fatal("timed out waiting for the payment")
}

func transfer(from, to *sync.Mutex, done chan bool) {
	from.Lock()
	time.Sleep(50 * time.Millisecond)
	to.Lock()
	done <- true
}

func TestTransfer(t *testing.T) {
	var a, b sync.Mutex
	done := make(chan bool)
	go transfer(&a, &b, done)
	go transfer(&b, &a, done)
	<-done
}

func TestElection(t *testing.T) {
	tell := cluster()
	for id := 1; id <= 2; id++ {
		tell(id, "vote", 1, id)
		tell(3, "vote", 1, id)
		tell(id, "won", 1, 0)
	}
}
