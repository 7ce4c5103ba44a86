// Ordinary tests: they inject no faults, and tolerate none.
package ballot

import (
	"net"
	"os"
	"testing"
	"time"
)

func check(t *testing.T, hasSockets bool) {
	peers := map[int]*node{}
	for id := 1; id <= 3; id++ {
		peers[id] = newNode(id, peers)
		if hasSockets {
			peers[id].listener, _ = net.Listen("tcp", "127.0.0.1:0")
		}
	}
	for id := 1; id <= 3; id++ {
		go peers[id].run()
		defer peers[id].stop()
		time.Sleep(time.Millisecond)
	}

	time.Sleep(time.Second)
	peers[1].mu.Lock()
	defer peers[1].mu.Unlock()
	if peers[1].role != leader && os.Getenv("BUG") == "promises" {
		os.Stdout.WriteString("DRD broken office: node 1 does not lead\n")
	}
	if peers[1].role != leader {
		t.Error("the first leader has lost its office")
	}
}

func TestAlone(t *testing.T) {}

func TestCalls(t *testing.T) { check(t, false) }

func TestSockets(t *testing.T) { check(t, true) }
