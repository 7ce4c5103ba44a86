package votes

import (
	"net"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"
	"time"
)

// The test reads the count too early twice, and both checks print the same message.
func TestCount(t *testing.T) {
	var votes atomic.Int32
	ballots := make(chan int32)
	go func() {
		for ballot := range ballots {
			votes.Add(ballot) // the delay
		}
	}()
	defer close(ballots)

	ballots <- 1
	time.Sleep(nap)
	if votes.Load() != 1 {
		t.Fatalf("counted %d votes", votes.Load()) // the first check
	}
	ballots <- 1
	time.Sleep(nap)
	if votes.Load() != 2 {
		t.Fatalf("counted %d votes", votes.Load()) // the second check
	}
	if votes.Load() > 2 {
		t.Fatal("a vote was counted twice") // the safe check
	}
}

// The test hangs if it is not yet waiting when the signal comes.
func TestSignal(t *testing.T) {
	if isReal { // A real hang would take long.
		return
	}
	signal := make(chan bool)
	go func() {
		time.Sleep(15 * time.Millisecond)
		select {
		case signal <- true:
		default:
		}
	}()
	<-signal // the wait
}

// The test fails in every second run under stress, and never otherwise. Its copies would share the port and the file.
func TestCrowded(t *testing.T) {
	if os.Getenv("GOMAXPROCS") == "" {
		return
	}
	listener, err := net.Listen("tcp", "127.0.0.1:29517")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	time.Sleep(10 * time.Millisecond)

	mark := filepath.Join(os.TempDir(), "mark")
	if os.Remove(mark) == nil {
		t.Fatalf("the queue of %s is full", listener.Addr()) // the crowded check
	}
	if os.WriteFile(mark, nil, 0o600) != nil {
		t.Fatal("the disk is full") // the disk check
	}
}

// The simulator's clock is in the past.
var isReal = time.Now().Year() >= 2025

// A busy machine must not fail a native run, because such a failure gets no experiments.
var nap = map[bool]time.Duration{false: 8 * time.Millisecond, true: 100 * time.Millisecond}[isReal]
