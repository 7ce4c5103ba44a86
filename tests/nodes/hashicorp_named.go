// Server N of three on hashicorp/raft, whose configuration need not have the addresses at which they listen.
//
//	hashicorp_named N LISTENS MEMBER HOW
//
// LISTENS and MEMBER are formats of an address, with %d for N. HOW has some of these words:
//
//	grows  server 1 starts alone and adds the others
//	alone  with grows: each server first bootstraps a cluster of itself, at the address at which it listens
//	bolt   the log is in a file
//	proxy  this process is no server, and forwards from MEMBER to LISTENS
package main

import (
	"errors"
	"fmt"
	"io"
	"log"
	"net"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb"
)

type stateless struct{}

func (stateless) Apply(*raft.Log) interface{}         { return nil }
func (stateless) Snapshot() (raft.FSMSnapshot, error) { return nil, errors.New("no snapshots") }
func (stateless) Restore(io.ReadCloser) error         { return errors.New("no snapshots") }

type layer struct{ net.Listener }

func (layer) Dial(address raft.ServerAddress, timeout time.Duration) (net.Conn, error) {
	return net.DialTimeout("tcp", string(address), timeout)
}

type store interface {
	raft.LogStore
	raft.StableStore
}

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func forward(from net.Listener, to string) {
	for {
		client := must(from.Accept())
		server := must(net.Dial("tcp", to))
		go io.Copy(struct{ io.Writer }{server}, struct{ io.Reader }{client})
		go io.Copy(struct{ io.Writer }{client}, struct{ io.Reader }{server})
	}
}

func main() {
	n, how := must(strconv.Atoi(os.Args[1])), os.Args[4]
	listens := fmt.Sprintf(os.Args[2], n)
	var members []raft.Server
	for i := 1; i <= 3; i++ {
		address := raft.ServerAddress(fmt.Sprintf(os.Args[3], i))
		members = append(members, raft.Server{ID: raft.ServerID(fmt.Sprint("server", i)), Address: address})
	}
	if how == "proxy" {
		forward(must(net.Listen("tcp", string(members[n-1].Address))), listens)
	}

	var entries store = raft.NewInmemStore()
	if strings.Contains(how, "bolt") {
		os.Mkdir(os.Args[1], 0700)
		entries = must(raftboltdb.NewBoltStore(os.Args[1] + "/raft.db"))
	}
	config := raft.DefaultConfig()
	config.LocalID, config.LogOutput, config.CommitTimeout = members[n-1].ID, io.Discard, 300*time.Millisecond
	if n > 1 && strings.Contains(how, "alone") { // It must not elect itself before it is added.
		config.HeartbeatTimeout, config.ElectionTimeout = time.Minute, time.Minute
	}
	transport := raft.NewNetworkTransport(layer{must(net.Listen("tcp", listens))}, 2, time.Second, io.Discard)
	node := must(raft.NewRaft(config, stateless{}, entries, entries, raft.NewInmemSnapshotStore(), transport))

	founders := len(members)
	if strings.Contains(how, "grows") {
		founders = 1
	}
	if n > founders && strings.Contains(how, "alone") {
		self := raft.Server{ID: members[n-1].ID, Address: transport.LocalAddr()}
		node.BootstrapCluster(raft.Configuration{Servers: []raft.Server{self}}).Error()
	} else if n <= founders {
		node.BootstrapCluster(raft.Configuration{Servers: members[:founders]}).Error()
	}
	for range node.LeaderCh() {
		for _, member := range members[founders:] {
			node.AddVoter(member.ID, member.Address, 0, 0).Error()
		}
		for i := 0; i < 4; i++ {
			node.Apply([]byte{byte(i)}, 0).Error()
		}
	}
}
