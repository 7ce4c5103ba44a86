// A workload for the store: clients, an operator, and the promise that a read sees every acknowledged write.
// It prints its lines with fmt, because t.Log buffers and indents them.
package kv

import (
	"errors"
	"fmt"
	"math/rand"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/raft"
)

type server struct {
	*raft.Raft
	name  raft.ServerAddress
	state *store
}

// A fault may keep a future from ever completing.
func wait(future raft.Future) error {
	done := make(chan error, 1)
	go func() { done <- future.Error() }()
	select {
	case err := <-done:
		return err
	case <-time.After(2 * time.Second):
		return errors.New("no answer")
	}
}

func (s *server) put(key string) bool {
	return wait(s.Apply([]byte(key+"=set"), time.Second)) == nil
}

// check reads the first `count` keys, which were acknowledged before the call. False: the server did not answer.
func (s *server) check(t *testing.T, count int64) bool {
	mayRead := s.State() == raft.Leader
	mayRead = mayRead && wait(s.Barrier(time.Second)) == nil
	if !mayRead {
		return false
	}

	s.state.mu.Lock()
	defer s.state.mu.Unlock()
	for i := int64(0); i < count; i++ {
		if _, found := s.state.values[fmt.Sprint(i)]; !found {
			fmt.Printf("DRD broken missed-write: a read from %s missed the acknowledged key %d\n", s.name, i)
			t.Fail()
			break
		}
	}
	return true
}

func act(name string, action func() error) {
	fmt.Println("DRD action", name)
	if err := action(); err != nil {
		fmt.Printf("DRD failed %s: %v\n", name, err)
	} else {
		fmt.Println("DRD done", name)
	}
}

func TestPromises(t *testing.T) {
	all := machines(t)
	servers := make([]atomic.Pointer[server], len(all))
	boot := func(i int) {
		node, state := all[i].boot(t, all)
		servers[i].Store(&server{node, all[i].transport.LocalAddr(), state})
	}
	for i := range all {
		boot(i)
	}

	// A request that fails proves nothing under faults, so the clients try another server.
	var acknowledged atomic.Int64
	write := func() bool {
		isDone := servers[rand.Intn(len(all))].Load().put(fmt.Sprint(acknowledged.Load()))
		if isDone {
			acknowledged.Add(1)
		}
		return isDone
	}
	read := func() bool { return servers[rand.Intn(len(all))].Load().check(t, acknowledged.Load()) }

	if !eventually(write) {
		fmt.Println("DRD unchecked: the cluster accepted no write")
		t.FailNow()
	}
	fmt.Println("DRD ready")

	var clients sync.WaitGroup
	end := time.Now().Add(15 * time.Second)
	for _, request := range []func() bool{write, read} {
		clients.Add(1)
		go func(request func() bool) {
			defer clients.Done()
			for ; time.Now().Before(end); time.Sleep(50 * time.Millisecond) {
				request()
			}
		}(request)
	}

	for ; time.Now().Before(end); time.Sleep(time.Second) {
		i := rand.Intn(len(all))
		switch s := servers[i].Load(); {
		case rand.Intn(3) == 0:
			act("restart", func() error {
				err := s.Shutdown().Error()
				boot(i)
				return err
			})
		case s.State() == raft.Leader:
			act("transfer", func() error { return wait(s.LeadershipTransfer()) })
		default:
			act("snapshot", func() error { return wait(s.Snapshot()) })
		}
	}

	clients.Wait()
	if !eventually(read) {
		fmt.Println("DRD unchecked: no server answered the last read")
		t.Fail()
	}
}

func eventually(request func() bool) bool {
	for end := time.Now().Add(time.Minute); time.Now().Before(end); time.Sleep(50 * time.Millisecond) {
		if request() {
			return true
		}
	}
	return false
}
