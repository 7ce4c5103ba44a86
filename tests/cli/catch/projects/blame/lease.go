// Package lease panics if it is used before its goroutine has started.
package lease

import "sync/atomic"

// Lease counts the ticks that are left.
type Lease struct{ ticks int32 }

// Start loads the settings in the background.
func Start() *Lease {
	l := &Lease{}
	go func() {
		atomic.StoreInt32(&l.ticks, 5) // LOAD
	}()
	return l
}

// Renew needs the settings.
func (l *Lease) Renew() {
	if atomic.LoadInt32(&l.ticks) == 0 {
		panic("the lease has no length")
	}
}
