// A server of three whose entries are only in its messages. Server 1 wins term 1, and commits four entries.
package main

import (
	"encoding/json"
	"net"
	"os"
	"strconv"
	"sync"
	"time"
)

type object = map[string]any

type Raft struct {
	mu                        sync.Mutex
	id, currentTerm, votedFor int
	state, commitIndex        int
	lastLogIndex, lastLogTerm int
	socket                    *net.UDPConn
}

func address(id int) *net.UDPAddr {
	return &net.UDPAddr{IP: net.IPv4(127, 0, 0, 1), Port: 7000 + id}
}

func NewRaft(id int) *Raft {
	socket, err := net.ListenUDP("udp", address(id))
	if err != nil {
		panic(err)
	}
	return &Raft{id: id, socket: socket}
}

func (r *Raft) change(f func()) {
	r.mu.Lock()
	defer r.mu.Unlock()
	f()
}

func (r *Raft) put(to int, m object) {
	m["term"] = r.currentTerm
	data, _ := json.Marshal(m)
	r.socket.WriteToUDP(data, address(to))
}

func (r *Raft) get() (m object) {
	data := make([]byte, 1024)
	size, _ := r.socket.Read(data)
	json.Unmarshal(data[:size], &m)
	return m
}

func (r *Raft) ask(m object) {
	for peer := 2; peer <= 3; peer++ {
		r.put(peer, m)
		r.get()
	}
}

func (r *Raft) lead() {
	time.Sleep(100 * time.Millisecond)
	r.change(func() { r.currentTerm, r.votedFor, r.state = 1, 1, 1 })
	r.ask(object{"candidateId": 1, "lastLogIndex": 0, "lastLogTerm": 0})
	r.change(func() { r.state = 2 })
	for i := 1; i <= 4; i++ {
		m := object{"prevLogIndex": r.lastLogIndex, "prevLogTerm": r.lastLogTerm, "leaderCommit": r.commitIndex,
			"entries": []object{{"term": 1, "command": i}}}
		r.change(func() { r.lastLogIndex, r.lastLogTerm = i, 1 })
		r.ask(m)
		r.change(func() { r.commitIndex = i })
	}
}

func (r *Raft) follow() {
	r.get()
	r.change(func() { r.currentTerm, r.votedFor = 1, 1 })
	r.put(1, object{"voteGranted": true})
	for i := 1; i <= 4; i++ {
		r.get()
		r.change(func() { r.lastLogIndex, r.lastLogTerm, r.commitIndex = i, 1, i-1 })
		r.put(1, object{"success": true})
	}
}

func main() {
	id, _ := strconv.Atoi(os.Args[1])
	if r := NewRaft(id); id == 1 {
		r.lead()
	} else {
		r.follow()
	}
}
