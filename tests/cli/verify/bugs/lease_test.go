// Three flaky tests. verify_go.sh edits them at the comments.
package lease

import (
	"crypto/rand"
	"sync/atomic"
	"testing"
	"time"
)

// TOP
func revoke(holders *int32) {
	atomic.AddInt32(holders, -1) // DELAYED
}

func TestRevoke(t *testing.T) {
	holders := int32(1)
	go revoke(&holders)
	time.Sleep(3 * time.Millisecond)
	// WAIT
	if atomic.LoadInt32(&holders) != 0 {
		t.Fatal("the lease is still held")
	}
}

func TestRandomID(t *testing.T) {
	id := make([]byte, 1)
	// DRAW
	rand.Read(id)
	// MASK
	if id[0]%4 == 0 {
		t.Fatal("the id is reserved")
	}
}

func TestExpiry(t *testing.T) {
	// PAUSE
	expires := time.Now().Unix() + 1 // LIFETIME
	time.Sleep(20 * time.Millisecond)
	if time.Now().Unix() >= expires {
		t.Fatal("the lease has expired")
	}
}
