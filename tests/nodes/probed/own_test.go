// Tests of a project that has a Raft of its own, for own.probes. Its numbers are pointers, as protobuf makes them.
package own

import (
	"os"
	"testing"
)

type disk struct{ term, vote uint64 }

type entry struct {
	index, term *uint64
	data        string // a witness has none
}

type node struct {
	id, term, vote, commit uint64
	leads, replays         bool
	disk                   *disk
	last                   *entry
}

//go:noinline
func start(id uint64, d *disk) *node { return &node{id: id, term: d.term, vote: d.vote, disk: d} }

//go:noinline
func (n *node) save() {
	*n.disk = disk{n.term, n.vote}
	os.Getppid()
}

//go:noinline
func (n *node) stop() { os.Getppid() }

//go:noinline
func (n *node) force() { os.Getppid() }

//go:noinline
func (n *node) receive(e *entry) {
	n.keep(e)
	os.Getppid()
}

// The compiler inlines this method.
func (n *node) keep(e *entry) { n.last = e }

func cluster(size uint64) (nodes []*node) {
	for id := uint64(1); id <= size; id++ {
		nodes = append(nodes, start(id, &disk{}))
	}
	return nodes
}

// The first node wins the term, and commits an entry at the term's index. The third is a witness.
//
//go:noinline
func lead(term uint64, data string, nodes ...*node) {
	for _, n := range nodes {
		n.term, n.vote, n.leads = term, nodes[0].id, false
		n.save()
	}
	nodes[0].leads = true
	nodes[0].save()
	for i, n := range nodes {
		e := &entry{&term, &term, data}
		if i == 2 {
			e.data = ""
		}
		n.receive(e)
	}
	for _, n := range nodes {
		n.commit = term
		n.save()
	}
}

// Each subtest has its own cluster with the same ids, and makes it in another goroutine.
func TestParallel(t *testing.T) {
	for _, name := range []string{"a", "b", "c"} {
		name := name
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			made := make(chan []*node)
			go func() { made <- cluster(3) }()
			lead(1, name, <-made...)
		})
	}
}

// The subtests restart the nodes of their parent's cluster.
func TestShared(t *testing.T) {
	n := cluster(3)
	lead(1, "x", n...)
	lead(2, "y", n...)
	for i := range n {
		t.Run("restart", func(*testing.T) {
			n[i].stop()
			n[i] = start(n[i].id, n[i].disk)
		})
	}
	lead(3, "z", n...)
}

func TestForced(t *testing.T) {
	n := cluster(3)
	lead(1, "x", n[0], n[1])
	n[2].force()
	lead(1, "y", n[2], n[1])
}

// A node applies its log again, and uses its commit index as the cursor.
func TestReplays(t *testing.T) {
	n := cluster(3)
	lead(1, "x", n...)
	lead(2, "y", n...)
	n[1].replays, n[1].commit = true, 1
	n[1].save()
	n[1].replays, n[1].commit = false, 2
	n[1].save()
}

// The bug: node 2 clears its vote, and goes on in the term.
func TestClearsVote(t *testing.T) {
	n := cluster(3)
	lead(1, "x", n...)
	n[1].vote = 0
	n[1].save()
	index, term := uint64(2), uint64(1)
	for _, each := range n {
		each.receive(&entry{&index, &term, ""})
	}
}

// The bug: node 2 votes twice in term 1.
func TestTwoLeaders(t *testing.T) {
	n := cluster(3)
	lead(1, "x", n[0], n[1])
	lead(1, "y", n[2], n[1])
}
