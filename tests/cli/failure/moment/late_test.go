// Most tests fail after 2 s, and then cleans up for 5 s.
package late

import (
	"os"
	"os/exec"
	"testing"
	"time"
)

func begin(t *testing.T) {
	t.Cleanup(func() { time.Sleep(5 * time.Second) })
	time.Sleep(time.Second)
}

func check(t *testing.T, got int) {
	t.Helper()
	if got != 4 {
		t.Errorf("got %d rows, want 4", got)
	}
}

func TestFatal(t *testing.T) {
	begin(t)
	time.Sleep(time.Second)
	t.Fatal("wrong sum")
}

func TestHelper(t *testing.T) {
	begin(t)
	check(new(testing.T), 1)
	time.Sleep(time.Second)
	t.Run("rows", func(t *testing.T) { check(t, 3) })
}

func TestSilent(t *testing.T) {
	begin(t)
	time.Sleep(time.Second)
	t.FailNow()
}

func TestCrashInCleanup(t *testing.T) {
	t.Cleanup(func() { _ = exec.Command("env", "DRD_NODE=n1", "sh", "-c", "kill -SEGV $$").Run() })
	begin(t)
	time.Sleep(time.Second)
	t.Fatal("wrong sum")
}

func runScene(t *testing.T, fails bool) {
	t.Helper()
	_ = exec.Command("sh", "-c", os.Getenv("SCENE")).Run()
	if fails {
		t.Fatal("got 3 rows, want 4")
	}
}

// The line that fails has been running during the whole scene.
func TestWaitsInScene(t *testing.T) {
	runScene(t, true)
}

func TestFailsAfterScene(t *testing.T) {
	runScene(t, false)
	t.Fatal("got 3 rows, want 4")
}

func awaitRows(t *testing.T) {
	for i := 0; i < 20; i++ {
		time.Sleep(50 * time.Millisecond)
	}
	t.Fatal("got 3 rows, want 4")
}

func TestPollsInScene(t *testing.T) {
	runScene(t, false)
	awaitRows(t)
}

func checkRows(t *testing.T) {
	time.Sleep(time.Second)
	t.Fatal("got 3 rows, want 4")
}

func TestSleepsInScene(t *testing.T) {
	runScene(t, false)
	checkRows(t)
}

func first(rows []int) int {
	return rows[0]
}

func TestPanic(t *testing.T) {
	begin(t)
	func() {
		defer func() { _ = recover() }()
		first(nil)
	}()
	time.Sleep(time.Second)
	first(nil)
}
