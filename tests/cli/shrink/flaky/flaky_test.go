// Flaky tests of several kinds. The scripts find their lines by the comments "at: NAME".
package flaky

import (
	"context"
	"crypto/rand"
	mathrand "math/rand"
	"runtime"
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

type follower struct {
	mu      sync.Mutex
	entries []string
}

func (f *follower) run(in chan string) {
	for entry := range in {
		f.mu.Lock()                          // at: follower
		f.entries = append(f.entries, entry) // at: append
		f.mu.Unlock()
	}
}

func (f *follower) length() int {
	f.mu.Lock()
	defer f.mu.Unlock()
	return len(f.entries)
}

func TestFollowerIsCurrent(t *testing.T) {
	f, in := &follower{}, make(chan string)
	go f.run(in)
	in <- "x=1"
	time.Sleep(time.Millisecond)
	length := f.length() // at: check
	if length != 1 {
		t.Fatalf("the follower has %d entries", length)
	}
}

type lease struct {
	expired int32
}

func (l *lease) expire() {
	atomic.StoreInt32(&l.expired, 1)
}

func TestLeaseIsRenewed(t *testing.T) {
	l := &lease{}
	timer := time.AfterFunc(50*time.Millisecond, l.expire) // at: lease
	for i := 0; i < 3; i++ {
		time.Sleep(10 * time.Millisecond) // at: renewal
	}
	timer.Stop()
	if atomic.LoadInt32(&l.expired) != 0 {
		t.Fatal("the lease expired")
	}
}

func vote(ctx context.Context) error {
	granted := make(chan bool, 1)
	go func() {
		granted <- true // at: voter
	}()
	select {
	case <-granted:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

func TestVoteInTime(t *testing.T) {
	ctx, cancel := context.WithTimeout(context.Background(), 30*time.Millisecond) // at: deadline
	defer cancel()
	if err := vote(ctx); err != nil {
		t.Fatal(err)
	}
}

func TestNoIndexIsLost(t *testing.T) {
	var next int64
	var done sync.WaitGroup
	reserve := func() {
		defer done.Done()
		index := atomic.LoadInt64(&next)  // at: load
		atomic.StoreInt64(&next, index+1) // at: store
	}
	done.Add(2)
	go reserve()
	time.Sleep(time.Millisecond)
	go reserve()
	done.Wait()
	if next != 2 {
		t.Fatalf("the next index is %d", next)
	}
}

func TestWakeUpArrives(t *testing.T) {
	var waiting int32
	wake, woken := make(chan bool, 1), make(chan bool)
	go func() {
		atomic.StoreInt32(&waiting, 1) // at: waiter
		woken <- <-wake
	}()
	time.Sleep(time.Millisecond)
	if atomic.LoadInt32(&waiting) == 1 { // at: waker
		wake <- true
	}
	select {
	case <-woken:
	case <-time.After(time.Second):
		t.Fatal("nobody woke up")
	}
}

func TestIdIsNotReserved(t *testing.T) {
	var salt, id, key [1]byte
	rand.Read(salt[:])
	rand.Read(id[:]) // at: id
	rand.Read(key[:])
	if id[0] < 32 {
		t.Fatal("the id is reserved")
	}
}

func TestTokenIsFresh(t *testing.T) {
	issued := time.Now().Unix() // at: issue
	time.Sleep(20 * time.Millisecond)
	if time.Now().Unix() != issued { // at: verify
		t.Fatal("the token is old")
	}
}

func TestSeededTimeout(t *testing.T) {
	started := time.Now()
	source := mathrand.New(mathrand.NewSource(time.Now().UnixNano())) // at: seed
	if source.Intn(8) == 0 {
		t.Fatalf("no timeout, %v", started.IsZero())
	}
}

func TestFirstPeer(t *testing.T) {
	peers := map[string]bool{"a": true, "b": true, "c": true}
	for name := range peers { // at: range
		if name == "c" {
			t.Fatal("c came first")
		}
		break
	}
}

// A goroutine reports the failure while the test itself is delayed.
func TestRequestArrives(t *testing.T) {
	requests := make(chan int, 1)
	done := make(chan bool)
	go func() {
		defer close(done)
		select {
		case <-requests:
		case <-time.After(200 * time.Millisecond): // at: patience
			t.Errorf("no request")
		}
	}()
	runtime.Gosched()
	for i := 0; i < 8; i++ {
		atomic.AddInt64(&prepared, 1) // at: prepare
	}
	requests <- 1
	<-done
}

var prepared int64

// The first node is up to date at once only if it happens to lead.
func TestFirstNodeKnows(t *testing.T) {
	var index [2]int64
	var draw [1]byte
	rand.Read(draw[:]) // at: election
	leader := int(draw[0]) / 192
	atomic.StoreInt64(&index[leader], 1)
	go func() {
		time.Sleep(10 * time.Millisecond)
		atomic.StoreInt64(&index[1-leader], 1) // at: replicate
	}()
	if atomic.LoadInt64(&index[0]) != 1 { // at: known
		t.Fatal("the first node lacks the entry")
	}
}

type journal struct {
	generation int64
	flushed    int64
}

func (j *journal) flush() {
	generation := atomic.LoadInt64(&j.generation)
	atomic.StoreInt64(&j.flushed, generation) // at: flusher
}

func (j *journal) discard() {
	atomic.AddInt64(&j.generation, 1) // at: discard
	atomic.StoreInt64(&j.flushed, -1) // at: reset
	time.Sleep(time.Second)
}

// After the failure, and before its next system call, the test changes all that the delayed goroutine uses.
func TestJournalIsFlushed(t *testing.T) {
	j := &journal{generation: 1}
	go j.flush()
	time.Sleep(5 * time.Millisecond)
	if atomic.LoadInt64(&j.flushed) != 1 { // at: flushed
		t.Error("nothing was flushed")
	}
	j.discard()
}

var votes int32

func voteUnlessRevoked(revoked *int32) {
	time.Sleep(3 * time.Millisecond)
	atomic.StoreInt32(&votes, 1-atomic.LoadInt32(revoked)) // at: ballot
}

// The timer only lets time go by. The test waits for nothing.
func TestNobodyVotes(t *testing.T) {
	var revoked int32
	go voteUnlessRevoked(&revoked)
	atomic.StoreInt32(&revoked, 1) // at: revoke
	<-time.After(400 * time.Millisecond)
	if atomic.LoadInt32(&votes) != 0 {
		t.Fatal("somebody voted")
	}
}

func TestVoteIsPolled(t *testing.T) {
	revoked := int32(0)
	go voteUnlessRevoked(&revoked)
	time.Sleep(5 * time.Millisecond)
	atomic.StoreInt32(&revoked, 1)
	for round := 0; atomic.LoadInt32(&votes) == 0; round++ {
		if round == 8 {
			t.Fatal("nobody voted")
		}
		time.Sleep(50 * time.Millisecond)
	}
}

// A wait helps at only two lines, and both are far from the check and from the start.
func TestWorkerSeesTheJob(t *testing.T) {
	var steps, job, seen int32
	atomic.AddInt32(&steps, 1)
	atomic.AddInt32(&steps, 2)
	atomic.AddInt32(&steps, 3)
	atomic.StoreInt32(&job, 1)
	time.AfterFunc(time.Millisecond, func() { atomic.StoreInt32(&seen, atomic.LoadInt32(&job)) })
	atomic.AddInt32(&steps, 4)
	atomic.StoreInt32(&job, 0) // at: withdraw
	atomic.AddInt32(&steps, 5)
	atomic.AddInt32(&steps, 6)
	atomic.AddInt32(&steps, 7)
	atomic.AddInt32(&steps, 8)
	atomic.AddInt32(&steps, 9)
	atomic.AddInt32(&steps, 10)
	atomic.AddInt32(&steps, 11)
	atomic.AddInt32(&steps, 12)
	atomic.AddInt32(&steps, 13)
	time.Sleep(10 * time.Millisecond)
	if atomic.LoadInt32(&seen) != 1 {
		t.Fatal("the worker saw no job")
	}
}

func TestSumIsWrong(t *testing.T) {
	atomic.AddInt64(&prepared, 1)
	if atomic.LoadInt64(&prepared) != 2 {
		t.Fatal("the sum is wrong")
	}
}

type mockTransport struct {
	sent int32
}

//go:noinline
func (m *mockTransport) send() {
	atomic.AddInt32(&m.sent, 1) // at: mocked
}

//go:noinline
func (m *mockTransport) count() int32 {
	return atomic.LoadInt32(&m.sent)
}

func heartbeat(transport *mockTransport) {
	transport.send() // at: heartbeat
}

func TestHeartbeatIsSent(t *testing.T) {
	transport := &mockTransport{}
	go heartbeat(transport)
	time.Sleep(time.Millisecond)
	sent := transport.count() // at: counted
	if sent != 1 {
		t.Fatal("no heartbeat")
	}
}

//go:noinline
func enqueue(queue chan int, index int) {
	queue <- index // at: enqueue
}

func TestBatchIsWhole(t *testing.T) {
	queue := make(chan int, 3)
	go func() {
		enqueue(queue, 1)
		enqueue(queue, 2) // at: second
	}()
	time.AfterFunc(time.Millisecond, func() { enqueue(queue, 0) })
	time.Sleep(time.Second)
	if first, second := <-queue, <-queue; second != first+1 {
		t.Fatal("the batch was split")
	}
}
