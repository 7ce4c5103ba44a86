// Values of every kind, for tests/cli/probe/probe.sh.
package main

import "os"

type entry struct {
	term    uint64
	command interface{}
}

type node struct {
	name   string
	log    []entry
	match  map[string]int
	voters map[uint64]struct{}
	next   *node
}

//go:noinline
func (n *node) step(round int, ratio float64, note string) (total int, err error) {
	n.log = append(n.log, entry{uint64(round), note}) // PROBE
	n.match[note] = -round
	return grow(200) + len(n.log), nil
}

// The stack moves between a call of step and its return.
//
//go:noinline
func grow(depth int) int {
	var room [64]int
	room[depth%64] = depth
	if depth == 0 {
		return room[1]
	}
	return grow(depth-1) + room[(depth+1)%64]
}

var keep interface{}

func main() {
	n := &node{name: os.Getenv("API_TOKEN"), match: map[string]int{}, voters: map[uint64]struct{}{}}
	keep = n
	for id := uint64(1); id <= 20; id++ {
		n.voters[id] = struct{}{}
	}
	for round, note := range []string{"a", "b\x1b", "c"} {
		n.step(round+1, 0.5, note)
		os.Getppid()
	}
}

var always = true

func holds(log []entry, first, index int) bool {
	return index < len(log) && int(log[index-first].term) == first
}

// The compiler begins the marked line with a move that only one of the two ways into it needs.
//
//go:noinline
func advance(log []entry, first, index int, commit *int) {
	if index > *commit && (always || holds(log, first, index)) {
		*commit = index // JOINED
		os.Getppid()
	}
}

func init() {
	commit := 0
	advance(nil, 0, 1, &commit)
}
