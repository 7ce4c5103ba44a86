// Package queue has one bug: its reader may come before its writer.
package queue

import "time"

// Pass hands one item from a writer to a reader that starts after `lead`.
func Pass(lead time.Duration) int {
	var items []int
	taken := make(chan int)
	go func() {
		items = append(items, 1)
	}()
	go func() {
		time.Sleep(lead)
		taken <- items[0] // CRASH
	}()
	return <-taken
}
