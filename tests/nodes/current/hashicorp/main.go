// A cluster of hashicorp/raft on TCP grows from one voter. Then its leader is shut down.
package main

import (
	"fmt"
	"io"
	"os"
	"time"

	"github.com/hashicorp/raft"
)

func must(err error) {
	if err != nil {
		panic(err)
	}
}

func main() {
	if len(os.Args) > 1 {
		hole()
		return
	}
	var first *raft.Raft
	for i := range 3 {
		transport, err := raft.NewTCPTransport("127.0.0.1:0", nil, 2, time.Second, io.Discard)
		must(err)
		c := raft.DefaultConfig()
		c.LocalID, c.LogOutput = raft.ServerID(fmt.Sprint("n", i)), io.Discard
		store := raft.NewInmemStore()
		node, err := raft.NewRaft(c, &raft.MockFSM{}, store, store, raft.NewInmemSnapshotStore(), transport)
		must(err)
		if first != nil {
			must(first.AddVoter(c.LocalID, transport.LocalAddr(), 0, 0).Error())
			continue
		}
		first = node
		must(node.BootstrapCluster(raft.Configuration{Servers: []raft.Server{{ID: c.LocalID, Address: transport.LocalAddr()}}}).Error())
		<-node.LeaderCh()
	}
	must(first.Apply([]byte("x=1"), 0).Error())
	must(first.Shutdown().Error())
	time.Sleep(5 * time.Second) // simulated time
}
