// A node that panics through its logger, and then runs a deferred function.
package main

import (
	"log"
	"os"
)

var logger = log.New(os.Stderr, "", 0)

func load(commit, last int) {
	defer func() {
		if logger.Prefix() == "" {
			os.Remove("lock")
		}
	}()
	if commit > last { // the condition
		if logger != nil {
			logger.Panicf("commit %d is out of range", commit)
		}
	}
}

func main() {
	load(len(os.Args)+8, len(os.Args[0])/100)
}
