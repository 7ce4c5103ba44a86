// The tests of sleeps.sh. It finds lines by the words after "at:".
package sleeps

import (
	"fmt"
	"os"
	"runtime"
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

// Prints how long the worker took, and how often a ticker of 1 ms fired meanwhile.
func TestTicks(t *testing.T) {
	var ticks int64
	go func() {
		for range time.Tick(time.Millisecond) {
			atomic.AddInt64(&ticks, 1)
		}
	}()
	begin := time.Now()
	for round := 0; round < 5; round++ {
		time.Sleep(time.Millisecond) // at: round
	}
	fmt.Printf("took %d0 ms, with %d0 ticks\n", time.Since(begin)/(10*time.Millisecond), atomic.LoadInt64(&ticks)/10)
}

type cell struct {
	next  *cell
	value int
}

//go:noinline
func sum(list *cell, scale float64) float64 {
	total := 0.5
	for ; list != nil; list = list.next {
		total += scale * float64(list.value) // at: sum
	}
	return total
}

//go:noinline
func list(length int) (head *cell) {
	for i := 1; i <= length; i++ {
		head = &cell{head, i}
	}
	return head
}

var garbage *cell

// Only registers refer to a sleeper's list, while the collector runs and reuses what it frees.
func TestRegisters(t *testing.T) {
	var workers sync.WaitGroup
	var done int32
	go func() {
		for atomic.LoadInt32(&done) == 0 {
			runtime.GC()
			garbage = list(300)
			time.Sleep(2 * time.Millisecond)
		}
	}()
	for worker := 1; worker <= 4; worker++ {
		workers.Add(1)
		go func(scale float64) {
			defer workers.Done()
			if got := sum(list(6), scale); got != 0.5+21*scale {
				t.Errorf("the sum is %v for scale %v", got, scale)
			}
		}(float64(worker))
	}
	workers.Wait()
	atomic.StoreInt32(&done, 1)
}

// The flusher has 90 ms to spare, which no hold reaches.
func TestFlush(t *testing.T) {
	var flushed int32
	go func() {
		time.Sleep(10 * time.Millisecond)
		atomic.StoreInt32(&flushed, 1)
	}()
	time.Sleep(100 * time.Millisecond)
	if atomic.LoadInt32(&flushed) == 0 {
		t.Fatal("not flushed")
	}
}

// Fails only if both copies are late.
func TestEitherCopy(t *testing.T) {
	var copies int32
	go func() {
		time.Sleep(time.Millisecond)
		atomic.AddInt32(&copies, 1)
	}()
	go func() {
		time.Sleep(2 * time.Millisecond)
		atomic.AddInt32(&copies, 2)
	}()
	time.Sleep(90 * time.Millisecond)
	if atomic.LoadInt32(&copies) == 0 {
		t.Fatal("no copy")
	}
}

func TestPollsClock(t *testing.T) {
	for end := time.Now().Add(time.Second); time.Now().Before(end); {
		runtime.Gosched()
	}
}

func TestPollsFile(t *testing.T) {
	for end := time.Now().Add(3 * time.Second); time.Now().Before(end); {
		os.Stat("missing")
	}
}

var block []byte

func TestAllocates(t *testing.T) {
	for end := time.After(100 * time.Millisecond); ; {
		select {
		case <-end:
			return
		default:
			block = make([]byte, 1<<16)
		}
	}
}

func TestHeartbeats(t *testing.T) {
	for range time.Tick(time.Second) {
	}
}
