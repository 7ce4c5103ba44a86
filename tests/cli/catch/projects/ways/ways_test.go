package ways

import (
	"bytes"
	"crypto/rand"
	"net"
	"os"
	"sync/atomic"
	"testing"
	"time"
)

// The simulator's clock is in the past.
func isSimulated() bool {
	return time.Now().Year() < 2025
}

// DRD sets this variable for the copies that share one processor.
func isOverloaded() bool {
	return os.Getenv("GOMAXPROCS") != ""
}

func coin() bool {
	var random [1]byte
	if _, err := rand.Read(random[:]); err != nil {
		panic(err)
	}
	return random[0]%2 == 0
}

// Every real run fails, and a simulated run fails only after a pause.
func TestFrequent(t *testing.T) {
	var applied atomic.Bool
	go applied.Store(isSimulated())
	time.Sleep(time.Millisecond)
	if !applied.Load() {
		t.Fatal("the entry was not applied")
	}
}

func TestRealOnly(t *testing.T) {
	if !isSimulated() {
		t.Fatal("the lease has expired")
	}
}

func TestRealCrash(t *testing.T) {
	if !isSimulated() {
		applyNext([]int{1})
	}
}

// Native runs get more time, so that a busy machine cannot fail them.
func nap() {
	if isSimulated() {
		time.Sleep(time.Millisecond)
	} else {
		time.Sleep(300 * time.Millisecond)
	}
}

// Only the first native run fails, and a simulated run fails only after a pause.
func TestRare(t *testing.T) {
	counts := !isSimulated() && !isRecorded() && !testing.Verbose() // DRD uses -v only to see skips.
	isFirst := counts && os.Mkdir(os.Getenv("TMPDIR")+"/rare", 0o700) == nil
	var applied atomic.Bool
	go applied.Store(!isFirst)
	nap()
	if !applied.Load() {
		t.Fatal("the entry was not applied")
	}
}

// Only the very first run without DRD fails, as with a cold cache.
func TestCold(t *testing.T) {
	if !isSimulated() && !isRecorded() && os.Mkdir(os.Getenv("TMPDIR")+"/warm", 0o700) == nil {
		t.Fatal("the cache was cold")
	}
}

func TestTwoChecks(t *testing.T) {
	var votes atomic.Int32
	go votes.Add(1)
	nap()
	if votes.Load() != 1 {
		t.Fatal("the first vote is missing")
	}
	go votes.Add(1)
	nap()
	if votes.Load() != 2 {
		t.Fatal("the second vote is missing")
	}
}

// Copies would share the port. Recorded copies would also share the folder, and would leave it behind.
func TestOverload(t *testing.T) {
	if !isOverloaded() || isSimulated() {
		return
	}
	listener, err := net.Listen("tcp", "127.0.0.1:29518")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	if isRecorded() {
		if err := os.Mkdir("data", 0o700); err != nil {
			t.Fatal(err)
		}
	}
	if coin() {
		t.Fatal("no leader within the deadline") // the deadline
	}
}

func isRecorded() bool {
	maps, _ := os.ReadFile("/proc/self/maps")
	return bytes.Contains(maps, []byte("drd_loader"))
}
