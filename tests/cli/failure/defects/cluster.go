package queue

import "testing"

// cluster is a harness for tests, although its file has an ordinary name.
type cluster struct{ t *testing.T }

func (c *cluster) start() {
	go func() { panic("the nodes disagree") }()
}
