// Tests of course.go. Only TestElected lets Raft make the state of its nodes.
package main

import "testing"

func elected() *group {
	g := newGroup()
	g[0].stand(1)
	g[0].write("a", 1)
	return g
}

func TestElected(t *testing.T) {
	g := elected()
	g[2].change(func() {})
	g[1].change(func() { g[1].currentTerm, g[1].state = 2, candidate }) // It would vote for itself later.
}

func TestGivenTerm(t *testing.T) {
	g := elected()
	aside(func() { g[1].AppendEntries(&AppendArgs{7, 2, 0, 1, []Entry{{1, "b"}}}, &AppendReply{}) })
}

func TestGivenLog(t *testing.T) {
	g := elected()
	g[2].change(func() { g[2].log, g[2].commitIndex = []Entry{{}, {4, "b"}}, 1 })
}

func TestGivenRole(t *testing.T) {
	g := elected()
	g[2].change(func() { g[2].currentTerm, g[2].state = 2, leader })
	g[2].write("b", 1)
}

func TestNoLeader(t *testing.T) {
	g := newGroup()
	for _, commit := range []int{2, 1} {
		index := commit
		g[0].change(func() { g[0].currentTerm, g[0].log, g[0].commitIndex = 1, []Entry{{}, {1, "a"}, {1, "b"}}, index })
	}
}

func TestRows(t *testing.T) {
	peers := make([]*ClientEnd, 3)
	for _, row := range []int{3, 2} {
		r := Make(peers, 0, empty())
		for term := 1; term <= row; term++ {
			next := term
			r.change(func() { r.currentTerm, r.votedFor, r.state = next, r.me, candidate })
		}
	}
}
