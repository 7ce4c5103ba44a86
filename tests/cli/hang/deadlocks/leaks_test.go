// Tests that pass and leave goroutines behind, and a data race. A comment names each line that drd explain must show.
package leaks

import (
	"fmt"
	"os"
	"runtime"
	"strings"
	"sync"
	"testing"
	"time"
)

func pause() { time.Sleep(20 * time.Millisecond) }

func TestLateAnswer(t *testing.T) {
	answer := make(chan int)
	go func() { // LateAnswer:shown
		pause()
		answer <- 1 // LateAnswer:shown
	}()
	select { // LateAnswer:waker
	case <-answer:
	case <-time.After(time.Millisecond):
	}
}

func TestEarlySignal(t *testing.T) {
	ready := sync.NewCond(new(sync.Mutex))
	ready.Signal() // EarlySignal:waker
	go func() {
		ready.L.Lock()
		ready.Wait() // EarlySignal:shown
	}()
}

func TestDroppedNotice(t *testing.T) {
	notice := make(chan bool)
	select {
	case notice <- true: // DroppedNotice:waker
	default:
	}
	go func() {
		<-notice // DroppedNotice:shown
	}()
}

func TestNeverStopped(t *testing.T) {
	work, stop := make(chan int), make(chan bool)
	for i := 0; i < 2; i++ {
		go func() {
			select { // NeverStopped:shown
			case <-work:
			case <-stop:
			}
		}()
	}
}

func transfer(from, to *sync.Mutex) {
	from.Lock() // Locks:took
	pause()
	to.Lock() // Locks:wait
}

func TestLocks(t *testing.T) {
	var a, b sync.Mutex
	go transfer(&a, &b)
	go transfer(&b, &a)
}

var total int

func add(delay time.Duration) {
	time.Sleep(delay)
	total++ // Race:shown
}

func show(delay time.Duration) {
	time.Sleep(delay)
	fmt.Println(total) // Race:shown
}

func TestRace(t *testing.T) {
	first, second := time.Duration(0), 50*time.Millisecond
	if os.Getenv("SWAPPED") != "" {
		first, second = second, first
	}
	go add(first) // Race:shown
	go show(second)
	time.Sleep(150 * time.Millisecond)
}

func accepted() { select {} }

// With STACKS, the report lists the goroutines as goleak does, and leaves out one that is accepted.
func TestMain(m *testing.M) {
	expected := 1
	if os.Getenv("STACKS") != "" {
		go accepted()
		expected++
	}
	status := m.Run()
	time.Sleep(300 * time.Millisecond)
	if status != 0 || runtime.NumGoroutine() == expected {
		os.Exit(status)
	}

	fmt.Fprintln(os.Stderr, "some goroutines are still running")
	all := make([]byte, 1<<16)
	for _, stack := range strings.Split(string(all[:runtime.Stack(all, true)]), "\n\n")[1:] {
		if expected > 1 && !strings.Contains(stack, "accepted") {
			fmt.Fprintln(os.Stderr, stack)
		}
	}
	os.Exit(1)
}
