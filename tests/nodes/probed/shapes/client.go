// A client of a Raft. It has messages and reports with all the usual fields, but no node.
package main

import "fmt"

type Entry struct{ Index, Term int }

type Message struct {
	ID, Type, Term, Vote, Commit int
	Entries                      []Entry
}

type NodeStatus struct {
	ID, State, Term, VotedFor, CommitIndex int
}

//go:noinline
func (m *Message) Encode() string { return fmt.Sprint(m) }

//go:noinline
func (s *NodeStatus) Print() string { return fmt.Sprint(s) }

func main() { fmt.Println(new(Message).Encode(), new(NodeStatus).Print()) }
