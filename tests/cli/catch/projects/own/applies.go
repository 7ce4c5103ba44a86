//go:build applies

package ledger

// The script adds the field `machine` to member, so that the other tests have a node without applies.
type applied struct {
	index   int
	command string
}

// apply hands a committed entry to the state machine.
//
//go:noinline
func (m *member) apply(index int) {
	m.changed.L.Lock()
	command := m.log[index-m.shed].command
	m.changed.L.Unlock()
	m.machine <- applied{index, command}
}
