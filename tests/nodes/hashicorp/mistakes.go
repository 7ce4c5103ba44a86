package main

import (
	"errors"
	"io"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

// Mistakes as programs make them that give the library a store, a transport or a state machine of their own. Each is called as the
// class that drd explain should find, and takes the place of one part.
var mistakes = map[string]func(p *parts, state *pairs){
	"T04": func(p *parts, _ *pairs) { p.transport = newGenerous(p.transport, p.stable) },
	"T05": func(p *parts, _ *pairs) { p.logs = &lazyLog{p.logs, nil} },
	"T09": func(p *parts, _ *pairs) { p.transport = &optimist{p.transport} },
	"T14": func(p *parts, _ *pairs) { forgetEnd(p.logs) },
	"T15": func(p *parts, _ *pairs) { p.stable = &forgetful{p.stable, map[string]bool{}} },
	"T16": func(p *parts, state *pairs) { p.machine = &keepsState{state} },
	"T24": func(p *parts, state *pairs) { p.machine = &stamps{state} },
	"L17": func(p *parts, _ *pairs) { p.logs = &lockedLog{LogStore: p.logs} },
}

// lockedLog has a way out that forgets to unlock, for entries that contain "oversized".
type lockedLog struct {
	raft.LogStore
	mu sync.Mutex
}

func (l *lockedLog) StoreLogs(logs []*raft.Log) error {
	l.mu.Lock() // L17 waits here
	if strings.Contains(string(logs[0].Data), "oversized") {
		return errors.New("entry too large")
	}
	defer l.mu.Unlock()
	return l.LogStore.StoreLogs(logs)
}

// generous answers requests for votes itself, and looks at no log: whoever asks first in a term gets the vote.
type generous struct {
	raft.Transport
	calls  chan raft.RPC
	stable raft.StableStore
	term   uint64
}

func newGenerous(t raft.Transport, stable raft.StableStore) raft.Transport {
	g := &generous{t, make(chan raft.RPC), stable, 0}
	go func() {
		for call := range t.Consumer() {
			if request, ok := call.Command.(*raft.RequestVoteRequest); ok {
				call.Respond(g.vote(request), nil)
			} else {
				g.calls <- call
			}
		}
	}()
	return g
}

func (g *generous) vote(request *raft.RequestVoteRequest) *raft.RequestVoteResponse {
	first := request.Term > g.term
	if first {
		g.term = request.Term
		g.stable.SetUint64([]byte("CurrentTerm"), request.Term)
		g.stable.SetUint64([]byte("LastVoteTerm"), request.Term)
		g.stable.Set([]byte("LastVoteCand"), request.Candidate)
	}
	// not the request's header whole: newer versions have the sender's address in it
	header := raft.RPCHeader{ProtocolVersion: request.ProtocolVersion}
	return &raft.RequestVoteResponse{RPCHeader: header, Term: g.term, Granted: first}
}

func (g *generous) Consumer() <-chan raft.RPC { return g.calls }

// forgetful writes term and vote, and does not read them when it is opened again.
type forgetful struct {
	raft.StableStore
	written map[string]bool
}

func (f *forgetful) Set(key, value []byte) error {
	f.written[string(key)] = true
	return f.StableStore.Set(key, value)
}

func (f *forgetful) Get(key []byte) ([]byte, error) {
	if !f.written[string(key)] {
		return nil, errors.New("not found")
	}
	return f.StableStore.Get(key)
}

func (f *forgetful) SetUint64(key []byte, value uint64) error {
	f.written[string(key)] = true
	return f.StableStore.SetUint64(key, value)
}

func (f *forgetful) GetUint64(key []byte) (uint64, error) {
	if !f.written[string(key)] {
		return 0, errors.New("not found")
	}
	return f.StableStore.GetUint64(key)
}

// lazyLog says that entries are stored, and stores them when the program ends in peace, which a test's node never does.
type lazyLog struct {
	raft.LogStore
	held []*raft.Log
}

func (l *lazyLog) StoreLog(entry *raft.Log) error { return l.StoreLogs([]*raft.Log{entry}) }

func (l *lazyLog) StoreLogs(entries []*raft.Log) error {
	for _, entry := range entries {
		copied := *entry
		l.held = append(l.held, &copied)
	}
	return nil
}

func (l *lazyLog) GetLog(index uint64, out *raft.Log) error {
	for i := len(l.held) - 1; i >= 0; i-- {
		if l.held[i].Index == index {
			*out = *l.held[i]
			return nil
		}
	}
	return l.LogStore.GetLog(index, out)
}

func (l *lazyLog) LastIndex() (uint64, error) {
	if len(l.held) > 0 {
		return l.held[len(l.held)-1].Index, nil
	}
	return l.LogStore.LastIndex()
}

func (l *lazyLog) DeleteRange(first, last uint64) error {
	var kept []*raft.Log
	for _, entry := range l.held {
		if entry.Index < first || entry.Index > last {
			kept = append(kept, entry)
		}
	}
	l.held = kept
	return l.LogStore.DeleteRange(first, last)
}

// optimist takes a server that can't be reached for one that has stored what it was sent. Entries go without pipeline then.
type optimist struct{ raft.Transport }

func (o *optimist) AppendEntries(id raft.ServerID, target raft.ServerAddress, args *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) error {
	done := make(chan error, 1)
	answer := raft.AppendEntriesResponse{}
	go func() { done <- o.Transport.AppendEntries(id, target, args, &answer) }()
	select {
	case err := <-done:
		if err == nil {
			*resp = answer
			return nil
		}
	case <-time.After(100 * time.Millisecond):
	}
	*resp = raft.AppendEntriesResponse{RPCHeader: args.RPCHeader, Term: args.Term, Success: true}
	return nil
}

func (o *optimist) AppendEntriesPipeline(raft.ServerID, raft.ServerAddress) (raft.AppendPipeline, error) {
	return nil, raft.ErrPipelineReplicationNotSupported
}

// forgetEnd drops the last entry of a log that is opened again, as a store does that takes it for torn.
func forgetEnd(logs raft.LogStore) {
	if last, err := logs.LastIndex(); err == nil && last > 1 {
		logs.DeleteRange(last, last)
	}
}

// keepsState does not take over a leader's snapshot.
type keepsState struct{ *pairs }

func (k *keepsState) Restore(from io.ReadCloser) error { return k.restore(from, false) }

// stamps stores the time of day with each value.
type stamps struct{ *pairs }

func (s *stamps) Apply(entry *raft.Log) interface{} {
	copied := *entry
	copied.Data = append(append([]byte{}, entry.Data...), time.Now().Format("@05.000000")...)
	return s.pairs.Apply(&copied)
}
