// Small Rafts in the shapes that libraries have, for tests/cli/probe/probe_shapes.sh. The first argument names the shape.
// With "bug" as the second one, a leader commits an entry that only it has. With "restart", a node stops for a moment.
package main

import "os"

type line struct {
	at, of int // index and term
	text   string
}

type member interface {
	Campaign() int
	Vote(term, candidate int)
	Lead()
	Propose(text string)
	Lines() []line
	Replicate(term int, lines []line)
	Commit(index int)
}

var shapes = map[string]func(id int) member{}

func main() {
	create, option := shapes[os.Args[1]], os.Args[len(os.Args)-1]
	nodes := []member{nil, create(1), create(2), create(3)}
	var leader member
	var term int
	elect := func(id, voter int) {
		leader = nodes[id]
		term = leader.Campaign()
		nodes[voter].Vote(term, id)
		leader.Lead()
	}
	write := func(text string, followers ...int) {
		leader.Propose(text)
		lines := leader.Lines()
		for _, id := range followers {
			nodes[id].Replicate(term, lines)
		}
		if len(followers) > 0 || option == "bug" {
			leader.Commit(len(lines))
		}
		for _, id := range followers {
			nodes[id].Commit(len(lines))
		}
		os.Getppid()
	}

	elect(1, 2)
	write("a", 2, 3)
	write("b", 2, 3)
	write("lost")
	if option == "restart" {
		nodes[3].(interface{ Restart() }).Restart()
	}
	elect(2, 3)
	write("c", 3)
	write("d", 3, 1)
	elect(3, 1)
	write("e", 1, 2)
}
