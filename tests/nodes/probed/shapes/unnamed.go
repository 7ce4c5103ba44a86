// No field of this node has a name from the paper. Other small numbers change along with those that matter.
package main

import "sync"

type decree struct {
	reign int
	words string
}

type Citizen struct {
	guard                   sync.Mutex
	hands, king, hat, badge int
	backs, reign            int
	scroll                  []decree
	read, settled           int
}

//go:noinline
func NewCitizen(id int) member { return &Citizen{badge: id} }

func init() { shapes["unnamed"] = NewCitizen }

//go:noinline
func (c *Citizen) do(f func()) {
	c.guard.Lock()
	f()
	c.guard.Unlock()
}

func (c *Citizen) adopt(reign, backs int) {
	if reign > c.reign {
		c.reign, c.backs, c.hat, c.hands, c.king = reign, backs, 0, 0, 0
	}
}

func (c *Citizen) Campaign() int {
	c.do(func() {})
	c.do(func() { c.adopt(c.reign+1, c.badge); c.hat, c.hands = 5, 1 })
	return c.reign
}

func (c *Citizen) Vote(reign, candidate int) {
	c.do(func() {})
	c.do(func() { c.adopt(reign, candidate) })
}

func (c *Citizen) Lead() { c.do(func() { c.hat, c.king = 9, c.badge }) }
func (c *Citizen) Propose(text string) {
	c.do(func() { c.scroll = append(c.scroll, decree{c.reign, text}) })
}

func (c *Citizen) Commit(index int) {
	c.do(func() { c.settled = index })
	c.do(func() { c.read = index })
}

func (c *Citizen) Lines() (lines []line) {
	for i, d := range c.scroll {
		lines = append(lines, line{i + 1, d.reign, d.words})
	}
	return lines
}

func (c *Citizen) Replicate(reign int, lines []line) {
	c.do(func() {
		c.adopt(reign, 0)
		c.scroll = nil
		for _, l := range lines {
			c.scroll = append(c.scroll, decree{l.of, l.text})
		}
	})
}
