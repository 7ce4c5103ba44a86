// Changes of members in hashicorp/raft. Each test is correct Raft, and TestStopped fails because it has no majority.
package scene

import (
	"io"
	"testing"
	"time"

	"github.com/hashicorp/raft"
)

type member struct {
	*raft.Raft
	store     *raft.InmemStore
	transport *raft.InmemTransport
}

type cluster map[raft.ServerID]*member

func must(err error) {
	if err != nil {
		panic(err)
	}
}

func (c cluster) start(id raft.ServerID, store *raft.InmemStore) raft.ServerAddress {
	config := raft.DefaultConfig()
	config.LocalID = id
	config.LogOutput = io.Discard
	address, transport := raft.NewInmemTransport("")
	for _, other := range c {
		transport.Connect(other.transport.LocalAddr(), other.transport)
		other.transport.Connect(address, transport)
	}
	r, err := raft.NewRaft(config, &raft.MockFSM{}, store, store, raft.NewInmemSnapshotStore(), transport)
	must(err)
	c[id] = &member{r, store, transport}
	return address
}

func (c cluster) stop(id raft.ServerID) {
	must(c[id].Shutdown().Error())
	for _, other := range c {
		other.transport.Disconnect(c[id].transport.LocalAddr())
	}
}

func (c cluster) join(id raft.ServerID, store *raft.InmemStore) {
	must(c["east"].AddVoter(id, c.start(id, store), 0, 0).Error())
	c.write()
}

// write returns when all running members have applied a new entry.
func (c cluster) write() {
	entry := c["east"].Apply([]byte("x"), 0)
	must(entry.Error())
	for _, m := range c {
		for m.State() != raft.Shutdown && m.AppliedIndex() < entry.Index() {
			time.Sleep(10 * time.Millisecond)
		}
	}
}

func newCluster() cluster {
	c := cluster{}
	first := raft.Server{ID: "east", Address: c.start("east", raft.NewInmemStore())}
	must(c["east"].BootstrapCluster(raft.Configuration{Servers: []raft.Server{first}}).Error())
	<-c["east"].LeaderCh()
	c.join("north", raft.NewInmemStore())
	c.join("west", raft.NewInmemStore())
	return c
}

func TestMoved(*testing.T) {
	c := newCluster()
	c.stop("west")
	c.join("west", c["west"].store)
	c.stop("north")
	c.write()
}

func TestReplaced(*testing.T) {
	c := newCluster()
	c.stop("west")
	must(c["east"].RemoveServer("west", 0, 0).Error())
	c.join("west", raft.NewInmemStore())
	c.stop("north")
	c.write()
}

func TestPromoted(*testing.T) {
	c := newCluster()
	address := c.start("south", raft.NewInmemStore())
	must(c["east"].AddNonvoter("south", address, 0, 0).Error())
	c.write()
	must(c["east"].AddVoter("south", address, 0, 0).Error())
	c.write()
}

func TestStopped(t *testing.T) {
	c := newCluster()
	c.stop("north")
	c.stop("west")
	time.Sleep(30 * time.Second)
	t.Fatal(c["east"].Apply([]byte("x"), 0).Error())
}
