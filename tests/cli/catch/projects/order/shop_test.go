package shop

import (
	"fmt"
	"os"
	"testing"
	"time"
)

var (
	visits   int
	prices   = map[string]int{"pear": 3}
	isClosed bool
	isSorted = true
)

func inCI() bool { return os.Getenv("SHOP_CI") != "" }

// visit is the body of each of the 200 tests that the script writes into a file before this one.
func visit(t *testing.T, number int) {
	visits++
	switch number {
	case 11:
		t.Error("an earlier test may fail")
	case 23:
		prices["pear"] = 4
	case 40, 120:
		isClosed = true
	case 60:
		isClosed = false
	case 95:
		os.WriteFile("receipt", nil, 0o644)
		os.WriteFile("till.lock", nil, 0o644)
	case 140:
		if !inCI() {
			panic("an earlier test may crash")
		}
	}
}

func TestPrice(t *testing.T) {
	if prices["pear"] != 3 {
		t.Fatal("a pear costs too much")
	}
}

func TestOpen(t *testing.T) {
	if isClosed {
		t.Fatal("the shop is closed")
	}
}

func TestTill(t *testing.T) {
	if _, err := os.Stat("till.lock"); err == nil {
		t.Fatal("the till is locked")
	}
}

// Visit 23 makes this test fail too, but not as in CI.
func TestDelivery(t *testing.T) {
	if inCI() {
		t.Fatal("the van is late")
	}
	if prices["pear"] != 3 {
		t.Fatal("wrong invoice")
	}
}

func TestShelves(t *testing.T) {
	for i := 0; i < 6; i++ {
		t.Run(fmt.Sprintf("fill(%d)", i), func(t *testing.T) {
			isSorted = isSorted && i != 2
			if i == 5 && !inCI() {
				time.Sleep(1100 * time.Millisecond)
			}
		})
	}
	t.Run("are sorted", func(t *testing.T) {
		if !isSorted {
			t.Fatal("a shelf is in disorder")
		}
	})
}
