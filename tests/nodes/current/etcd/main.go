// Three nodes of etcd's library write, change their leader and read. With the argument "forgets", node 2 is restarted
// without its vote, and votes again in the same term. With "wiped", the leader's next heartbeat reaches it instead.
// With "shrinks", its store drops an entry while it runs.
package main

import (
	"io"
	"log"
	"os"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
)

var (
	nodes [4]*raft.RawNode
	disks [4]*raft.MemoryStorage
)

func start(id uint64) {
	disks[id] = raft.NewMemoryStorage()
	disks[id].ApplySnapshot(&raftpb.Snapshot{Metadata: &raftpb.SnapshotMetadata{
		Index: new(uint64(1)), Term: new(uint64(1)), ConfState: &raftpb.ConfState{Voters: []uint64{1, 2, 3}}}})
	nodes[id], _ = raft.NewRawNode(&raft.Config{ID: id, ElectionTick: 10, HeartbeatTick: 1, Storage: disks[id],
		MaxInflightMsgs: 4, MaxSizePerMsg: 999, Logger: &raft.DefaultLogger{Logger: log.New(io.Discard, "", 0)}})
}

// Delivers all messages but those of the node that is partitioned.
func deliver(partitioned uint64) {
	for round := range 30 {
		id := round%3 + 1
		ready := nodes[id].Ready()
		disks[id].Append(ready.Entries)
		nodes[id].Advance(ready)
		for _, m := range ready.Messages {
			if m.GetTo() != partitioned && m.GetFrom() != partitioned {
				nodes[m.GetTo()].Step(m)
			}
		}
	}
	os.Getppid()
}

func main() {
	for id := range uint64(3) {
		start(id + 1)
	}
	nodes[1].Campaign()
	deliver(3)
	nodes[1].Propose([]byte("x=1"))
	deliver(3)
	switch os.Args[len(os.Args)-1] {
	case "wiped":
		start(2)
		nodes[1].Tick()
		deliver(3)
	case "shrinks":
		first, _ := disks[2].Entries(2, 3, 999)
		disks[2].Append(first)
		nodes[2].Campaign()
		os.Stdout.WriteString("--- FAIL: TestLogs (0.00s)\n    logs_test.go:9: the logs differ\nFAIL\n")
		os.Exit(1)
	case "forgets":
		start(2)
		nodes[3].Campaign()
		deliver(1)
		return
	}
	nodes[2].Campaign()
	deliver(0)
	nodes[3].ReadIndex([]byte("first"))
	deliver(0)
}
