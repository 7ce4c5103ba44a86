// Three nodes of hashicorp/raft in one process: app BUG. It checks nothing, and prints the index of each command.
// Every run has fields that differ harmlessly. BUG is "none", "clusters", or the mistake to make.
package main

import (
	"bytes"
	"container/list"
	"crypto/rand"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"sync"
	"syscall"
	"time"
	"unsafe"

	"github.com/hashicorp/raft"
)

var bug = os.Args[1]

type account struct {
	Opened   time.Time
	Password string
	Number   int
	Mail     string
	rendered string // a cache inside saved data
}

type bank struct {
	mu       sync.RWMutex
	name     string
	limit    int
	accounts map[string]*account
	notes    sync.Map
	history  list.List
	issued   int
	seen     map[string]time.Time
	recent   []string
	applied  chan uint64
}

type saved struct {
	Accounts map[string]*account
	Notes    map[string]string
	History  []string
	Issued   int
}

func (b *bank) open(name string, at time.Time) {
	a := &account{Opened: at, Number: b.issued} // issued
	b.issued++
	b.accounts[name] = a
	if name != "cy" {
		return
	}
	switch bug {
	case "clock":
		a.Opened = time.Now() // clock
	case "day":
		a.Mail = time.Now().Format("2006-01-02") // day
	case "random":
		secret := make([]byte, 8)
		rand.Read(secret) // random
		a.Password = hex.EncodeToString(secret)
	case "setting":
		if len(b.accounts) > b.limit { // setting
			delete(b.accounts, name)
		}
	case "order":
		shuffled := map[int]bool{}
		for i := 0; i < 1000; i++ {
			shuffled[i] = true
		}
		for i := range shuffled { // order
			a.Number = a.Number*31 + i
		}
	}
}

func (b *bank) Apply(entry *raft.Log) interface{} {
	b.mu.Lock()
	defer b.mu.Unlock()
	name := string(entry.Data)
	b.seen[name] = time.Now()
	b.recent = append(b.recent, name)
	b.open(name, time.Unix(int64(entry.Index), 0))
	b.notes.Store(name, strings.ToUpper(name))
	b.history.PushBack(name)
	if bug == "marks" { // drd.Of(node).Apply(index, term, digest)
		mark := [6]uint64{uint64(b.name[1]-'0')<<8 | 7, entry.Index, entry.Term, uint64(b.limit)}
		syscall.RawSyscall(syscall.SYS_PRCTL, 0x44524401, uintptr(unsafe.Pointer(&mark)), 0)
	}
	b.applied <- entry.Index
	return nil
}

func (b *bank) show(name string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	a := b.accounts[name]
	a.rendered = fmt.Sprint(name, " on ", b.name)
	if bug == "outside" || bug == "stub" {
		a.Mail = os.Getenv("API_TOKEN") // outside
	}
}

type blob []byte

func (s blob) Release() {}
func (s blob) Persist(sink raft.SnapshotSink) error {
	_, err := io.Copy(sink, bytes.NewReader(s))
	sink.Close()
	return err
}

func (b *bank) Snapshot() (raft.FSMSnapshot, error) {
	if bug == "stub" {
		return nil, errors.New("not implemented")
	}
	if bug == "empty" {
		return blob(`{"Accounts": {}}`), nil
	}
	b.mu.RLock()
	defer b.mu.RUnlock()
	fmt.Fprintln(io.Discard, "snapshot of", b.name, len(b.seen))
	s := saved{Accounts: b.accounts, Notes: map[string]string{}}
	if bug != "counter" {
		s.Issued = b.issued
	}
	b.notes.Range(func(key, value interface{}) bool {
		s.Notes[key.(string)] = value.(string)
		return true
	})
	for e := b.history.Front(); e != nil; e = e.Next() {
		s.History = append(s.History, e.Value.(string))
	}
	data, err := json.Marshal(s)
	return blob(data), err
}

func (b *bank) Restore(from io.ReadCloser) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	var s saved
	err := json.NewDecoder(from).Decode(&s)
	b.accounts, b.issued = s.Accounts, s.Issued
	b.notes.Range(func(key, _ interface{}) bool {
		b.notes.Delete(key)
		return true
	})
	for key, value := range s.Notes {
		if (bug != "restore" && bug != "unrestarted") || key != "bob" {
			b.notes.Store(key, value)
		}
	}
	b.history.Init()
	for _, name := range s.History {
		b.history.PushBack(name)
	}
	return err
}

type node struct {
	*bank
	raft      *raft.Raft
	transport *raft.InmemTransport
	log       *raft.InmemStore
	snapshots *raft.InmemSnapshotStore
}

type cluster [3]node

func must(err error) {
	if err != nil {
		panic(err)
	}
}

func (c *cluster) start(i int) {
	n, name := &c[i], fmt.Sprint("n", i+1)
	config := raft.DefaultConfig()
	config.LocalID, config.LogOutput = raft.ServerID(name), io.Discard
	if bug == "raised" {
		config.TrailingLogs++
	} else if bug == "idle" {
		config.SnapshotThreshold, config.TrailingLogs = 100, 1
	}
	if i > 0 { // n1 leads.
		config.HeartbeatTimeout, config.ElectionTimeout = time.Hour, time.Hour
	}
	_, n.transport = raft.NewInmemTransport(raft.ServerAddress(name))
	var transport raft.Transport = n.transport
	var members raft.Configuration
	var err error
	if bug == "marks" {
		transport, err = raft.NewTCPTransport(fmt.Sprint("127.0.0.1:", 7001+i), nil, 2, time.Second, io.Discard)
		must(err)
	}
	for k := range c {
		other := fmt.Sprint("n", k+1)
		members.Servers = append(members.Servers, raft.Server{ID: raft.ServerID(other), Address: raft.ServerAddress(other)})
		if bug == "marks" {
			members.Servers[k].Address = raft.ServerAddress(fmt.Sprint("127.0.0.1:", 7001+k))
		}
		if c[k].transport != nil {
			c[k].transport.Connect(raft.ServerAddress(name), n.transport)
			n.transport.Connect(raft.ServerAddress(other), c[k].transport)
		}
	}
	if n.log == nil {
		n.log, n.snapshots = raft.NewInmemStore(), raft.NewInmemSnapshotStore()
		must(raft.BootstrapCluster(config, n.log, n.log, n.snapshots, transport, members))
	}
	n.bank = &bank{name: name, limit: 10 - i%2*8, accounts: map[string]*account{}, seen: map[string]time.Time{},
		applied: make(chan uint64, 100)}
	n.raft, err = raft.NewRaft(config, n.bank, n.log, n.log, n.snapshots, transport)
	must(err)
}

func (c *cluster) apply(name string) {
	future := c[0].raft.Apply([]byte(name), time.Minute)
	must(future.Error())
	for _, n := range c {
		for <-n.applied < future.Index() {
		}
	}
	fmt.Println(future.Index(), name)
}

func newCluster() *cluster {
	c := &cluster{}
	for i := range c {
		c.start(i)
	}
	<-c[0].raft.LeaderCh()
	return c
}

func main() {
	c := newCluster()
	c.apply("ann")
	c.apply("bob")
	if bug == "idle" || bug == "raised" {
		time.Sleep(3 * time.Second)
		fmt.Println("snapshot at", c[2].raft.Stats()["last_snapshot_index"])
		os.Exit(1)
	}
	if bug != "stub" && bug != "unrestarted" && bug != "marks" {
		must(c[0].raft.Barrier(time.Minute).Error()) // The snapshot's index is then no command.
		time.Sleep(time.Second)
		must(c[2].raft.Snapshot().Error())
		must(c[2].raft.Shutdown().Error())
		c.start(2)
	}
	c[1].show("ann")
	c.apply("cy")
	c.apply("di")
	if bug != "clusters" {
		return
	}

	// A second cluster has the same ids and commands, and then restores the first one's snapshot.
	other := newCluster()
	other.apply("ann")
	other.apply("eve")
	future := c[0].raft.Snapshot()
	must(future.Error())
	meta, from, err := future.Open()
	must(err)
	must(other[0].raft.Restore(meta, from, time.Minute))
	other.apply("flo")
}
