// An election without locks, for tests/cli/probe/probe_guess.sh: each node is a goroutine that reads a channel. The voter
// grants every request. With an argument, two clusters with the same ids run side by side instead.
package main

import "os"

type request struct {
	kind       string
	term, from int
	done       chan bool
}

type Node struct {
	id, term, votedFor int
	isLeader           bool
	commitIndex        int
	inbox              chan request
}

func (n *Node) run() {
	for r := range n.inbox {
		if r.term > n.term {
			n.term, n.votedFor, n.isLeader = r.term, 0, false
		}
		switch r.kind {
		case "vote":
			n.votedFor = r.from // VOTE
		case "won":
			n.isLeader = true
		case "commit":
			n.commitIndex++
		}
		r.done <- true
	}
}

func cluster() func(id int, kind string, term, from int) {
	inbox := map[int]chan request{}
	tell := func(id int, kind string, term, from int) {
		done := make(chan bool)
		inbox[id] <- request{kind, term, from, done}
		<-done
		os.Getppid()
	}
	for id := 1; id <= 3; id++ {
		n := &Node{id: id, inbox: make(chan request)}
		inbox[id] = n.inbox
		go n.run()
		tell(id, "", 0, 0)
	}
	return tell
}

func main() {
	tell := cluster()
	elect := func(id int) {
		tell(id, "vote", 1, id)
		tell(3, "vote", 1, id)
		tell(id, "won", 1, 0)
	}
	elect(1)
	if len(os.Args) == 1 {
		elect(2)
		return
	}
	other := cluster()
	for i := 0; i < 5; i++ {
		tell(1, "commit", 1, 0)
		other(1, "", 0, 0)
	}
}
