package main

import "sync"

type Entry struct{ Term, Command int }

type Node struct {
	mu                                                      sync.Mutex
	my_id, last_vote, the_term, the_vote, the_commit, state int
	the_log                                                 []Entry
}

//go:noinline
func (n *Node) locked(change func()) {
	n.mu.Lock()
	defer n.mu.Unlock()
	change()
}

//go:noinline
func NewNode(id int) *Node { return &Node{my_id: id, state: 5} }

func main() {
	nodes := []*Node{NewNode(11), NewNode(12), NewNode(13)}
	for turn := 0; turn < 4; turn++ {
		leader := nodes[turn%3]
		order := []*Node{leader, nodes[(turn+1)%3], nodes[(turn+2)%3]}
		leader.locked(func() { leader.the_term, leader.state, leader.the_vote, leader.last_vote = turn+1, 7, leader.my_id, 1 })
		for _, n := range order[1:] {
			n.locked(func() { n.the_term, n.state, n.the_vote = leader.the_term, 5, leader.my_id })
			leader.locked(func() { leader.last_vote++ })
		}
		leader.locked(func() { leader.state = 6 })
		for command := 2 * turn; command < 2*turn+2; command++ {
			for _, n := range order {
				n.locked(func() { n.the_log = append(n.the_log, Entry{leader.the_term, command}) })
			}
			for _, n := range order {
				n.locked(func() { n.the_commit = len(n.the_log) })
			}
		}
	}
}
