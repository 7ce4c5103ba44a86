// Package council is a Raft with an event loop, and with none of the paper's names.
package council

import (
	"math/rand"
	"time"
)

type motion struct {
	season int
	text   int
}

type (
	plea   struct{ size, newest int }
	favour struct{ given bool }
	digest struct {
		after, afterSeason, settled int
		motions                     []motion
	}
	receipt struct {
		fits bool
		size int
	}
)

type letter struct {
	from, season int
	body         any
}

type member struct {
	seat, seats int
	mode        string
	season      int
	pledge      int
	minutes     []motion
	settled     int
	enacted     []int
	patience    int
	backers     map[int]bool
	cursor      []int
	copied      []int

	inbox chan letter
	calls chan func()
	post  func(to int, l letter)
}

func newMember(seat, seats int, post func(int, letter)) *member {
	m := &member{seat: seat, seats: seats, mode: "listening", pledge: -1, post: post}
	m.inbox = make(chan letter, 256)
	m.calls = make(chan func())
	m.relax()
	return m
}

func (m *member) run() {
	pulse := time.NewTicker(10 * time.Millisecond)
	for {
		select {
		case l := <-m.inbox:
			m.open(l)
		case call := <-m.calls:
			call()
		case <-pulse.C:
			m.beat()
		}
		for len(m.enacted) < m.settled {
			m.enacted = append(m.enacted, m.minutes[len(m.enacted)].text)
		}
	}
}

func (m *member) relax() {
	m.patience = 10 + rand.Intn(10)
}

func (m *member) write(to int, body any) {
	m.post(to, letter{m.seat, m.season, body})
}

func (m *member) seasonAt(size int) int {
	if size == 0 {
		return 0
	}
	return m.minutes[size-1].season
}

func (m *member) beat() {
	if m.mode == "chairing" {
		m.circulate()
		return
	}
	m.patience--
	if m.patience <= 0 {
		m.stand()
	}
}

func (m *member) stand() {
	m.mode = "standing"
	m.season++
	m.pledge = m.seat
	m.backers = map[int]bool{m.seat: true}
	m.relax()
	for seat := 0; seat < m.seats; seat++ {
		if seat != m.seat {
			m.write(seat, plea{len(m.minutes), m.seasonAt(len(m.minutes))})
		}
	}
}

func (m *member) circulate() {
	for seat, after := range m.cursor {
		if seat != m.seat {
			rest := append([]motion(nil), m.minutes[after:]...)
			m.write(seat, digest{after, m.seasonAt(after), m.settled, rest})
		}
	}
}

func (m *member) move(text int) bool {
	if m.mode != "chairing" {
		return false
	}
	m.minutes = append(m.minutes, motion{m.season, text})
	m.copied[m.seat] = len(m.minutes)
	return true
}

func (m *member) open(l letter) {
	if l.season > m.season {
		m.season = l.season
		m.mode = "listening"
		m.pledge = -1
	}
	if l.season < m.season {
		m.write(l.from, nil)
		return
	}
	switch body := l.body.(type) {
	case plea:
		m.weigh(l.from, body)
	case favour:
		m.tally(l.from, body)
	case digest:
		m.file(l.from, body)
	case receipt:
		m.note(l.from, body)
	}
}

func (m *member) weigh(from int, p plea) {
	newest := m.seasonAt(len(m.minutes))
	informed := p.newest > newest || (p.newest == newest && p.size >= len(m.minutes))
	free := m.pledge < 0 || m.pledge == from
	if informed && free {
		m.pledge = from
		m.relax()
	}
	m.write(from, favour{m.pledge == from})
}

func (m *member) tally(from int, f favour) {
	if m.mode != "standing" || !f.given {
		return
	}
	m.backers[from] = true
	if len(m.backers) > m.seats/2 {
		m.mode = "chairing"
		m.cursor = make([]int, m.seats)
		m.copied = make([]int, m.seats)
		for seat := range m.cursor {
			m.cursor[seat] = len(m.minutes)
		}
	}
}

func (m *member) file(from int, d digest) {
	m.mode = "listening"
	m.relax()
	if d.after > len(m.minutes) || m.seasonAt(d.after) != d.afterSeason {
		m.write(from, receipt{false, d.after})
		return
	}
	size := d.after
	for _, next := range d.motions {
		if size >= len(m.minutes) || m.minutes[size].season != next.season {
			m.minutes = append(m.minutes[:size], next)
		}
		size++
	}
	if d.settled > m.settled && d.settled <= size {
		m.settled = d.settled
	}
	m.write(from, receipt{true, size})
}

func (m *member) note(from int, r receipt) {
	if m.mode != "chairing" {
		return
	}
	if !r.fits {
		m.cursor[from] = r.size - 1
		return
	}
	m.cursor[from] = r.size
	m.copied[from] = r.size
	holders := 0
	for _, size := range m.copied {
		if size >= r.size {
			holders++
		}
	}
	if holders > m.seats/2 && r.size > m.settled && m.seasonAt(r.size) == m.season {
		m.settled = r.size
	}
}
