// The loop would finish after a signal and enough rounds. It gets neither.
package main

import "os"

type worker struct {
	ticks    chan int
	wake     chan struct{}
	sum, end int
	woken    bool
}

//go:noinline
func (w *worker) add(n int) {
	if w.sum += n; w.sum > 100 {
		w.wake <- struct{}{}
	}
}

//go:noinline
func (w *worker) run() {
	for len(w.ticks) > w.end && !w.woken {
		os.Getppid()
		select {
		case <-w.wake:
			w.woken = true
		case n := <-w.ticks:
			w.add(n)
			if n > 50 {
				w.end = n
				return
			}
		}
	}
}

var one = &worker{ticks: make(chan int, 3), wake: make(chan struct{}, 1)}

func main() {
	for n := 1; n <= 3; n++ {
		one.ticks <- n
	}
	one.run()
}
