// Ordinary clusters, in which `drd explore` finds the bugs of hashicorp/raft that docs/found.md lists.
// No test scripts a fault.
package bugs

import (
	"errors"
	"fmt"
	"io"
	"math/rand"
	"sync"
	"testing"
	"time"

	"github.com/hashicorp/raft"
)

const timeout = 200 * time.Millisecond

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func listen(address string) raft.Transport {
	return must(raft.NewTCPTransport(address, nil, 3, time.Second, io.Discard))
}

func member(address raft.ServerAddress) raft.Server {
	return raft.Server{ID: raft.ServerID(address), Address: address}
}

type storage interface {
	raft.LogStore
	raft.StableStore
}

// boot starts a node that takes snapshots often, and keeps `trailing` entries after a snapshot.
func boot(transport raft.Transport, log storage, snapshots raft.SnapshotStore, members []raft.Server, trailing uint64) *raft.Raft {
	config := raft.DefaultConfig()
	config.LocalID, config.LogLevel = raft.ServerID(transport.LocalAddr()), "OFF"
	config.HeartbeatTimeout, config.ElectionTimeout, config.LeaderLeaseTimeout = timeout, timeout, timeout
	config.SnapshotInterval, config.SnapshotThreshold, config.TrailingLogs = timeout, 4, trailing
	if !must(raft.HasExistingState(log, log, snapshots)) {
		must(0, raft.BootstrapCluster(config, log, log, snapshots, transport, raft.Configuration{Servers: members}))
	}
	return must(raft.NewRaft(config, &raft.MockFSM{}, log, log, snapshots, transport))
}

// A client sends its request to each node that claims to lead, and does not wait for the answer.
type client struct {
	pause   time.Duration // on average
	request func(*raft.Raft)
}

var writer = client{timeout / 4, func(node *raft.Raft) {
	for range 1 + rand.Intn(4) {
		node.Apply(fmt.Append(nil, rand.Uint32()), timeout)
	}
}}

func serve(length time.Duration, nodes []*raft.Raft, clients ...client) {
	var running sync.WaitGroup
	end := time.Now().Add(length)
	for _, c := range clients {
		running.Add(1)
		go func() {
			defer running.Done()
			for ; time.Now().Before(end); time.Sleep(time.Duration(rand.Int63n(2 * int64(c.pause)))) {
				for _, node := range nodes {
					if node.State() == raft.Leader {
						go c.request(node)
					}
				}
			}
		}()
	}
	running.Wait()
}

// TestTransfers runs three nodes in one process. An operator wants each node to lead in its turn, and repeats a transfer
// that has failed. The cluster must then accept a write within 40 election timeouts.
func TestTransfers(t *testing.T) {
	var transports []raft.Transport
	var members []raft.Server
	for i := range 3 {
		transports = append(transports, listen("127.0.0.1:0"))
		members = append(members, member(transports[i].LocalAddr()))
	}
	var nodes []*raft.Raft
	for _, transport := range transports {
		node := boot(transport, raft.NewInmemStore(), raft.NewInmemSnapshotStore(), members, 1000)
		defer func() { node.Shutdown().Error() }()
		nodes = append(nodes, node)
	}

	begin := time.Now()
	operator := client{timeout / 2, func(node *raft.Raft) {
		next := members[int(time.Since(begin)/(5*timeout))%len(members)]
		node.LeadershipTransferToServer(next.ID, next.Address)
	}}
	serve(20*timeout, nodes, writer, operator)

	transferring := 0 // A transfer may refuse writes for two election timeouts.
	for range 20 {
		for _, node := range nodes {
			err := node.Apply([]byte("last"), timeout).Error()
			if err == nil {
				return
			}
			if errors.Is(err, raft.ErrLeadershipTransferInProgress) {
				transferring++
			}
		}
		time.Sleep(2 * timeout)
	}
	if transferring >= 15 {
		fmt.Println("DRD broken endless-transfer: a leadership transfer never ends, and the leader refuses all writes")
	}
	t.Error("the cluster accepts no write")
}
