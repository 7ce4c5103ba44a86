// A test that fails in half of its runs, without any delay. verify_frequent.sh edits it at the comments.
package token

import (
	"crypto/rand"
	"testing"
)

// With a constant, the compiler would remove the check that a cure makes needless.
var one byte = 1

func draw() byte {
	b := make([]byte, 1)
	rand.Read(b)
	return b[0]
}

func TestToken(t *testing.T) {
	token, owner := draw(), draw()
	// BEFORE
	if token%2 == 0 {
		t.Fatal("the token is even")
	}
	// AFTER
	if owner%4 == 0 {
		t.Fatal("nobody owns it")
	}
}
