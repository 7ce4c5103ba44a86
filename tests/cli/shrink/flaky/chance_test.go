// Package chance has tests that fail by chance alone. A pause changes their numbers, but not their odds.
package chance

import (
	secure "crypto/rand"
	"math/rand"
	"sync"
	"testing"
	"time"
)

// drawn returns the number of the first of three goroutines, each of which draws one.
func drawn(draw func() int) int {
	var numbers [3]int
	var mu sync.Mutex
	var all sync.WaitGroup
	for i := range numbers {
		all.Add(1)
		go func(i int) {
			defer all.Done()
			mu.Lock()
			numbers[i] = draw()
			mu.Unlock()
		}(i)
	}
	all.Wait()
	return numbers[0]
}

func check(t *testing.T, draw func() int) {
	if drawn(draw)%6 == 0 {
		t.Fatal("the lot was blank")
	}
}

func TestClock(t *testing.T) {
	check(t, func() int { return rand.New(rand.NewSource(time.Now().UnixNano())).Int() })
}

func TestElapsed(t *testing.T) {
	began := time.Now()
	check(t, func() int { return rand.New(rand.NewSource(int64(time.Since(began)))).Int() })
}

var shared = rand.New(rand.NewSource(time.Now().UnixNano()))

func TestSharedGenerator(t *testing.T) {
	check(t, shared.Int)
}

func TestKernel(t *testing.T) {
	check(t, func() int {
		var b [1]byte
		secure.Read(b[:])
		return int(b[0])
	})
}
