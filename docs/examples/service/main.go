// A key-value service on hashicorp/raft, with one bug: `kv ID PORT` starts a node.
package main

import (
	"encoding/json"
	"io"
	"log"
	"net/http"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb/v2"
)

type command struct{ Key, Value string }

type machine struct {
	lock  sync.Mutex
	pairs map[string]string
}

func (m *machine) Apply(entry *raft.Log) any {
	var c command
	check(json.Unmarshal(entry.Data, &c))
	m.lock.Lock()
	defer m.lock.Unlock()
	m.pairs[c.Key] = c.Value
	return nil
}

func (m *machine) Snapshot() (raft.FSMSnapshot, error) {
	m.lock.Lock()
	defer m.lock.Unlock()
	data, err := json.Marshal(m)
	return image{data}, err
}

func (m *machine) Restore(source io.ReadCloser) error {
	m.lock.Lock()
	defer m.lock.Unlock()
	m.pairs = map[string]string{}
	return json.NewDecoder(source).Decode(m)
}

type image struct{ data []byte }

func (i image) Persist(sink raft.SnapshotSink) error {
	_, err := sink.Write(i.data)
	return err
}

func (image) Release() {}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func address(id string) string { return "127.0.0.1:710" + id }

func start(id string, m *machine) *raft.Raft {
	directory := filepath.Join("data", id)
	images, err := raft.NewFileSnapshotStore(directory, 2, os.Stderr)
	check(err)
	db, err := raftboltdb.NewBoltStore(filepath.Join(directory, "raft.db"))
	check(err)
	network, err := raft.NewTCPTransport(address(id), nil, 3, time.Second, os.Stderr)
	check(err)

	settings := raft.DefaultConfig()
	settings.LocalID = raft.ServerID(id)
	node, err := raft.NewRaft(settings, m, db, db, images, network)
	check(err)

	var members []raft.Server
	for _, id := range []string{"1", "2", "3"} {
		members = append(members, raft.Server{ID: raft.ServerID(id), Address: raft.ServerAddress(address(id))})
	}
	node.BootstrapCluster(raft.Configuration{Servers: members}) // It does nothing after a restart.
	return node
}

func main() {
	m := &machine{pairs: map[string]string{}}
	node := start(os.Args[1], m)

	http.HandleFunc("/keys/", func(w http.ResponseWriter, r *http.Request) {
		key := filepath.Base(r.URL.Path)
		if r.Method != http.MethodPut {
			m.lock.Lock()
			value := m.pairs[key]
			m.lock.Unlock()
			io.WriteString(w, value)
			return
		}

		value, err := io.ReadAll(r.Body)
		if err == nil {
			entry, _ := json.Marshal(command{key, string(value)})
			err = node.Apply(entry, time.Second).Error()
		}
		if err != nil {
			http.Error(w, err.Error(), http.StatusServiceUnavailable)
		}
	})
	check(http.ListenAndServe("127.0.0.1:"+os.Args[2], nil))
}
