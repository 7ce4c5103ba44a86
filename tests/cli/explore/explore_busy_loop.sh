#!/bin/sh
# A search of a program whose goroutines never sleep: they poll a lock or a channel, or do work.
# long: it needs Go
# needs: go
[ "$(uname -m)" = x86_64 ] && command -v go >/dev/null || exit 77
. "$(dirname "$0")/../lib.sh"

cat >busy.go <<'END'
package main

import (
	"os"
	"runtime"
	"sync"
	"time"
)

type node struct {
	mu    sync.Mutex
	leads bool
}

//go:noinline
func (n *node) wait() {
	for {
		n.mu.Lock()
		leads := n.leads
		n.mu.Unlock()
		if leads {
			return
		}
	}
}

//go:noinline
func await(c chan int) {
	for {
		select {
		case <-c: // the loop
			return
		default:
		}
	}
}

var garbage []byte

func work() {
	requests := 0
	for start := time.Now(); time.Since(start) < 500*time.Millisecond; requests++ {
		garbage = make([]byte, 1024)
	}
	println(requests)
	os.Exit(0)
}

func main() {
	switch os.Args[1] {
	case "works":
		work()
	case "late":
		time.Sleep(4 * time.Second)
		fallthrough
	case "select":
		go await(make(chan int))
		time.Sleep(time.Second)
		os.Exit(3)
	}
	runtime.GOMAXPROCS(4)
	for i := 0; i < 3; i++ {
		n := &node{}
		if os.Args[1] == "busy" {
			go n.wait()
		}
		go func() {
			for range time.Tick(time.Millisecond) {
				n.mu.Lock()
				n.mu.Unlock()
			}
		}()
	}
	time.Sleep(500 * time.Millisecond)
	os.Exit(3)
}
END
go build -o busy busy.go

search() {
    export DRD_STORE="$scratch/$1.store"
    expect 1 "$drd" explore --runs 1 --jobs 1 -- ./busy "$1"
    find "$DRD_STORE" -name '*.plan' -exec cat {} + >plans
    grep -q '^loops timed' plans || wrong "$1: no plan was saved"
}

search busy
grep -q '^sleep busy.go:1[78] every' plans || wrong "the loop got no sleep: $(cat plans)"
search idle
! grep -q '^sleep' plans || wrong "a program without a busy loop got a sleep"

# Most instructions of this loop are the runtime's.
line=$(grep -n 'the loop$' busy.go | cut -d : -f 1)
for mode in select late; do
    search $mode
    grep -q "^sleep busy.go:$line every" plans || wrong "$mode: the loop got no sleep: $(cat plans)"
done

# A loop that allocates gets less done in the same simulated time: about 40,000 rounds, and 130,000 at a poller's pace.
echo 'loops timed' >plan
expect 0 "$drd" simulate --plan plan -- ./busy works
requests=$(grep -x '[0-9]*' err)
[ "$requests" -lt 80000 ] || wrong "$requests requests"
leave
