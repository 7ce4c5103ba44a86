// Package queue has one function for each way to crash or hang. A comment marks the line that DRD must name.
package queue

import (
	"sync"
	"time"
)

type Queue struct {
	mu     sync.Mutex
	items  chan int
	done   chan bool
	last   *int
	Length int
	Logf   func(string, ...interface{})
}

func New() *Queue { return &Queue{items: make(chan int, 1), done: make(chan bool)} }

func (q *Queue) Close() { close(q.items) }

func (q *Queue) Put(item int) {
	q.items <- item // TestClosed
}

//go:noinline
func (q *Queue) Last() int { return q.read() }

//go:noinline
func (q *Queue) read() int {
	return *q.last // TestBackground
}

func (q *Queue) Start() { go q.Last() }

func (q *Queue) Expire() { go func() { panic("context deadline exceeded") }() }

func (q *Queue) Tune() { go func() { panic("the timeout after connection refused is not set") }() } // TestProse

func (q *Queue) Report() { go q.report() }

func (q *Queue) report() { q.Logf("%d items", len(q.items)) }

//go:noinline
func (q *Queue) At(index int) int { return pick(make([]int, q.Length), index) }

//go:noinline
func pick(items []int, index int) int { return items[index] }

func (q *Queue) Each(visit func()) { visit() }

func (q *Queue) Wait() {
	select { // TestBlocked
	case <-q.done:
	case <-q.items:
	}
}

// Drain calls Wait from so deep that the test function is not among the innermost frames.
func (q *Queue) Drain(depth int) {
	if depth == 0 {
		go func() { <-q.items }()
		q.Wait()
	}
	q.Drain(depth - 1)
}

func (q *Queue) Poll() {
	for len(q.items) == 0 {
		<-time.After(500 * time.Millisecond)
	}
}

func (q *Queue) Grow() {
	q.Length++ // TestRace
}

func (q *Queue) Size() int {
	q.mu.Lock() // TestRelock
	defer q.mu.Unlock()
	return q.Length
}

func (q *Queue) IsEmpty() bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.Size() == 0
}
