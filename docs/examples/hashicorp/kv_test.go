// A test of a store on hashicorp/raft, as its author would write it. The store has a bug: it ignores deletions.
package kv

import (
	"encoding/json"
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

func (s *store) Snapshot() (raft.FSMSnapshot, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	data, err := json.Marshal(s.values)
	return snapshot(data), err
}

func (s *store) Restore(in io.ReadCloser) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.values = map[string]string{}
	return json.NewDecoder(in).Decode(&s.values)
}

type snapshot []byte

func (s snapshot) Release() {}

func (s snapshot) Persist(sink raft.SnapshotSink) error {
	if _, err := sink.Write(s); err != nil {
		return err
	}
	return sink.Close()
}

// A machine has what survives a restart.
type machine struct {
	transport *raft.InmemTransport
	log       *raft.InmemStore
	snapshots raft.SnapshotStore
}

func machines(t *testing.T) (all []machine) {
	for _, name := range []raft.ServerAddress{"a", "b", "c"} {
		_, transport := raft.NewInmemTransport(name)
		snapshots, err := raft.NewFileSnapshotStore(t.TempDir(), 2, io.Discard)
		if err != nil {
			t.Fatal(err)
		}
		all = append(all, machine{transport, raft.NewInmemStore(), snapshots})
	}
	return all
}

func (m machine) boot(t *testing.T, all []machine) (*raft.Raft, *store) {
	var members raft.Configuration
	for _, other := range all {
		address := other.transport.LocalAddr()
		members.Servers = append(members.Servers, raft.Server{ID: raft.ServerID(address), Address: address})
		m.transport.Connect(address, other.transport)
	}

	config := raft.DefaultConfig()
	config.LocalID, config.LogOutput, config.TrailingLogs = raft.ServerID(m.transport.LocalAddr()), io.Discard, 10
	state := &store{values: map[string]string{}}
	node, err := raft.NewRaft(config, state, m.log, m.log, m.snapshots, m.transport)
	if err != nil {
		t.Fatal(err)
	}
	node.BootstrapCluster(members) // A restarted node declines.
	t.Cleanup(func() { node.Shutdown().Error() })
	return node, state
}

func start(t *testing.T) map[*raft.Raft]*store {
	nodes, all := map[*raft.Raft]*store{}, machines(t)
	for _, m := range all {
		node, state := m.boot(t, all)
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
