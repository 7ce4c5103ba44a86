package lease

import (
	"testing"
	"time"
)

var holder string

func TestGrant(t *testing.T) { holder = "n1" }

func TestHolder(t *testing.T) {
	if holder != "n1" {
		t.Fatal("nobody holds the lease")
	}
}

func TestSuccessor(t *testing.T) {
	if holder != "n2" {
		t.Fatal("n2 has not taken over")
	}
}

func TestParent(t *testing.T) {
	t.Run("remote", func(t *testing.T) { t.Skip("no server") })
}

func TestRenew(t *testing.T) {
	l := Start()
	time.Sleep(time.Millisecond)
	l.Renew()
}
