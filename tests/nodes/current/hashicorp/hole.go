package main

import (
	"errors"
	"io"
	"time"

	"github.com/hashicorp/raft"
)

// forgetful refuses one entry, but returns it when it is asked.
type forgetful struct {
	raft.LogStore
	refused *raft.Log
}

func (f *forgetful) StoreLogs(logs []*raft.Log) error {
	if f.refused != nil || string(logs[0].Data) != "refused" {
		return f.LogStore.StoreLogs(logs)
	}
	f.refused = logs[0]
	time.Sleep(10 * time.Millisecond) // The leader sends the next entry meanwhile.
	return errors.New("no space")
}

func (f *forgetful) GetLog(index uint64, out *raft.Log) error {
	if f.refused == nil || f.refused.Index != index {
		return f.LogStore.GetLog(index, out)
	}
	*out = *f.refused
	return nil
}

// hole lets a follower acknowledge an entry that it has not stored. Its restart panics.
func hole() {
	start := func(t raft.Transport, logs raft.LogStore, stable raft.StableStore) *raft.Raft {
		c := raft.DefaultConfig()
		c.LocalID, c.LogOutput = raft.ServerID(t.LocalAddr()), io.Discard
		node, err := raft.NewRaft(c, &raft.MockFSM{}, logs, stable, raft.NewInmemSnapshotStore(), t)
		must(err)
		return node
	}
	_, one := raft.NewInmemTransport("n1")
	_, two := raft.NewInmemTransport("n2")
	one.Connect("n2", two)
	store := raft.NewInmemStore()
	leader := start(one, raft.NewInmemStore(), raft.NewInmemStore())
	follower := start(two, &forgetful{LogStore: store}, store)
	must(leader.BootstrapCluster(raft.Configuration{Servers: []raft.Server{{ID: "n1", Address: "n1"}}}).Error())
	<-leader.LeaderCh()
	must(leader.AddVoter("n2", "n2", 0, 0).Error())
	must(leader.Barrier(0).Error())
	leader.Apply([]byte("refused"), 0)
	time.Sleep(2 * time.Millisecond)
	must(leader.Barrier(0).Error())
	must(follower.Shutdown().Error())
	start(two, store, store)
}
