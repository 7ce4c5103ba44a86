// A store of sessions on hashicorp/raft. Each node computes a session's expiry from its own clock.
package sessions

import (
	"encoding/json"
	"io"
	"reflect"
	"sync"
	"testing"
	"time"

	"github.com/hashicorp/raft"
)

type session struct{ Expires time.Time }

type store struct {
	sync.Mutex
	sessions map[string]session
	applied  chan bool
}

func (s *store) Apply(entry *raft.Log) interface{} {
	s.Lock()
	defer s.Unlock()
	now := time.Now() // The fix is entry.AppendedAt.
	s.sessions[string(entry.Data)] = session{now.Add(time.Hour).UTC()}
	s.applied <- true
	return nil
}

type snapshot []byte

func (s snapshot) Release() {}
func (s snapshot) Persist(sink raft.SnapshotSink) error {
	if _, err := sink.Write(s); err != nil {
		return err
	}
	return sink.Close()
}

func (s *store) Snapshot() (raft.FSMSnapshot, error) {
	s.Lock()
	defer s.Unlock()
	data, err := json.Marshal(s.sessions)
	return snapshot(data), err
}

func (s *store) Restore(from io.ReadCloser) error {
	s.Lock()
	defer s.Unlock()
	s.sessions = map[string]session{}
	return json.NewDecoder(from).Decode(&s.sessions)
}

func start(t *testing.T) (nodes []*raft.Raft, stores []*store) {
	var members raft.Configuration
	var transports []*raft.InmemTransport
	for _, id := range []raft.ServerID{"n1", "n2", "n3"} {
		address, transport := raft.NewInmemTransport(raft.ServerAddress(id))
		for _, other := range transports {
			other.Connect(address, transport)
			transport.Connect(other.LocalAddr(), other)
		}
		transports = append(transports, transport)
		members.Servers = append(members.Servers, raft.Server{ID: id, Address: address})
	}
	for i, transport := range transports {
		config, log, snapshots := raft.DefaultConfig(), raft.NewInmemStore(), raft.NewInmemSnapshotStore()
		config.LocalID, config.LogOutput = members.Servers[i].ID, io.Discard
		s := &store{sessions: map[string]session{}, applied: make(chan bool, 100)}
		raft.BootstrapCluster(config, log, log, snapshots, transport, members)
		node, err := raft.NewRaft(config, s, log, log, snapshots, transport)
		if err != nil {
			t.Fatal(err)
		}
		nodes, stores = append(nodes, node), append(stores, s)
	}
	return nodes, stores
}

func TestLogin(t *testing.T) {
	nodes, stores := start(t)
	for i := 0; nodes[i%3].Apply([]byte("ann"), time.Minute).Error() != nil; i++ {
		time.Sleep(100 * time.Millisecond)
	}
	for _, s := range stores {
		<-s.applied
	}
	if !reflect.DeepEqual(stores[0].sessions, stores[1].sessions) {
		t.Fatal("the replicas disagree")
	}
}
