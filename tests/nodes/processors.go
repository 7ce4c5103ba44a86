// With several processors, Go's runtime and this program wait for other threads without a system call.
package main

import (
	"runtime"
	"sync"
	"sync/atomic"
	"time"
)

var garbage atomic.Value

func main() {
	runtime.GOMAXPROCS(4)
	var all sync.WaitGroup
	for i := 0; i < 4; i++ {
		all.Add(1)
		go func() {
			defer all.Done()
			for k := 0; k < 300; k++ {
				garbage.Store(make([]*int, 4000))
				time.Sleep(time.Microsecond)
			}
			runtime.GC()
		}()
	}
	all.Wait()

	var isSet int32
	time.AfterFunc(time.Millisecond, func() { atomic.StoreInt32(&isSet, 1) })
	for atomic.LoadInt32(&isSet) == 0 {
		runtime.Gosched()
	}
	done := make(chan struct{})
	time.AfterFunc(time.Millisecond, func() { close(done) })
	for {
		select {
		case <-done:
			return
		default:
		}
	}
}
