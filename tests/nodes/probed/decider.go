// One node with marks that votes twice. For tests/cli/raft/deciding_line.sh.
package main

import "example.org/decider/drd"

type Node struct {
	id, currentTerm, votedFor, commitIndex uint64
}

var node *Node

//go:noinline
func (n *Node) grant(candidate uint64) {
	n.votedFor = candidate // VOTE
}

func main() {
	node = &Node{id: 1, currentTerm: 1}
	for candidate := uint64(2); candidate <= 3; candidate++ {
		node.grant(candidate)
		drd.Vote(node.currentTerm, node.votedFor)
	}
}
