package raft

import "sync/atomic"

// A Network connects nodes in one process. One node may be partitioned from the others.
type Network struct {
	nodes    []*Raft
	isolated atomic.Int32
}

func NewNetwork(size int) *Network {
	network := &Network{}
	network.Isolate(nobody)
	for me := 0; me < size; me++ {
		peers := make([]*Peer, size)
		for id := range peers {
			peers[id] = &Peer{network, me, id}
		}
		network.nodes = append(network.nodes, New(me, peers))
	}
	return network
}

// Isolate partitions this node, and reconnects the node that was partitioned before.
func (n *Network) Isolate(id int) {
	n.isolated.Store(int32(id))
}

func (n *Network) IsIsolated(id int) bool {
	return int(n.isolated.Load()) == id
}

// A Peer is the connection to another node.
type Peer struct {
	network  *Network
	from, to int
}

// Call returns false if the request was lost.
func (p *Peer) Call(method string, args, reply any) bool {
	if p.network.IsIsolated(p.from) || p.network.IsIsolated(p.to) {
		return false
	}
	if node := p.network.nodes[p.to]; method == "Raft.RequestVote" {
		node.RequestVote(args.(*RequestVoteArgs), reply.(*RequestVoteReply))
	} else {
		node.AppendEntries(args.(*AppendEntriesArgs), reply.(*AppendEntriesReply))
	}
	return true
}
