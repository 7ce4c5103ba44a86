// Package mirror copies a value in the background.
package mirror

import "sync/atomic"

type Mirror struct {
	before, latest, copies atomic.Int32
}

func (m *Mirror) copy(time int32) {
	before := m.latest.Load()
	m.before.Store(before)
	m.copies.Add(1)
	m.latest.Store(time)
}
