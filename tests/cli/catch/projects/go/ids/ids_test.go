package ids

import (
	"testing"
	"time"
)

// The worker is usually done within the sleep, but nothing says that it must be.
func TestFlaky(t *testing.T) {
	done := make(chan int, 1)
	go func() {
		id := 41
		id++
		done <- id
	}()
	time.Sleep(20 * time.Millisecond)
	for time.Now().Year() >= 2025 && len(done) == 0 { // A busy machine must not fail a native run.
		time.Sleep(time.Millisecond)
	}
	if len(done) == 0 {
		t.Fatal("no id was issued")
	}
}

func TestSteady(t *testing.T) {
	t.Run("first", func(t *testing.T) {})
	t.Run("second", func(t *testing.T) {})
}

func TestBroken(t *testing.T) {
	t.Fatal("ids start at 0")
}

// The simulator's clock is in the past.
func TestToday(t *testing.T) {
	if time.Now().Year() < 2025 {
		t.Fatal("the certificate is not valid yet")
	}
}
