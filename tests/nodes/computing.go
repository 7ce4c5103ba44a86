// Goroutines that make no call, for tests/cli/replay/preempt.sh. Only the runtime's signal takes the processor from them.
package main

import (
	"fmt"
	"runtime"
	"sort"
	"strconv"
	"sync/atomic"
	"time"
)

var progress, isOver uint64

func wait() {
	for atomic.LoadUint64(&isOver) == 0 {
	}
}

func multiply() {
	for x := uint64(1); ; x = x*6364136223846793005 + 1 {
		atomic.StoreUint64(&progress, x)
	}
}

func allocateAndSort() {
	for {
		var words []string
		for i := 0; i < 20000; i++ {
			words = append(words, strconv.FormatUint(atomic.AddUint64(&progress, 7919)%10007, 10))
		}
		sort.Strings(words)
	}
}

func main() {
	runtime.GOMAXPROCS(1)
	go wait()
	go multiply()
	go allocateAndSort()
	for i := 0; i < 6; i++ {
		time.Sleep(time.Millisecond)
		fmt.Println(atomic.LoadUint64(&progress))
	}
}
