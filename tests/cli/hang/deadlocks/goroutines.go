// Deadlocks of goroutines, chosen by the argument. A comment names each line that drd explain must show.
package main

import (
	"fmt"
	"os"
	"sync"
	"time"
)

var (
	state   sync.Mutex
	table   sync.RWMutex
	applied = make(chan int)
)

func pause() { time.Sleep(50 * time.Millisecond) }

func status() {
	table.RLock() // twice:took
	pause()
	pause()
	table.RLock() // twice:wait
}

func campaign() {
	pause()
	table.Lock() // twice:wait
}

func applier() {
	for i := 0; ; i++ {
		state.Lock() // send:took
		applied <- i // send:wait
		state.Unlock()
	}
}

func service(snapshotAt int) {
	for i := range applied {
		if i == snapshotAt {
			pause()
			snapshot()
		}
	}
}

func snapshot() {
	state.Lock() // send:wait
	state.Unlock()
}

// A node whose worker ends while a request is on its way. The test that fails is another process.
func forsake() {
	requests := make(chan int)
	go func() { <-requests }()
	go func() {
		requests <- 1
		requests <- 2 // forsaken:wait
	}()
	for {
		pause()
	}
}

func main() {
	switch os.Args[1] {
	case "twice":
		var all sync.WaitGroup
		all.Add(1)
		go status()
		go campaign()
		all.Wait()
	case "dormant":
		go status()
		go campaign()
		time.Sleep(time.Hour)
	case "send":
		go applier()
		go service(200)
		pause()
		for i := 0; i < 5; i++ {
			go snapshot()
		}
	case "forsaken":
		forsake()
		return
	case "idle":
		go service(-1) // The service waits for work, and the holder of the lock sleeps.
		state.Lock()
		go snapshot()
	}
	for i := 0; i < 20; i++ {
		pause()
	}
	fmt.Fprintln(os.Stderr, "FATAL: timed out")
	os.Exit(1)
}
