// no lint: it belongs to the package in docs/examples/raft
package raft

import (
	"os"
	"runtime"
	"strconv"
	"testing"
)

func (r *Raft) leads() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.role == Leader
}

// TestElections has $TESTS subtests. Each elects a leader in a cluster of its own.
func TestElections(t *testing.T) {
	tests, err := strconv.Atoi(os.Getenv("TESTS"))
	if err != nil {
		t.Fatal(err)
	}
	for number := 0; number < tests; number++ {
		t.Run(strconv.Itoa(number), func(t *testing.T) {
			node := NewNetwork(3).nodes[number%3]
			for node.Campaign(); !node.leads(); {
				runtime.Gosched()
			}
		})
	}
}
