// Only the leader's copy of a command has the channel on which its client waits. The id is a UUID in an interface.
package main

type UUID [16]byte

type request struct {
	Text  string
	Reply chan bool
}

type record struct {
	Term    int
	Command *request
}

type Peer struct {
	id                      interface{}
	term, role, commitIndex int
	votedFor                UUID
	log                     []record
}

//go:noinline
func NewPeer(id int) member { return &Peer{id: UUID{byte(id)}} }

func init() { shapes["waiting"] = NewPeer }

func (p *Peer) adopt(term, vote int) {
	if term > p.term {
		p.term, p.votedFor, p.role = term, UUID{byte(vote)}, 0
	}
}

func (p *Peer) Campaign() int {
	p.term, p.votedFor, p.role = p.term+1, p.id.(UUID), 1
	return p.term
}

func (p *Peer) Vote(term, candidate int) { p.adopt(term, candidate) }
func (p *Peer) Lead()                    { p.role = 2 }
func (p *Peer) Commit(index int)         { p.commitIndex = index }

func (p *Peer) Propose(text string) {
	p.log = append(p.log, record{p.term, &request{text, make(chan bool)}})
}

func (p *Peer) Lines() (lines []line) {
	for i, r := range p.log {
		lines = append(lines, line{i + 1, r.Term, r.Command.Text})
	}
	return lines
}

func (p *Peer) Replicate(term int, lines []line) {
	p.adopt(term, 0)
	for i, l := range lines {
		if i >= len(p.log) || p.log[i].Term != l.of {
			p.log = append(p.log[:i], record{l.of, &request{Text: l.text}})
		}
	}
}
