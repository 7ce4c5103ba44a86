package main

import (
	"errors"
	"flag"
	"io"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"sync/atomic"
	"syscall"
	"time"
	"unsafe"

	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb"
)

// register is the replicated state: the last value that was put.
type register struct{ atomic.Value }

func (r *register) get() string {
	value, _ := r.Load().(string)
	return value
}

func (r *register) Apply(entry *raft.Log) interface{} {
	r.Store(string(entry.Data))
	return nil
}

func (r *register) Restore(from io.ReadCloser) error {
	value, err := io.ReadAll(from)
	r.Store(string(value))
	return err
}

func (r *register) Snapshot() (raft.FSMSnapshot, error) { return image(r.get()), nil }

type image string

func (i image) Release() {}

func (i image) Persist(sink raft.SnapshotSink) error {
	if _, err := io.WriteString(sink, string(i)); err != nil {
		sink.Cancel()
		return err
	}
	return sink.Close()
}

// directory finds a server by its id, as Consul does. Each server publishes its address in a file.
type directory struct{}

func (directory) ServerAddr(id raft.ServerID) (raft.ServerAddress, error) {
	address, err := os.ReadFile(string(id) + ".address")
	return raft.ServerAddress(address), err
}

func serverID(word string) raft.ServerID { return raft.ServerID("n" + word) }
func serverAddress(word string) raft.ServerAddress {
	return raft.ServerAddress(peerAddress(number(word)))
}

// configuration reads "1,2,3=5": ids, each with its port if that is another number.
func configuration(list string) (c raft.Configuration) {
	for _, server := range strings.Split(list, ",") {
		parts := strings.Split(server, "=")
		c.Servers = append(c.Servers, raft.Server{ID: serverID(parts[0]), Address: serverAddress(parts[len(parts)-1])})
	}
	return c
}

func serve(args []string) {
	options := flag.NewFlagSet("serve", flag.ExitOnError)
	port := options.String("port", args[0], "number of the Raft port")
	bootstrap := options.String("bootstrap", "", "first configuration, if the server has no state")
	recovery := options.String("recover", "", "configuration to force, as peers.json does")
	trailing := options.Uint64("trailing", 4, "entries to keep before a snapshot")
	options.Parse(args[1:])

	c := raft.DefaultConfig()
	c.LocalID, c.LogLevel, c.ShutdownOnRemove = serverID(args[0]), "WARN", false
	c.HeartbeatTimeout, c.ElectionTimeout, c.LeaderLeaseTimeout = 300*time.Millisecond, 300*time.Millisecond, 200*time.Millisecond
	c.CommitTimeout = 100 * time.Millisecond
	c.SnapshotThreshold, c.SnapshotInterval, c.TrailingLogs = 12, 200*time.Millisecond, *trailing

	home, address := string(c.LocalID), string(serverAddress(*port))
	snapshots, err := raft.NewFileSnapshotStore(home, 2, os.Stderr)
	check(err)
	store, err := raftboltdb.NewBoltStore(filepath.Join(home, "raft.db"))
	check(err)
	check(os.WriteFile(home+".address", []byte(address), 0o644))
	transport, err := raft.NewTCPTransportWithConfig(address, nil,
		&raft.NetworkTransportConfig{ServerAddressProvider: directory{}, MaxPool: 2, Timeout: time.Second})
	check(err)

	hasState, err := raft.HasExistingState(store, store, snapshots)
	check(err)
	if *bootstrap != "" && !hasState {
		check(raft.BootstrapCluster(c, store, store, snapshots, transport, configuration(*bootstrap)))
	}
	if *recovery != "" {
		check(raft.RecoverCluster(c, &register{}, store, store, snapshots, transport, configuration(*recovery)))
	}

	s := &server{}
	s.Raft, err = raft.NewRaft(c, &s.state, store, store, snapshots, transport)
	check(err)
	answerCommands(number(args[0]), s.run)
}

type server struct {
	*raft.Raft
	state register
	reads uint64
}

func (s *server) run(words []string) error {
	switch words[0] {
	case "put":
		return s.Apply([]byte(words[1]), time.Second).Error()
	case "get":
		return s.read(words[1] == "verified")
	case "verify-twice": // without marks, so only the library's probe file shows these reads
		if err := s.VerifyLeader().Error(); err != nil {
			return err
		}
		return s.VerifyLeader().Error()
	case "has":
		if s.state.get() != words[1] {
			return errors.New("has " + s.state.get())
		}
		return nil
	case "voter":
		return s.AddVoter(serverID(words[1]), serverAddress(words[len(words)-1]), 0, 0).Error()
	case "nonvoter":
		return s.AddNonvoter(serverID(words[1]), serverAddress(words[1]), 0, 0).Error()
	case "demote":
		return s.DemoteVoter(serverID(words[1]), 0, 0).Error()
	case "remove":
		return s.RemoveServer(serverID(words[1]), 0, 0).Error()
	case "transfer":
		if len(words) == 3 {
			return s.LeadershipTransferToServer(serverID(words[1]), serverAddress(words[2])).Error()
		}
		return s.LeadershipTransfer().Error()
	case "snapshot":
		return s.Snapshot().Error()
	case "restore":
		meta := &raft.SnapshotMeta{Version: 1, Index: uint64(number(words[1])), Term: 1, Size: int64(len("backup"))}
		return s.Restore(meta, strings.NewReader("backup"), time.Second)
	}
	return errors.New("unknown command")
}

// read reports the request and its result by marks (docs/marks.md). Without verification it relies on the leader's lease.
func (s *server) read(verifies bool) error {
	const markRead, markResult = 12, 14
	request := atomic.AddUint64(&s.reads, 1)
	mark(markRead, request)
	if s.State() != raft.Leader {
		return raft.ErrNotLeader
	}
	if verifies {
		if err := s.VerifyLeader().Error(); err != nil {
			return err
		}
	}
	mark(markResult, request)
	return nil
}

var markKey = []byte("register")

func mark(kind, request uint64) {
	fields := &[6]uint64{kind, request, 0, 0, uint64(uintptr(unsafe.Pointer(&markKey[0]))), uint64(len(markKey))}
	syscall.RawSyscall(syscall.SYS_PRCTL, 0x44524401, uintptr(unsafe.Pointer(fields)), 0)
	runtime.KeepAlive(fields)
}
