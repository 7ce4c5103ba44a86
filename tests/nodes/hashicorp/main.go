// A key-value server on hashicorp/raft, for tests that record it, and its client.
//
//	hashicorp_kv serve NAME DIRECTORY MEMBERS [OPTION...]   MEMBERS: n1=PORT,n2=PORT,...
//	hashicorp_kv ask PORTS COMMAND [WORD...]                PORTS: PORT,PORT,...; clients are answered 8 above a node's port
//
// Commands: "put KEY VALUE", "add KEY NUMBER" and "get KEY" are for the leader, whom the client looks for; "dump", "role", "stand",
// "snapshot", "demote NAME" and "transfer" for the first of PORTS. Options: see options().
package main

import (
	"bufio"
	"flag"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb"
)

const clientsAbove = 8

type settings struct {
	name, directory string
	members         []raft.Server
	mistake         string
	greeting        string
	marks           bool
	inMemory        bool
	snapshotAfter   uint64
	kept            uint64
	election        time.Duration
}

func options(words []string) (*settings, error) {
	s := &settings{name: words[0], directory: words[1]}
	set := flag.NewFlagSet("serve", flag.ContinueOnError)
	set.StringVar(&s.mistake, "mistake", "", "one of mistakes.go, made by this node")
	set.StringVar(&s.greeting, "greeting", "", "what stands before Raft on each connection")
	set.BoolVar(&s.marks, "marks", false, "state what is applied (drd.h)")
	set.BoolVar(&s.inMemory, "in-memory", false, "keep the log, the term and the vote in no file")
	set.Uint64Var(&s.snapshotAfter, "snapshot", 8192, "entries after which a snapshot is taken")
	set.Uint64Var(&s.kept, "kept", 128, "entries that stay behind a snapshot")
	set.DurationVar(&s.election, "election", 300*time.Millisecond, "shortest time without a leader before an election")
	for _, member := range strings.Split(words[2], ",") {
		part := strings.Split(member, "=")
		if len(part) != 2 {
			return nil, fmt.Errorf("%s is not NAME=PORT", member)
		}
		s.members = append(s.members, raft.Server{ID: raft.ServerID(part[0]), Address: raft.ServerAddress("127.0.0.1:" + part[1])})
	}
	return s, set.Parse(words[3:])
}

func (s *settings) address() string {
	for _, member := range s.members {
		if string(member.ID) == s.name {
			return string(member.Address)
		}
	}
	return ""
}

func (s *settings) config() *raft.Config {
	c := raft.DefaultConfig()
	c.LocalID = raft.ServerID(s.name)
	c.HeartbeatTimeout, c.ElectionTimeout, c.LeaderLeaseTimeout = s.election, s.election, s.election/2
	c.SnapshotThreshold, c.TrailingLogs, c.SnapshotInterval = s.snapshotAfter, s.kept, 200*time.Millisecond
	return c
}

// What the library is given; a mistake takes the place of one of them.
type parts struct {
	logs      raft.LogStore
	stable    raft.StableStore
	snapshots raft.SnapshotStore
	transport raft.Transport
	machine   raft.FSM
}

func open(s *settings, state *pairs) (*parts, error) {
	if err := os.MkdirAll(s.directory, 0o755); err != nil {
		return nil, err
	}
	snapshots, err := raft.NewFileSnapshotStore(s.directory, 2, os.Stderr)
	if err != nil {
		return nil, err
	}
	transport, err := transportOf(s, os.Stderr)
	if err != nil {
		return nil, err
	}
	if s.inMemory {
		store := raft.NewInmemStore()
		return &parts{store, store, snapshots, transport, state}, nil
	}
	store, err := raftboltdb.NewBoltStore(filepath.Join(s.directory, "raft.db"))
	return &parts{store, store, snapshots, transport, state}, err
}

func serve(s *settings) error {
	state := newPairs(s.marks)
	p, err := open(s, state)
	if err != nil {
		return err
	}
	// Who has no log yet begins with the configuration, as all others do.
	old, err := raft.HasExistingState(p.logs, p.stable, p.snapshots)
	if err == nil && !old {
		err = raft.BootstrapCluster(s.config(), p.logs, p.stable, p.snapshots, p.transport, raft.Configuration{Servers: s.members})
	}
	if err != nil {
		return err
	}
	if s.mistake != "" {
		plant := mistakes[s.mistake]
		if plant == nil {
			return fmt.Errorf("no such mistake: %s", s.mistake)
		}
		plant(p, state)
	}
	node, err := raft.NewRaft(s.config(), p.machine, p.logs, p.stable, p.snapshots, p.transport)
	if err != nil {
		return err
	}
	listener, err := net.Listen("tcp", above(s.address()))
	for err == nil {
		var conn net.Conn
		if conn, err = listener.Accept(); err == nil {
			go answer(&server{node, state, s.marks}, conn)
		}
	}
	return err
}

// The address at which clients of the node at this one are answered.
func above(address string) string {
	colon := strings.LastIndexByte(address, ':')
	port, _ := strconv.Atoi(address[colon+1:])
	return address[:colon+1] + strconv.Itoa(port+clientsAbove)
}

// ask tries one node after the other; what has to be done by a leader is refused by the others.
func ask(ports []string, words []string) error {
	leaders := strings.Contains(" put add get ", " "+words[0]+" ")
	deadline := time.Now().Add(20 * time.Second)
	for i := 0; ; i++ {
		text, err := once(above("127.0.0.1:"+ports[i%len(ports)]), strings.Join(words, " "))
		if err == nil && !strings.HasPrefix(text, "error: ") {
			fmt.Println(text)
			return nil
		}
		if time.Now().After(deadline) || !leaders {
			return fmt.Errorf("%s%v", text, err)
		}
		time.Sleep(20 * time.Millisecond)
	}
}

func once(address, line string) (string, error) {
	conn, err := net.DialTimeout("tcp", address, time.Second)
	if err != nil {
		return "", err
	}
	defer conn.Close()
	conn.SetDeadline(time.Now().Add(5 * time.Second))
	fmt.Fprintln(conn, line)
	text, err := bufio.NewReader(conn).ReadString('\n')
	return strings.TrimSuffix(text, "\n"), err
}

func main() {
	err := fmt.Errorf("usage: hashicorp_kv serve NAME DIRECTORY MEMBERS [OPTION...] | ask PORTS COMMAND [WORD...]")
	words := os.Args[1:]
	switch {
	case len(words) >= 4 && words[0] == "serve":
		var s *settings
		if s, err = options(words[1:]); err == nil {
			err = serve(s)
		}
	case len(words) >= 3 && words[0] == "ask":
		err = ask(strings.Split(words[1], ","), words[2:])
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "hashicorp_kv:", err)
		os.Exit(1)
	}
}
