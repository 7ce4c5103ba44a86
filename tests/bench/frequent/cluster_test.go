// A cluster test for docs/examples/service, which paired.py copies beside it. It fails in about a third of its runs:
// hashicorp/raft tells an idle follower the commit index after 50 to 100 ms, and the test waits only 90 ms.
package main

import (
	"encoding/json"
	"fmt"
	"io"
	"path/filepath"
	"testing"
	"time"

	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb/v2"
)

const writes = 50

type server struct {
	*raft.Raft
	state *machine
}

func (s server) get(key string) string {
	s.state.lock.Lock()
	defer s.state.lock.Unlock()
	return s.state.pairs[key]
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func boot(t *testing.T, id raft.ServerID, network raft.Transport) server {
	directory := t.TempDir()
	images, err := raft.NewFileSnapshotStore(directory, 2, io.Discard)
	must(t, err)
	db, err := raftboltdb.NewBoltStore(filepath.Join(directory, "raft.db"))
	must(t, err)

	settings := raft.DefaultConfig()
	settings.LocalID, settings.LogOutput = id, io.Discard
	settings.HeartbeatTimeout = 300 * time.Millisecond
	settings.ElectionTimeout = settings.HeartbeatTimeout
	settings.LeaderLeaseTimeout = settings.HeartbeatTimeout
	state := &machine{pairs: map[string]string{}}
	node, err := raft.NewRaft(settings, state, db, db, images, network)
	must(t, err)
	t.Cleanup(func() { node.Shutdown().Error() })
	return server{node, state}
}

func cluster(t *testing.T) (servers []server) {
	var members raft.Configuration
	for _, id := range []raft.ServerID{"1", "2", "3"} {
		network, err := raft.NewTCPTransport("127.0.0.1:0", nil, 3, time.Second, io.Discard)
		must(t, err)
		members.Servers = append(members.Servers, raft.Server{ID: id, Address: network.LocalAddr()})
		servers = append(servers, boot(t, id, network))
	}
	must(t, servers[0].BootstrapCluster(members).Error())
	return servers
}

// put returns the leader that acknowledged the write.
func put(t *testing.T, servers []server, key, value string) (leader server) {
	entry, err := json.Marshal(command{key, value})
	must(t, err)
	acknowledged := func() bool {
		for _, leader = range servers {
			if leader.State() == raft.Leader && leader.Apply(entry, time.Second).Error() == nil {
				return true
			}
		}
		return false
	}
	if !eventually(acknowledged) {
		t.Fatal("no server accepts a write")
	}
	return leader
}

func eventually(condition func() bool) bool {
	for deadline := time.Now().Add(time.Minute); time.Now().Before(deadline); time.Sleep(10 * time.Millisecond) {
		if condition() {
			return true
		}
	}
	return false
}

func TestFollowersHaveWrite(t *testing.T) {
	servers := cluster(t)
	for i := 0; i < writes; i++ {
		put(t, servers, fmt.Sprint("key", i), "value")
	}
	leader := put(t, servers, "color", "red")
	t.Log("the leader is", leader)

	time.Sleep(90 * time.Millisecond)
	for _, s := range servers {
		if color := s.get("color"); color != "red" {
			t.Fatalf("a server has the color %q, want red", color)
		}
	}
}
