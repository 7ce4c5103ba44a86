package app

import (
	"os"
	"testing"
)

func note(t *testing.T, s string) { t.Helper(); t.Log(s) }
func deny(t *testing.T, s string) { t.Helper(); t.Error(s) }

func TestVote(t *testing.T) {
	note(t, "the dial failed")
	extra := os.Getenv("EXTRA")
	if extra == "before" || extra == "instead" {
		t.Errorf("the term went back")
	}
	if extra != "instead" {
		deny(t, "two votes in one term")
	}
	if extra == "after" {
		t.Errorf("the term went back")
	}
	if extra == "panic" {
		panic("the term went back")
	}
}

func TestLog(t *testing.T) {
	note(t, "cannot use the cache")
	deny(t, "the log has a gap")
}
