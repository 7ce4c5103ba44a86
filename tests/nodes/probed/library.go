// Three nodes of hashicorp/raft or of etcd's library in one process, which talk without a system call.
package main

import (
	"fmt"
	"io"
	"log"
	"os"
	"strings"
	"time"

	hashicorp "github.com/hashicorp/raft"
	etcd "go.etcd.io/etcd/raft"
	"go.etcd.io/etcd/raft/raftpb"
)

// A transport with a bug: it answers a heartbeat itself if the peer cannot be reached.
type forger struct{ *hashicorp.InmemTransport }

func (f *forger) AppendEntries(id hashicorp.ServerID, to hashicorp.ServerAddress, request *hashicorp.AppendEntriesRequest,
	answer *hashicorp.AppendEntriesResponse) error {
	err := f.InmemTransport.AppendEntries(id, to, request, answer)
	if err != nil && request.PrevLogEntry == 0 {
		*answer = hashicorp.AppendEntriesResponse{Term: request.Term, Success: true}
		return nil
	}
	return err
}

// Returns the place of the node that took the write, which is never `skipped`.
func write(nodes []*hashicorp.Raft, skipped int, text string) int {
	for ; ; time.Sleep(200 * time.Millisecond) {
		for i, node := range nodes {
			if i != skipped && node.Apply([]byte(text), time.Second).Error() == nil {
				return i
			}
		}
	}
}

// In the scene "stale", a partitioned leader confirms a read. In "split", no node reaches another, and the test fails.
// In "forged", the test makes up a message that overwrites a committed entry. In "non-voter", the old leader a reaches
// only the non-voter d, and confirms a read with its reply.
func runHashicorp(scene string) {
	var members hashicorp.Configuration
	var transports []*hashicorp.InmemTransport
	var nodes []*hashicorp.Raft
	names := []string{"a", "b", "c"}
	if scene == "non-voter" {
		names = append(names, "d")
	}
	for _, name := range names {
		address, t := hashicorp.NewInmemTransport(hashicorp.ServerAddress(name))
		members.Servers = append(members.Servers, hashicorp.Server{ID: hashicorp.ServerID(name), Address: address})
		for _, other := range transports {
			t.Connect(other.LocalAddr(), other)
			other.Connect(address, t)
		}
		transports = append(transports, t)
	}
	if scene == "non-voter" {
		members.Servers[3].Suffrage = hashicorp.Nonvoter
	}
	for i, t := range transports {
		c := hashicorp.DefaultConfig()
		if scene == "non-voter" && i == 0 { // Its lease outlasts the next election.
			c.HeartbeatTimeout, c.ElectionTimeout, c.LeaderLeaseTimeout = time.Minute, time.Minute, time.Minute
		}
		c.LocalID, c.LogOutput = members.Servers[i].ID, io.Discard
		store, snapshots := hashicorp.NewInmemStore(), hashicorp.NewInmemSnapshotStore()
		hashicorp.BootstrapCluster(c, store, store, snapshots, t, members)
		var transport hashicorp.Transport = t
		if scene == "stale" {
			transport = &forger{t}
		}
		node, _ := hashicorp.NewRaft(c, &hashicorp.MockFSM{}, store, store, snapshots, transport)
		nodes = append(nodes, node)
	}
	leader := -1
	for done := 0; done < 3; done++ {
		leader = write(nodes, -1, fmt.Sprint("x=", done))
		nodes[leader].VerifyLeader().Error()
		time.Sleep(200 * time.Millisecond)
	}

	switch scene {
	case "stale":
		transports[leader].DisconnectAll()
		for _, t := range transports {
			t.Disconnect(transports[leader].LocalAddr())
		}
		write(nodes, leader, "x=3")
		nodes[leader].VerifyLeader().Error()
	case "non-voter":
		nodes[leader].LeadershipTransferToServer("a", "a").Error()
		write(nodes[:1], -1, "x=3")
		for _, pair := range [][2]int{{0, 1}, {0, 2}, {3, 1}, {3, 2}} {
			transports[pair[0]].Disconnect(transports[pair[1]].LocalAddr())
			transports[pair[1]].Disconnect(transports[pair[0]].LocalAddr())
		}
		write(nodes[1:3], -1, "x=4")
		nodes[0].VerifyLeader().Error()
	case "forged":
		to := members.Servers[(leader+1)%3]
		request := hashicorp.AppendEntriesRequest{RPCHeader: hashicorp.RPCHeader{ProtocolVersion: 3}, Term: 9,
			Leader: []byte(transports[leader].LocalAddr()), Entries: []*hashicorp.Log{{Index: 1, Term: 9}}, LeaderCommitIndex: 9}
		var answer hashicorp.AppendEntriesResponse
		if transports[leader].AppendEntries(to.ID, to.Address, &request, &answer) != nil || !answer.Success {
			log.Fatal("the forged entry was not accepted")
		}
	case "split":
		for _, t := range transports {
			t.DisconnectAll()
		}
		time.Sleep(20 * time.Second)
		log.Fatal("no leader")
	}
}

// In the scene "forgets", node 2 is restarted without its vote, and then votes for node 3 as well. In "unsent-term" and
// "unsent-vote", it is restarted before the library has handed out its vote, so nobody gets that vote.
func runEtcd(scene string) {
	var nodes [4]*etcd.RawNode
	var disks [4]*etcd.MemoryStorage
	start := func(id uint64) {
		nodes[id], _ = etcd.NewRawNode(&etcd.Config{ID: id, ElectionTick: 10, HeartbeatTick: 1, Storage: disks[id],
			MaxInflightMsgs: 4, Logger: &etcd.DefaultLogger{Logger: log.New(io.Discard, "", 0)}})
	}
	deliver := func(cut uint64, allowed func(raftpb.Message) bool) {
		for round := 0; round < 30; round++ {
			id := round%3 + 1
			ready := nodes[id].Ready()
			if !etcd.IsEmptyHardState(ready.HardState) {
				disks[id].SetHardState(ready.HardState)
			}
			disks[id].Append(ready.Entries)
			nodes[id].Advance(ready)
			for _, m := range ready.Messages {
				if m.To != cut && m.From != cut && allowed(m) {
					nodes[m.To].Step(m)
				}
			}
		}
	}
	votes := func(m raftpb.Message) bool { return m.Type != raftpb.MsgApp }
	for id := uint64(1); id <= 3; id++ {
		disks[id] = etcd.NewMemoryStorage()
		disks[id].ApplySnapshot(raftpb.Snapshot{Metadata: raftpb.SnapshotMetadata{Index: 1, Term: 1,
			ConfState: raftpb.ConfState{Voters: []uint64{1, 2, 3}}}})
		disks[id].SetHardState(raftpb.HardState{Term: 1, Commit: 1})
		start(id)
	}
	if strings.HasPrefix(scene, "unsent") {
		if scene == "unsent-vote" {
			disks[2].SetHardState(raftpb.HardState{Term: 2, Commit: 1})
			start(2)
		}
		nodes[1].Campaign()
		deliver(1, votes)
		nodes[2].Step(raftpb.Message{Type: raftpb.MsgVote, From: 1, To: 2, Term: 2, Index: 1, LogTerm: 1})
	} else {
		nodes[1].Campaign()
		deliver(3, votes)
	}
	if scene == "forgets" {
		disks[2].SetHardState(raftpb.HardState{Term: 2, Commit: 1})
	}
	start(2)
	nodes[3].Campaign()
	deliver(1, votes)
	nodes[1].Tick()
	deliver(0, func(raftpb.Message) bool { return true })
}

func main() {
	if scene := os.Args[1]; scene == "etcd" || scene == "forgets" || strings.HasPrefix(scene, "unsent") {
		runEtcd(scene)
	} else {
		runHashicorp(scene)
	}
}
