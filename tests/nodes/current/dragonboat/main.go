// Two replicas and a witness of dragonboat commit some commands.
package main

import (
	"context"
	"fmt"
	"io"
	"time"

	"github.com/lni/dragonboat/v4"
	"github.com/lni/dragonboat/v4/config"
	sm "github.com/lni/dragonboat/v4/statemachine"
)

type machine struct{}

func (machine) Update(sm.Entry) (sm.Result, error) { return sm.Result{}, nil }
func (machine) Lookup(any) (any, error)            { return nil, nil }
func (machine) Close() error                       { return nil }
func (machine) SaveSnapshot(w io.Writer, _ sm.ISnapshotFileCollection, _ <-chan struct{}) error {
	_, err := w.Write([]byte("state"))
	return err
}
func (machine) RecoverFromSnapshot(io.Reader, []sm.SnapshotFile, <-chan struct{}) error { return nil }

func must(err error) {
	if err != nil {
		panic(err)
	}
}

func address(id uint64) string { return fmt.Sprint("127.0.0.1:", 7000+id) }

func start(id uint64, members map[uint64]string) *dragonboat.NodeHost {
	c := config.NodeHostConfig{NodeHostDir: fmt.Sprint("data", id), RTTMillisecond: 50, RaftAddress: address(id)}
	c.Expert.LogDB = config.GetTinyMemLogDBConfig()
	c.Expert.LogDB.Shards = 1
	c.Expert.Engine = config.EngineConfig{ExecShards: 1, CommitShards: 1, ApplyShards: 1, SnapshotShards: 1, CloseShards: 1}
	host, err := dragonboat.NewNodeHost(c)
	must(err)
	must(host.StartReplica(members, members == nil, func(uint64, uint64) sm.IStateMachine { return machine{} },
		config.Config{ShardID: 1, ReplicaID: id, ElectionRTT: 10, HeartbeatRTT: 1, IsWitness: members == nil}))
	return host
}

func main() {
	members := map[uint64]string{1: address(1), 2: address(2)}
	first := start(1, members)
	start(2, members)
	time.Sleep(4 * time.Second) // simulated time
	deadline, cancel := context.WithTimeout(context.Background(), 20*time.Second)
	defer cancel()
	must(first.SyncRequestAddWitness(deadline, 1, 3, address(3), 0))
	start(3, nil)
	for i := range 3 {
		_, err := first.SyncPropose(deadline, first.GetNoOPSession(1), []byte(fmt.Sprint("x=", i)))
		must(err)
		time.Sleep(500 * time.Millisecond)
	}
}
