package shop

import (
	"log"
	"os"
	"testing"
	"time"
)

func empty(t *testing.T, shelf string) {
	t.Helper()
	if os.Getenv("FULL") == shelf {
		t.Fatal("expected 0, found 1")
	}
}

func TestCart(t *testing.T) { t.Fatal("the cart is empty") }

func TestShelves(t *testing.T) {
	shelf := "top"
	empty(t, shelf)
	shelf = "bottom"
	empty(t, shelf)
}

func TestExits(t *testing.T) { log.Fatal("the till is locked") }

func TestPanics(t *testing.T) {
	go restock()
	time.Sleep(time.Hour)
}

func restock() { panic("the lorry is lost") }

func queue(t *testing.T) {
	t.Parallel()
	time.Sleep(time.Hour)
}

func TestQueueLeft(t *testing.T)  { queue(t) }
func TestQueueRight(t *testing.T) { queue(t) }
