package raft

import (
	"strings"
	"testing"
	"time"
)

// commit proposes a command until each connected node knows that it is committed.
func commit(t *testing.T, network *Network, command string) {
	for deadline := time.Now().Add(10 * time.Second); time.Now().Before(deadline); time.Sleep(10 * time.Millisecond) {
		done := true
		for id, node := range network.nodes {
			if !network.IsIsolated(id) {
				node.Propose(command)
				commands := node.Committed()
				done = done && len(commands) > 0 && commands[len(commands)-1] == command
			}
		}
		if done {
			return
		}
	}
	t.Fatalf("%q was not committed", command)
}

// An old leader returns with entries that it could not commit. Either it or node 2 starts the next election.
func TestRejoin(t *testing.T) {
	network := NewNetwork(3)
	nodes := network.nodes
	for _, node := range nodes {
		go node.Run()
		defer node.Stop()
		time.Sleep(heartbeat / 3) // so that no two timers end together
	}
	nodes[0].Campaign()
	commit(t, network, "a")

	network.Isolate(0)
	nodes[0].Propose("x")
	nodes[0].Propose("y")
	nodes[1].Campaign()
	commit(t, network, "b")

	network.Isolate(1)
	time.Sleep(2 * heartbeat) // Node 0 learns of term 2.
	commit(t, network, "c")
	if commands := strings.Join(nodes[2].Committed(), " "); !strings.Contains(commands, "b") {
		t.Fatalf("the committed commands are %q, without b", commands)
	}
}
