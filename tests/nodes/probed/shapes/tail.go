// A node in the style of etcd: only the entries that are not stored yet are in a list. Its `id` is that of its group.
package main

type pending struct {
	Index, Term int
	Data        string
}

type unstable struct {
	offset  int
	entries []pending
}

type raftLog struct {
	unstable  unstable
	committed int
	disk      []line
}

type Config struct{ NodeID int }

type Core struct {
	id, term, vote, state int
	config                *Config
	raftLog               *raftLog
}

//go:noinline
func NewCore(id int) member {
	return &Core{id: 1, config: &Config{id}, raftLog: &raftLog{unstable: unstable{offset: 1}}}
}

func init() { shapes["tail"] = NewCore }

//go:noinline
func (c *Core) step(f func()) { f() }

func (c *Core) adopt(term, vote int) {
	if term > c.term {
		c.term, c.vote, c.state = term, vote, 0
	}
}

func (c *Core) store(lines []line) {
	log, last := c.raftLog, lines[len(lines)-1]
	c.step(func() { log.unstable = unstable{last.at, []pending{{last.at, last.of, last.text}}} })
	c.step(func() { log.disk, log.unstable = lines, unstable{offset: last.at + 1} })
}

func (c *Core) Campaign() int {
	c.step(func() {})
	c.step(func() { c.term, c.vote, c.state = c.term+1, c.config.NodeID, 1 })
	return c.term
}

func (c *Core) Vote(term, candidate int) { c.step(func() { c.adopt(term, candidate) }) }
func (c *Core) Lead()                    { c.state = 2 }
func (c *Core) Commit(index int)         { c.raftLog.committed = index }
func (c *Core) Lines() []line            { return append([]line{}, c.raftLog.disk...) }

func (c *Core) Propose(text string) {
	c.store(append(c.Lines(), line{len(c.raftLog.disk) + 1, c.term, text}))
}

func (c *Core) Replicate(term int, lines []line) {
	c.adopt(term, 0)
	c.store(lines)
}
