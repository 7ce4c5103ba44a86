// Lines whose lowest address is on a rare path, or that consist of inlined calls.
package main

import "sync/atomic"

type node struct {
	next  *node
	log   []*node
	term  uint64
	votes int
}

var latest *node

func (n *node) getTerm() uint64 { return atomic.LoadUint64(&n.term) }

func (n *node) setTerm(term uint64) { atomic.StoreUint64(&n.term, term) }

//go:noinline
func (n *node) step(other *node) {
	n.log = append(n.log, other) // runs 5
	n.next = other               // runs 5
	other.next = n               // runs 5
	n.setTerm(n.getTerm() + 1)   // runs 5
	if n.term > 3 {
		latest = other // runs 2
		n.votes++      // runs 2
	}
	if n.term > 9 {
		other.setTerm(n.getTerm()) // runs 0
	}
	other.log = append(other.log, n) // runs 5
}

func main() {
	n := &node{}
	for i := 0; i < 5; i++ {
		n.step(&node{})
	}
}
