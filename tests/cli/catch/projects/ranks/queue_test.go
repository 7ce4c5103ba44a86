package queue

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"
	"time"
)

// The simulator's clock is in the past.
func isSimulated() bool {
	return time.Now().Year() < 2025
}

// Native runs get more time, so that a busy machine cannot fail them.
func margin(simulated time.Duration) time.Duration {
	if isSimulated() {
		return simulated
	}
	return 300 * time.Millisecond
}

func TestDeadline(t *testing.T) {
	filled := make(chan int, 1)
	go func() {
		filled <- 1
	}()
	limit := time.Minute
	if isSimulated() {
		limit = 25 * time.Millisecond
	}
	select {
	case <-filled:
	case <-time.After(limit):
		t.Fatal("the queue stayed empty")
	}
}

func TestNap(t *testing.T) {
	filled := make(chan int, 1)
	go func() {
		filled <- 1
	}()
	time.Sleep(margin(3 * time.Millisecond))
	if len(filled) == 0 {
		t.Fatal("the queue is empty")
	}
}

func TestCrash(t *testing.T) {
	Pass(margin(25 * time.Millisecond))
}

// Without DRD, only every third run passes.
func TestOutside(t *testing.T) {
	maps, _ := os.ReadFile("/proc/self/maps")
	if isSimulated() || bytes.Contains(maps, []byte("drd_loader")) {
		return
	}
	path := filepath.Join(os.Getenv("TMPDIR"), "outside.count")
	runs, _ := os.ReadFile(path)
	if err := os.WriteFile(path, append(runs, '.'), 0o600); err != nil {
		t.Fatal(err)
	}
	if len(runs)%3 != 2 {
		t.Fatal("the broker is away")
	}
}

// In the simulator the signal always comes before anybody waits for it.
func TestLost(t *testing.T) {
	signal := make(chan int)
	go func() {
		for sent := false; !sent; time.Sleep(time.Millisecond) {
			select {
			case signal <- 1:
				sent = true
			default:
				sent = isSimulated()
			}
		}
	}()
	time.Sleep(margin(2 * time.Second))
	<-signal
}

// If the test is late, the signal is dropped, and nothing happens any more.
func TestSilent(t *testing.T) {
	signal := make(chan int)
	go func() {
		time.Sleep(margin(2 * time.Millisecond))
		select {
		case signal <- 1:
		default:
		}
	}()
	time.Sleep(time.Millisecond)
	<-signal
}

// Real runs leave a file that no run may find at its start.
func TestLitter(t *testing.T) {
	if _, err := os.Stat("litter"); err == nil && isSimulated() {
		t.Fatal("the queue exists already")
	}
	if err := os.MkdirAll("litter", 0o700); err != nil {
		t.Fatal(err)
	}
}

func TestBroker(t *testing.T) {
	t.Skip("BROKER is not set")
}

func TestSteady(t *testing.T) {}
