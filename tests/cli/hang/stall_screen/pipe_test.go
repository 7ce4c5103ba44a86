package pipe

import (
	"testing"
	"time"
)

// The reader gives up after one result, and the writer then offers the next result for ever.
func TestPipe(t *testing.T) {
	results, closed := make(chan int), make(chan bool)
	go func() {
		for i := 0; ; i++ {
			select { // offers
			case results <- i:
			case <-closed:
				return
			}
		}
	}()
	go func() {
		<-results // receives
	}()
	time.Sleep(3 * time.Second)
	t.Fatal("one result is missing")
}
