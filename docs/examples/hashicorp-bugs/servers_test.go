package bugs

import (
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb/v2"
)

var addresses = map[string]raft.ServerAddress{
	"n1": "127.0.0.1:7001", "n2": "127.0.0.1:7002", "n3": "127.0.0.1:7003", "n4": "127.0.0.1:7004",
}

// server is one process of TestServers. It has its own clients, and runs until it is killed.
func server(name, directory string) {
	members := []raft.Server{member(addresses["n1"]), member(addresses["n2"]), member(addresses["n3"]), member(addresses["n4"])}
	members[3].Suffrage = raft.Nonvoter
	snapshots := must(raft.NewFileSnapshotStore(directory, 2, io.Discard))
	log := must(raftboltdb.NewBoltStore(filepath.Join(directory, "raft.db")))
	node := boot(listen(string(addresses[name])), log, snapshots, members, 16)

	reader := client{timeout / 2, func(node *raft.Raft) { node.VerifyLeader().Error() }}
	recorder := client{timeout, func(node *raft.Raft) {
		if node.Barrier(timeout).Error() == nil {
			os.WriteFile(filepath.Join(directory, "..", "committed"), nil, 0o600)
		}
	}}
	serve(time.Hour, []*raft.Raft{node}, writer, reader, recorder)
}

// TestServers runs three voters and a non-voter as processes, so that DRD reads their messages and their databases.
func TestServers(t *testing.T) {
	if name := os.Getenv("DRD_NODE"); name != "" {
		server(name, filepath.Join(os.Getenv("DATA"), name))
		return
	}

	// t.TempDir would fail the test if a server that the simulator has restarted writes a file during the cleanup.
	data := must(os.MkdirTemp("", "servers"))
	defer os.RemoveAll(data)
	for i := range len(addresses) {
		process := exec.Command(os.Args[0], "-test.run=^TestServers$")
		process.Env = append(os.Environ(), fmt.Sprint("DRD_NODE=n", i+1), "DATA="+data)
		process.Stderr = os.Stderr
		must(0, process.Start())
		defer process.Wait()
		defer process.Process.Kill()
	}
	time.Sleep(35 * timeout)
	if _, err := os.Stat(filepath.Join(data, "committed")); err != nil {
		t.Error("no server committed an entry")
	}
}
