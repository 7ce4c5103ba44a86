//go:build slow

package mirror

import (
	"os"
	"strings"
	"testing"
	"time"
)

// lags reports whether a value is missing after a fixed sleep. FIXED=1 waits for the value.
func lags() bool {
	m := &Mirror{}
	go m.copy(3)
	time.Sleep(40 * time.Millisecond)
	for os.Getenv("FIXED") != "" && m.latest.Load() != 3 {
		time.Sleep(time.Millisecond)
	}
	return m.latest.Load() != 3
}

func TestLag(t *testing.T) {
	if lags() {
		t.Fatal("the mirror lags")
	}
}

// A patched build is not among DRD's kept programs, and so fails at the other check.
func TestElsewhere(t *testing.T) {
	if !lags() {
		return
	}
	if strings.Contains(os.Args[0], "/built/") {
		t.Fatal("the kept program lags")
	}
	t.Fatal("another program is late")
}
