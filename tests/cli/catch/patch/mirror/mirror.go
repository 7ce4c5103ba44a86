// Package mirror copies values in the background.
package mirror

import "sync/atomic"

type Mirror struct {
	latest atomic.Int32
	in     chan int32
}

func (m *Mirror) run() {
	for time := range m.in {
		m.latest.Store(time)
	}
}
