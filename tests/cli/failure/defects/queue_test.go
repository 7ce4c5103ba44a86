package queue

import (
	"testing"
	"time"
)

func pause() { time.Sleep(time.Second) }

func TestClosed(t *testing.T) {
	q := New()
	q.Close()
	q.Put(1)
}

func TestBackground(t *testing.T) {
	New().Start()
	pause()
}

func TestBlocked(t *testing.T) { New().Drain(5) }

func TestRelock(t *testing.T) { New().IsEmpty() }

func TestRace(t *testing.T) {
	q := New()
	go q.Grow()
	pause()
	q.Length = 0
}

func TestRaceAfterCheck(t *testing.T) {
	q := New()
	go func() {
		time.Sleep(time.Microsecond)
		q.Grow()
	}()
	t.Error("the queue did not grow", q.Length)
	pause()
}

func TestOwnRace(t *testing.T) {
	count := 0
	go func() { count++ }() // TestOwnRace
	go func() { count-- }() // TestOwnRace
	pause()
}

func TestNilReceiver(t *testing.T) {
	var q *Queue
	q.Last()
}

func TestBadIndex(t *testing.T) { New().At(-1) }

func TestCallback(t *testing.T) { New().Each(func() { panic("unexpected call") }) }

func TestHarness(t *testing.T) {
	(&cluster{t}).start()
	pause()
}

func TestAfterCheck(t *testing.T) {
	t.Error("the queue is not ready")
	New().Start()
	pause()
}

func TestLateLog(t *testing.T) {
	q := New()
	t.Run("part", func(t *testing.T) { q.Logf = t.Errorf })
	q.Report()
	pause()
}

func TestDeadline(t *testing.T) {
	New().Expire()
	pause()
}

func TestProse(t *testing.T) {
	New().Tune()
	pause()
}

func TestOwnWait(t *testing.T) { <-make(chan bool) }

func TestBlockedByMock(t *testing.T) {
	q := New()
	go q.Each(func() { make(chan bool) <- true })
	q.Wait()
}

func TestPolls(t *testing.T) { New().Poll() }

func TestKeepsLock(t *testing.T) {
	q := New()
	q.mu.Lock()
	q.Size()
}

func TestBlockedInCleanup(t *testing.T) {
	defer New().Wait()
	t.Fatal("the queue is not ready")
}
