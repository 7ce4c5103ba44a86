package store

import (
	"flag"
	"os"
	"testing"
	"time"
)

var shelf = flag.String("shelf", "none", "the expected content of testdata/shelf")

// This test passes only in its package's directory, and with the flag.
func TestShelf(t *testing.T) {
	data, err := os.ReadFile("testdata/shelf")
	if err != nil || string(data) != *shelf+"\n" {
		t.Fatalf("shelf is %q, want %q: %v", data, *shelf, err)
	}
}

var counter = make(chan bool)

func meet(t *testing.T) {
	t.Parallel()
	select {
	case counter <- true:
	case <-counter:
	case <-time.After(20 * time.Second):
		t.Fatal("nobody came to the counter")
	}
}

func TestBuyerMeetsSeller(t *testing.T) {
	t.Run("buyer", meet)
	t.Run("seller", meet)
}
