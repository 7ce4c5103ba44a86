// A Raft in the style of etcd's: Step takes every message, and the node appends what it sends to a list.
package main

import "os"

type Kind int

const (
	MsgPropose Kind = iota + 1
	MsgVote
	MsgVoteResp
	// The next two replicate the log.
	MsgApp
	MsgAppResp
)

type Entry struct {
	Term int
	Data string
}

type Message struct {
	Type                          Kind
	From, To, Term, Index, Commit int
	Entries                       []Entry
	Reject                        bool
}

type Raft struct {
	id, state, term, vote, committed int
	entries                          []Entry
	msgs                             []Message
}

//go:noinline
func NewRaft(id int) *Raft { return &Raft{id: id} }

func (r *Raft) send(m Message) {
	m.From, m.To, m.Term = r.id, 3-r.id, r.term
	r.msgs = append(r.msgs, m)
}

//go:noinline
func (r *Raft) Tick() {
	if r.state == 2 {
		r.send(Message{Type: MsgApp, Entries: r.entries, Commit: r.committed})
		return
	}
	r.term, r.vote, r.state = r.term+1, r.id, 1
	r.send(Message{Type: MsgVote})
}

//go:noinline
func (r *Raft) Step(m Message) {
	switch m.Type {
	case MsgPropose:
		r.entries = append(r.entries, Entry{r.term, "x"})
		r.Tick()
	case MsgVote:
		r.term, r.vote = m.Term, m.From
		r.send(Message{Type: MsgVoteResp})
	case MsgVoteResp:
		r.state = 2
	case MsgApp:
		r.entries, r.committed = m.Entries, m.Commit
		r.send(Message{Type: MsgAppResp, Index: len(r.entries)})
	case MsgAppResp:
		r.committed = m.Index
	}
}

func main() {
	node := []*Raft{nil, NewRaft(1), NewRaft(2)}
	deliver := func() {
		for _, r := range node[1:] {
			sent := r.msgs
			r.msgs = nil
			for _, m := range sent {
				os.Getppid()
				node[m.To].Step(m)
			}
		}
	}
	node[2].Step(Message{})
	node[1].Tick()
	deliver()
	for i := 0; i < 2; i++ {
		node[1].Step(Message{Type: MsgPropose})
		deliver()
	}
}
