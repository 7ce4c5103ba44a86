// Two replicas whose data are in types with the names of well-known libraries. The test writes the packages.
package main

import (
	golog "log"
	"os"
	gosync "sync"

	"database/btree"
	"database/context"
	"database/log"
	"database/net"
	"database/raft"
	"database/runtime"
	"database/sync"
	"database/time"
	"database/zap"
)

type store struct {
	id int
	data
}

type data struct {
	lock      gosync.Mutex
	logger    *golog.Logger
	btree     btree.Map
	context   context.Context
	log       *log.Logger
	net       net.Conn
	raft      raft.Raft
	runtime   runtime.Frames
	sync      sync.Mutex
	time      time.Time
	zap       zap.Logger
	sizeCache int
}

//go:noinline
func (s *store) apply(index uint64) {
	n := s.id
	s.btree.N, s.context.N, s.log.N, s.net.N, s.raft.N = n, n, n, n, n
	s.runtime.N, s.sync.N, s.time.N, s.zap.N, s.sizeCache = n, n, n, n, n
}

var stores []*store

func main() {
	for id := 1; id <= 2; id++ {
		s := &store{id: id, data: data{log: &log.Logger{}}}
		stores = append(stores, s)
		if len(os.Args) > 1 {
			s.logger = golog.New(os.Stderr, "", 0)
		}
		s.apply(1)
	}
}
