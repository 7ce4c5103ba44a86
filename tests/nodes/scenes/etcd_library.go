package main

import (
	"context"
	"errors"
	"flag"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"go.etcd.io/etcd/etcdserver/api/rafthttp"
	"go.etcd.io/etcd/etcdserver/api/snap"
	"go.etcd.io/etcd/etcdserver/api/v2stats"
	"go.etcd.io/etcd/etcdserver/etcdserverpb"
	"go.etcd.io/etcd/pkg/types"
	"go.etcd.io/etcd/raft"
	"go.etcd.io/etcd/raft/raftpb"
	"go.etcd.io/etcd/wal"
	"go.etcd.io/etcd/wal/walpb"
	"go.uber.org/zap"
)

const libraryServers = 5

// A server on etcd's Raft library, transport and WAL. It does what the etcd server cannot be made to do.
type server struct {
	raft.Node
	log       *wal.WAL
	snapshots *snap.Snapshotter
	memory    *raft.MemoryStorage
	transport *rafthttp.Transport
	early     bool

	// The applier owns these.
	members                raftpb.ConfState
	applied, snapshotIndex uint64
	applyDelay             time.Duration

	value   atomic.Value // the last value that was put
	waiters sync.Map     // content of an entry to the channel of its proposer
}

func (s *server) Process(c context.Context, m raftpb.Message) error { return s.Step(c, m) }
func (s *server) IsIDRemoved(uint64) bool                           { return false }

func serve(args []string) {
	options := flag.NewFlagSet("serve", flag.ExitOnError)
	founders := options.Int("founders", 0, "number of servers in the first configuration; 0 to join")
	early := options.Bool("early", false, "send requests before the write, as AsyncStorageWrites of 3.6 does")
	delay := options.Duration("apply-delay", 0, "time before a membership change is applied")
	options.Parse(args[1:])

	node := number(args[0])
	s := &server{memory: raft.NewMemoryStorage(), early: *early, applyDelay: *delay}
	s.value.Store("")
	isNew := s.open(node)
	c := &raft.Config{ID: uint64(node), ElectionTick: 6, HeartbeatTick: 1, Storage: s.memory, MaxInflightMsgs: 8,
		MaxSizePerMsg: 512, CheckQuorum: true, Applied: s.applied}
	if isNew && *founders > 0 {
		var peers []raft.Peer
		for id := 1; id <= *founders; id++ {
			peers = append(peers, raft.Peer{ID: uint64(id)})
		}
		s.Node = raft.StartNode(c, peers)
	} else {
		s.Node = raft.RestartNode(c)
	}
	s.connect(node)
	go answerCommands(node, s.run)
	s.loop()
}

// open reads the latest snapshot and the WAL after it, or creates the WAL.
func (s *server) open(node int) (isNew bool) {
	wal.SegmentSizeBytes = 8192
	home := filepath.Join(name(node), "wal")
	check(os.MkdirAll(name(node), 0o755))
	s.snapshots = snap.New(zap.NewNop(), name(node))

	var err error
	if !wal.Exist(home) {
		metadata, _ := (&etcdserverpb.Metadata{NodeID: uint64(node), ClusterID: 0x77}).Marshal()
		s.log, err = wal.Create(zap.NewNop(), home, metadata)
		check(err)
		return true
	}

	var from walpb.Snapshot
	if snapshot, err := s.snapshots.Load(); err == nil {
		from = walpb.Snapshot{Index: snapshot.Metadata.Index, Term: snapshot.Metadata.Term}
		check(s.memory.ApplySnapshot(*snapshot))
		s.restore(*snapshot)
	}
	s.log, err = wal.Open(zap.NewNop(), home, from)
	check(err)
	_, state, entries, err := s.log.ReadAll()
	check(err)
	if state.Commit < from.Index { // The commit index is not synced.
		state.Commit = from.Index
	}
	check(s.memory.SetHardState(state))
	check(s.memory.Append(entries))
	return false
}

func (s *server) connect(node int) {
	s.transport = &rafthttp.Transport{Logger: zap.NewNop(), ID: types.ID(node), ClusterID: 0x77, Raft: s,
		ServerStats: v2stats.NewServerStats("", ""), LeaderStats: v2stats.NewLeaderStats(""), ErrorC: make(chan error, 1)}
	check(s.transport.Start())
	for peer := 1; peer <= libraryServers; peer++ {
		if peer != node {
			s.transport.AddPeer(types.ID(peer), []string{peerURL(peer)})
		}
	}
	go func() { check(http.ListenAndServe(peerAddress(node), s.transport.Handler())) }()
}

func (s *server) loop() {
	committed := make(chan raft.Ready, 1024)
	go func() {
		for ready := range committed {
			s.apply(ready)
		}
	}()
	go func() {
		for range time.Tick(50 * time.Millisecond) {
			s.Tick()
		}
	}()

	for ready := range s.Ready() {
		var afterWrite []raftpb.Message
		for _, m := range ready.Messages {
			if s.early && !raft.IsResponseMsg(m.Type) {
				s.transport.Send([]raftpb.Message{m})
			} else {
				afterWrite = append(afterWrite, m)
			}
		}
		if !raft.IsEmptySnap(ready.Snapshot) {
			s.save(ready.Snapshot)
			check(s.memory.ApplySnapshot(ready.Snapshot))
		}
		check(s.log.Save(ready.HardState, ready.Entries))
		check(s.memory.Append(ready.Entries))
		s.transport.Send(afterWrite)
		if s.applyDelay > 0 {
			committed <- ready
		} else {
			s.apply(ready)
		}
		s.Advance()
	}
}

func (s *server) save(snapshot raftpb.Snapshot) {
	check(s.log.SaveSnapshot(walpb.Snapshot{Index: snapshot.Metadata.Index, Term: snapshot.Metadata.Term}))
	check(s.snapshots.SaveSnap(snapshot))
}

func (s *server) restore(snapshot raftpb.Snapshot) {
	s.members, s.applied, s.snapshotIndex = snapshot.Metadata.ConfState, snapshot.Metadata.Index, snapshot.Metadata.Index
	s.value.Store(string(snapshot.Data))
}

func (s *server) apply(ready raft.Ready) {
	if !raft.IsEmptySnap(ready.Snapshot) {
		s.restore(ready.Snapshot)
	}
	for _, entry := range ready.CommittedEntries {
		switch entry.Type {
		case raftpb.EntryConfChange:
			var change raftpb.ConfChange
			check(change.Unmarshal(entry.Data))
			s.members = *s.ApplyConfChange(change)
		case raftpb.EntryConfChangeV2:
			var change raftpb.ConfChangeV2
			check(change.Unmarshal(entry.Data))
			time.Sleep(s.applyDelay)
			s.members = *s.ApplyConfChange(change)
		default:
			if len(entry.Data) > 0 {
				s.value.Store(string(entry.Data))
			}
		}
		s.applied = entry.Index
		if waiter, found := s.waiters.LoadAndDelete(string(entry.Data)); found {
			close(waiter.(chan struct{}))
		}
	}

	hasChanged := len(ready.CommittedEntries) > 0 && ready.CommittedEntries[0].Type != raftpb.EntryNormal
	if s.applied >= s.snapshotIndex+16 || (hasChanged && s.snapshotIndex > 0) { // A new member needs a snapshot that has it.
		snapshot, err := s.memory.CreateSnapshot(s.applied, &s.members, []byte(s.value.Load().(string)))
		check(err)
		s.save(snapshot)
		s.memory.Compact(s.applied - 4)
		s.snapshotIndex = s.applied
	}
}

func (s *server) run(words []string) error {
	if words[0] == "has" {
		if value := s.value.Load().(string); value != words[1] {
			return errors.New("has " + value)
		}
		return nil
	}
	if s.Status().RaftState != raft.StateLeader {
		return errors.New("not the leader")
	}

	c, cancel := context.WithTimeout(context.Background(), 900*time.Millisecond)
	defer cancel()
	if words[0] == "put" {
		return s.await(c, []byte(words[1]), func() error { return s.Propose(c, []byte(words[1])) })
	}

	// "change v4 r1", "enter v4" or "leave"
	change := raftpb.ConfChangeV2{Context: []byte(time.Now().String())}
	if words[0] == "enter" {
		change.Transition = raftpb.ConfChangeTransitionJointExplicit
	}
	if len(words) > 1 {
		var err error
		change.Changes, err = raftpb.ConfChangesFromString(strings.Join(words[1:], " "))
		check(err)
	}
	content, _ := change.Marshal()
	return s.await(c, content, func() error { return s.ProposeConfChange(c, change) })
}

// await proposes an entry and waits until it is applied.
func (s *server) await(c context.Context, content []byte, propose func() error) error {
	applied := make(chan struct{})
	s.waiters.Store(string(content), applied)
	if err := propose(); err != nil {
		return err
	}
	select {
	case <-applied:
		return nil
	case <-c.Done():
		return c.Err()
	}
}
