// Package ballot is a small library that elects a leader as Raft does. $BUG selects a bug that only faults can show.
package ballot

import (
	"encoding/json"
	"fmt"
	"net"
	"os"
	"sync"
	"time"
)

const leader = 2

var bug = os.Getenv("BUG")

type message struct {
	From    int
	Term    int
	IsVote  bool
	Success bool
}

type node struct {
	mu       sync.Mutex
	id       int
	term     int
	vote     int
	role     int
	heard    time.Time
	peers    map[int]*node
	listener net.Listener // nil: messages are calls
	done     chan struct{}
}

//go:noinline
func newNode(id int, peers map[int]*node) *node {
	return &node{id: id, peers: peers, heard: time.Now(), done: make(chan struct{})}
}

//go:noinline
func (n *node) stop() {
	if bug == "strict" && n.id == 1 && n.role != leader {
		panic("the test expected a leader")
	}
	close(n.done)
}

//go:noinline
func (n *node) handle(m message) message {
	n.mu.Lock()
	defer n.mu.Unlock()
	if m.Term > n.term {
		if bug == "panics" && n.role == leader {
			panic("a leader was deposed")
		}
		if bug == "locks" && n.role == leader {
			n.mu.Lock()
		}
		n.term, n.vote, n.role = m.Term, 0, 0
	}
	ok := m.Term == n.term && (!m.IsVote || n.vote == 0 || bug == "twice")
	if ok && m.IsVote {
		n.vote = m.From
	}
	if ok {
		n.heard = time.Now()
	}
	return message{From: n.id, Term: n.term, Success: ok}
}

func (n *node) serve() {
	for {
		c, err := n.listener.Accept()
		if err != nil {
			return
		}
		var m message
		c.SetDeadline(time.Now().Add(10 * time.Millisecond))
		if json.NewDecoder(c).Decode(&m) == nil {
			json.NewEncoder(c).Encode(n.handle(m))
		}
		c.Close()
	}
}

//go:noinline
func (n *node) send(to int, m *message) (answer *message, err error) {
	peer := n.peers[to]
	if peer.listener == nil {
		reply := peer.handle(*m)
		return &reply, nil
	}
	c, err := net.DialTimeout("tcp", peer.listener.Addr().String(), 10*time.Millisecond)
	if err != nil {
		return nil, err
	}
	defer c.Close()
	c.SetDeadline(time.Now().Add(10 * time.Millisecond))
	json.NewEncoder(c).Encode(m)
	return answer, json.NewDecoder(c).Decode(&answer)
}

// broadcast returns how many nodes agree, including the sender.
func (n *node) broadcast(m message) int {
	agreed := 1
	for to := 1; to <= len(n.peers); to++ {
		if to == n.id {
			continue
		}
		answer, err := n.send(to, &m)
		if err == nil && answer.Success {
			agreed++
		}
	}
	return agreed
}

//go:noinline
func (n *node) campaign() {
	n.mu.Lock()
	n.term, n.vote, n.role, n.heard = n.term+1, n.id, 1, time.Now()
	term := n.term
	n.mu.Unlock()
	votes := n.broadcast(message{From: n.id, Term: term, IsVote: true}) // campaigns
	n.mu.Lock()
	won := 2*votes > len(n.peers) && n.term == term
	if won {
		n.role = leader
	}
	n.mu.Unlock()
	if won {
		fmt.Println("leader", n.id) // elected
	}
}

// run gives each node another timeout, so that the order of elections is known.
//
//go:noinline
func (n *node) run() {
	if n.listener != nil {
		go n.serve()
	}
	for {
		select {
		case <-n.done:
			return
		case <-time.After(20 * time.Millisecond):
		}
		n.mu.Lock()
		role, term, silence := n.role, n.term, time.Since(n.heard)
		n.mu.Unlock()
		if role == leader {
			n.broadcast(message{From: n.id, Term: term})
		} else if silence > time.Duration(n.id)*100*time.Millisecond {
			n.campaign()
		}
	}
}
