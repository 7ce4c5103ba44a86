// A Raft with unusual habits, for tests/cli/probe/probe_guess.sh: rare names, state behind an embedded pointer, strings for
// ids and roles, a vote that is a pointer, indices from 0, and snapshots. One goroutine drives all nodes. A crashed
// node is not told so, and runs on. With BUG=commit, a leader counts only itself.
package raft

import (
	"os"
	"sync"
)

type record struct {
	Epoch   uint64
	Payload interface{}
}

type journal struct {
	items        []record
	dropped      int
	droppedEpoch uint64
}

type durable struct {
	epoch   uint64
	votee   *string
	journal journal
}

type Peer struct {
	guard *sync.Mutex
	*durable
	others    []*Peer
	label     string
	duty      string
	commitPos int
	delivered int
}

var hasty = os.Getenv("BUG") == "commit"

//go:noinline
func NewPeer(others []*Peer, label string, saved durable) *Peer {
	saved.journal.items = append([]record{}, saved.journal.items...)
	last := saved.journal.dropped - 1
	return &Peer{new(sync.Mutex), &saved, others, label, "idle", last, last}
}

func (p *Peer) do(f func()) {
	p.guard.Lock()
	f()
	p.guard.Unlock()
	os.Getppid()
}

func (p *Peer) adopt(epoch uint64) {
	if epoch > p.epoch {
		p.epoch, p.votee, p.duty = epoch, nil, "idle"
	}
}

func (p *Peer) stand() {
	p.do(func() { p.epoch, p.votee, p.duty = p.epoch+1, &p.label, "asking" })
}

func (p *Peer) win(voter *Peer) {
	p.stand()
	voter.do(func() { voter.adopt(p.epoch); voter.votee = &p.label })
	p.do(func() { p.duty = "boss" })
}

// The leader's journal replaces the follower's, with its snapshot.
func (p *Peer) replicate(to *Peer) {
	to.do(func() {
		to.adopt(p.epoch)
		j := p.journal
		if skip := to.journal.dropped - j.dropped; skip > 0 {
			j = journal{j.items[skip:], to.journal.dropped, to.journal.droppedEpoch}
		}
		to.journal = journal{append([]record{}, j.items...), j.dropped, j.droppedEpoch}
		if p.commitPos > to.commitPos {
			to.commitPos = p.commitPos
		}
	})
}

func (p *Peer) propose(payload int, to ...*Peer) {
	p.do(func() { p.journal.items = append(p.journal.items, record{p.epoch, payload}) })
	for _, follower := range to {
		p.replicate(follower)
	}
	p.do(func() {
		if len(to) > 0 || hasty {
			p.commitPos = p.journal.dropped + len(p.journal.items) - 1 // COMMIT
		}
	})
	p.do(func() { p.delivered = p.commitPos })
}

func (p *Peer) compact() {
	p.do(func() {
		j, count := &p.journal, p.commitPos+1-p.journal.dropped
		j.items, j.dropped, j.droppedEpoch = j.items[count:], j.dropped+count, j.items[count-1].Epoch
	})
}

func Scene() {
	n := make([]*Peer, 3)
	for i, label := range []string{"ann", "bob", "cy"} {
		n[i] = NewPeer(n, label, durable{})
		n[i].do(func() {})
	}
	n[0].win(n[1])
	for i := 0; i < 3; i++ {
		n[0].propose(i, n[1], n[2])
	}
	n[0].compact()
	n[0].propose(3, n[1], n[2])
	n[0].replicate(n[1])
	n[1].compact()

	saved, zombie := *n[2].durable, n[2]
	zombie.stand()
	zombie.stand()
	n[2] = NewPeer(n, "cy", saved)
	zombie.stand()
	n[0].propose(4, n[1], n[2])

	n[0].propose(5)
	n[1].win(n[2])
	n[1].propose(6, n[2])
	n[1].propose(7, n[2])
}
