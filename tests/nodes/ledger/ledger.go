// Package ledger is a key-value store that gives one wrong answer when it is told to. A comment names the line from
// which each kind of answer comes.
package ledger

import (
	"bytes"
	"encoding/gob"
	"sync"
	"time"
)

// Request is a read if it has no Text.
type Request struct {
	Key, Text string
	Appends   bool
	Fault     string
}

// Reply has the key's value and the number of its writes.
type Reply struct {
	Text   string
	Writes int
}

type entry struct {
	text, previous, doubled, gapped string
	writes                          int
}

// Ledger is the store.
type Ledger struct {
	mu      sync.Mutex
	entries map[string]*entry
	empty   map[string]string
	encodes bool
}

// New returns an empty store. With encodes, replies pass through gob and a channel, as those of an RPC do.
func New(encodes bool) *Ledger {
	return &Ledger{entries: map[string]*entry{}, empty: map[string]string{"other": "key"}, encodes: encodes}
}

func (e *entry) write(r Request) {
	e.gapped, e.previous = e.previous+r.Text, e.text
	if !r.Appends {
		e.text = ""
	}
	e.text += r.Text
	e.doubled = e.text + r.Text
	e.writes++
}

//go:noinline
func (l *Ledger) serve(r Request, reply *Reply) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.entries[r.Key] == nil {
		l.entries[r.Key] = &entry{}
	}
	e := l.entries[r.Key]
	if r.Text != "" {
		e.write(r)
		return
	}
	reply.Writes = e.writes
	switch r.Fault {
	case "stale":
		reply.Text = e.previous // stale
	case "lost":
		reply.Text = l.empty[r.Key] // lost
	case "twice":
		reply.Text = e.doubled // twice
	case "gap":
		reply.Text = e.gapped // gap
	default:
		reply.Text = e.text
	}
}

// Do sends one request.
func (l *Ledger) Do(r Request) Reply {
	var reply Reply
	time.Sleep(time.Millisecond)
	if !l.encodes {
		l.serve(r, &reply)
		return reply
	}

	wire := make(chan []byte)
	go func() {
		var served Reply
		var buffer bytes.Buffer
		l.serve(r, &served)
		if err := gob.NewEncoder(&buffer).Encode(&served); err != nil {
			panic(err)
		}
		wire <- buffer.Bytes()
	}()
	if err := gob.NewDecoder(bytes.NewReader(<-wire)).Decode(&reply); err != nil {
		panic(err)
	}
	return reply
}
