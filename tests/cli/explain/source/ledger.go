// Ledger loses an account at its start, and fails many events later. With an argument, it panics through a logger.
package main

import (
	"fmt"
	"os"
	"syscall"
)

type ledger struct {
	accounts map[string]int
	title    string
	frozen   bool
	limit    int
	rounds   int
}

var book, spare *ledger

//go:noinline
func (l *ledger) remove(name string) {
	delete(l.accounts, name) // DELETE
}

//go:noinline
func (l *ledger) tidy() {
	l.remove("west") // TIDY
	l.title = "tidy\x1b[2J"
}

//go:noinline
func (l *ledger) tick() {
	l.rounds++
	syscall.Getppid()
}

//go:noinline
func fatal(text string) {
	panic(text)
}

//go:noinline
func complain(text string) {
	fatal("ledger: " + text)
}

//go:noinline
func (l *ledger) audit() {
	defer func() {
		panic(fmt.Sprint(recover()))
	}()
	if l.limit == 3 {
		l.rounds = spare.limit // FAULT
	}
	if l.frozen || l.limit > 1 { // AUDIT
		complain("over the limit")
	}
}

func main() {
	book = &ledger{accounts: map[string]int{"east": 1, "west": 2}}
	book.frozen = len(os.Args) > 9 // FROZEN
	book.limit = len(os.Args)      // LIMIT
	book.tidy()
	if len(os.Args) > 1 {
		book.audit()
	}
	for i := 0; i < 20000; i++ {
		book.tick()
	}
	if len(book.accounts) != 2 { // READ
		panic("an account is missing")
	}
}
