package main

// #include <drd/drd.h>
// #include <stdlib.h>
import "C"

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"sort"
	"strconv"
	"strings"
	"sync"
	"time"
	"unsafe"

	"github.com/hashicorp/raft"
)

// pairs is the replicated state. An entry is the line that a client sent.
type pairs struct {
	sync.Mutex
	value map[string]string
	index uint64 // of the last entry that is in it
	term  uint64
	marks bool
}

func newPairs(marks bool) *pairs {
	return &pairs{value: map[string]string{}, marks: marks}
}

func (p *pairs) Apply(entry *raft.Log) interface{} {
	p.Lock()
	defer p.Unlock()
	p.change(strings.SplitN(string(entry.Data), " ", 3))
	p.index, p.term = entry.Index, entry.Term
	if p.marks {
		C.drd_apply(C.uint64_t(entry.Index), C.uint64_t(entry.Term), digest(p.text()))
	}
	return nil
}

func (p *pairs) change(word []string) {
	if len(word) != 3 {
		return
	}
	if word[0] == "add" {
		had, _ := strconv.Atoi(p.value[word[1]])
		more, _ := strconv.Atoi(word[2])
		word[2] = strconv.Itoa(had + more)
	}
	p.value[word[1]] = word[2]
}

// text is the same for equal states.
func (p *pairs) text() string {
	var keys []string
	for key := range p.value {
		keys = append(keys, key)
	}
	sort.Strings(keys)
	var out strings.Builder
	for _, key := range keys {
		fmt.Fprintf(&out, "%s=%s ", key, p.value[key])
	}
	return out.String()
}

func digest(text string) C.uint64_t {
	bytes := C.CString(text)
	defer C.free(unsafe.Pointer(bytes))
	return C.drd_digest(unsafe.Pointer(bytes), C.size_t(len(text)))
}

// image is a snapshot: a copy, as Persist runs beside Apply.
type image struct {
	Index, Term uint64
	Pairs       map[string]string
}

func (p *pairs) Snapshot() (raft.FSMSnapshot, error) {
	p.Lock()
	defer p.Unlock()
	copied := map[string]string{}
	for key, value := range p.value {
		copied[key] = value
	}
	return image{p.index, p.term, copied}, nil
}

func (i image) Persist(sink raft.SnapshotSink) error {
	if err := json.NewEncoder(sink).Encode(i); err != nil {
		sink.Cancel()
		return err
	}
	return sink.Close()
}

func (i image) Release() {}

func (p *pairs) Restore(from io.ReadCloser) error { return p.restore(from, true) }

func (p *pairs) restore(from io.ReadCloser, takeOver bool) error {
	defer from.Close()
	var i image
	if err := json.NewDecoder(from).Decode(&i); err != nil {
		return err
	}
	p.Lock()
	defer p.Unlock()
	if takeOver {
		p.value = i.Pairs
	}
	p.index, p.term = i.Index, i.Term
	if p.marks {
		C.drd_snapshot(C.uint64_t(i.Index), C.uint64_t(i.Term), digest(p.text()))
	}
	return nil
}

// server is what a client's connection sees of a node.
type server struct {
	node  *raft.Raft
	state *pairs
	marks bool
}

func answer(s *server, conn net.Conn) {
	defer conn.Close()
	lines := bufio.NewScanner(conn)
	for lines.Scan() {
		text, err := s.do(lines.Text())
		if err != nil {
			text = "error: " + err.Error()
		}
		fmt.Fprintln(conn, text)
	}
}

func (s *server) do(line string) (string, error) {
	word := strings.SplitN(line, " ", 3)
	switch word[0] {
	case "put", "add":
		return "ok", s.node.Apply([]byte(line), 2*time.Second).Error()
	case "get":
		return s.get(word[1])
	case "dump":
		s.state.Lock()
		defer s.state.Unlock()
		return s.state.text(), nil
	case "role":
		return s.node.State().String(), nil
	case "snapshot":
		return "ok", s.node.Snapshot().Error()
	case "demote":
		return "ok", s.node.DemoteVoter(raft.ServerID(word[1]), 0, 2*time.Second).Error()
	case "transfer":
		return "ok", s.node.LeadershipTransfer().Error()
	}
	return "", fmt.Errorf("no such command: %s", word[0])
}

var requests struct {
	sync.Mutex
	count uint64
}

// get answers with a value that no acknowledged put is missing in: all that was committed is applied, and nobody else leads.
func (s *server) get(key string) (string, error) {
	requests.Lock()
	requests.count++
	number := C.uint64_t(requests.count)
	requests.Unlock()
	if s.marks {
		name := C.CString(key)
		C.drd_read(number, name)
		C.free(unsafe.Pointer(name))
	}
	if s.node.State() != raft.Leader {
		return "", raft.ErrNotLeader
	}
	if err := s.node.Barrier(2 * time.Second).Error(); err != nil {
		return "", err
	}
	s.state.Lock()
	value, index := s.state.value[key], s.state.index
	s.state.Unlock()
	if err := s.node.VerifyLeader().Error(); err != nil {
		return "", err
	}
	if s.marks {
		C.drd_result(number, C.uint64_t(index), digest(value))
	}
	return "value " + value, nil
}
