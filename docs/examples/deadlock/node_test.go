// A node with one bug: apply and snapshot take two locks in opposite orders.
package deadlock

import (
	"sync"
	"testing"
	"time"
)

type node struct {
	logLock, stateLock sync.Mutex
	log, state         []string
}

func (n *node) apply(command string) {
	n.logLock.Lock()
	defer n.logLock.Unlock()
	n.log = append(n.log, command)
	syncDisk()

	n.stateLock.Lock()
	defer n.stateLock.Unlock()
	n.state = append(n.state, command)
}

func (n *node) snapshot() {
	n.stateLock.Lock()
	defer n.stateLock.Unlock()
	syncDisk()

	n.logLock.Lock()
	defer n.logLock.Unlock()
	n.log = nil
}

func syncDisk() { time.Sleep(100 * time.Millisecond) }

func TestSnapshot(t *testing.T) {
	n := &node{}
	go n.snapshot()
	for _, command := range []string{"a", "b", "c"} {
		n.apply(command)
	}
}
