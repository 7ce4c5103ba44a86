// Package depot has nodes that run the same code, and are each held up by another branch of it.
package depot

import "sync"

type permit struct {
	Valid  bool
	Serial int
}

// A ticket has a field with the name and the offset of a permit's.
type ticket struct {
	Valid bool
}

type depot struct {
	sync.Mutex
	changed               *sync.Cond
	closed, full, flooded bool
	festive, licensed     bool
	serial                int
	loaded, shipped       int
	onLoad                func()
}

//go:noinline
func (d *depot) stamp(t *ticket) {
	if d.festive { // OTHER TYPE
		t.Valid = true
	}
}

//go:noinline
func (d *depot) issue(p *permit) {
	d.serial++
	p.Serial = d.serial
	d.stamp(&ticket{})
	if d.closed { // permit 0
		return
	}
	if d.full { // permit 1
		return
	}
	if d.flooded { // permit 2
		return
	}
	p.Valid = true
}

//go:noinline
func (d *depot) accept(p *permit) {
	if p.Serial > 0 && p.Valid {
		d.licensed = true
	}
}

//go:noinline
func (d *depot) load() {
	if d.closed { // load 0
		return
	}
	if d.full { // load 1
		return
	}
	if d.flooded { // load 2
		return
	}
	d.loaded++
	d.onLoad()
	d.changed.Signal()
}

func (d *depot) ship(out chan int) {
	d.Lock()
	for {
		for d.shipped >= d.loaded {
			d.changed.Wait()
		}
		d.shipped++
		out <- d.shipped
	}
}
