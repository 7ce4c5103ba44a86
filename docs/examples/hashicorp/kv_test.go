// A test of a store on hashicorp/raft, as its author would write it. The store has a bug: it ignores deletions.
package kv

import (
	"io"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/hashicorp/raft"
)

type store struct {
	mu     sync.Mutex
	values map[string]string
}

func (s *store) Apply(entry *raft.Log) any {
	s.mu.Lock()
	defer s.mu.Unlock()
	if key, value, isPut := strings.Cut(string(entry.Data), "="); isPut {
		s.values[key] = value
	}
	return nil
}

func (s *store) Snapshot() (raft.FSMSnapshot, error) { return nil, io.EOF }
func (s *store) Restore(io.ReadCloser) error         { return io.EOF }

func start(t *testing.T) map[*raft.Raft]*store {
	var members raft.Configuration
	var transports []*raft.InmemTransport
	for _, name := range []string{"a", "b", "c"} {
		address, transport := raft.NewInmemTransport(raft.ServerAddress(name))
		members.Servers = append(members.Servers, raft.Server{ID: raft.ServerID(name), Address: address})
		for _, other := range transports {
			transport.Connect(other.LocalAddr(), other)
			other.Connect(address, transport)
		}
		transports = append(transports, transport)
	}

	nodes := map[*raft.Raft]*store{}
	for i, transport := range transports {
		config := raft.DefaultConfig()
		config.LocalID, config.LogOutput = members.Servers[i].ID, io.Discard
		log, state := raft.NewInmemStore(), &store{values: map[string]string{}}
		node, err := raft.NewRaft(config, state, log, log, raft.NewInmemSnapshotStore(), transport)
		if err != nil {
			t.Fatal(err)
		}
		node.BootstrapCluster(members)
		t.Cleanup(func() { node.Shutdown().Error() })
		nodes[node] = state
	}
	return nodes
}

func TestDelete(t *testing.T) {
	nodes := start(t)
	for ; ; time.Sleep(100 * time.Millisecond) {
		for leader, state := range nodes {
			if leader.Apply([]byte("color=red"), 0).Error() != nil || leader.Apply([]byte("color"), 0).Error() != nil {
				continue
			}
			if len(state.values) != 0 {
				t.Errorf("the store still has %d keys", len(state.values)) // fails
			}
			t.Log("the leader was", leader, "with", state.values)
			return
		}
	}
}
