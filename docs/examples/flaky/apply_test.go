// A flaky test: it fails if one goroutine overtakes another between two lines of Commit.
package flaky

import (
	"sync"
	"testing"
)

type Node struct {
	mu        sync.Mutex
	committed int
	applied   chan int
}

func (n *Node) Commit() {
	n.mu.Lock()
	n.committed++
	index := n.committed
	n.mu.Unlock()
	n.applied <- index // bug: this belongs before Unlock
}

func TestOrder(t *testing.T) {
	n := &Node{applied: make(chan int, 2)}
	go n.Commit()
	go n.Commit()
	if first := <-n.applied; first != 1 {
		t.Fatalf("entry %d was applied before entry 1", first)
	}
}
