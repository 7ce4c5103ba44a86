// For tests/cli/simulate/spin_waits.sh. With an argument, a goroutine spins in a select on a closed channel, and the program
// fails. Without one, it computes for long in a loop that has a select too.
package main

import (
	"os"
	"time"
)

func tally(votes, stop chan bool) {
	for {
		select { // SPINS
		case <-votes:
		case <-stop:
			return
		}
	}
}

func work(jobs, stop chan bool) (sum uint64) {
	for round := 0; round < 1000; round++ {
		select {
		case <-jobs:
		case <-stop:
		}
		for i := 0; i < 1000000; i++ {
			sum = sum*sum + 7
		}
	}
	return sum
}

var result uint64

func main() {
	closed, stop := make(chan bool), make(chan bool)
	close(closed)
	if len(os.Args) > 1 {
		go tally(closed, stop)
	} else {
		result = work(closed, stop)
	}
	time.Sleep(200 * time.Millisecond)
	os.Exit(len(os.Args) - 1)
}
