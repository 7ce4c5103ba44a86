// Two replicas that keep their data in a tree, in bytes, in a bolt file and in an SQLite file: stores BUG.
package main

import (
	"database/sql"
	"fmt"
	"os"
	"time"

	_ "github.com/mattn/go-sqlite3"
	bolt "go.etcd.io/bbolt"
)

var bug = os.Args[1]

type node struct {
	key         string
	left, right *node
}

func (n *node) insert(key string) *node {
	switch {
	case n == nil:
		return &node{key: key}
	case key < n.key:
		n.left = n.left.insert(key)
	default:
		n.right = n.right.insert(key)
	}
	return n
}

type store struct {
	id    int
	tree  *node
	bytes map[string][]byte
	bolt  *bolt.DB
	sql   *sql.DB
}

func must(err error) {
	if err != nil {
		panic(err)
	}
}

func open(id int) *store {
	s := &store{id: id, bytes: map[string][]byte{}}
	var err error
	s.bolt, err = bolt.Open(fmt.Sprint(id, ".bolt"), 0600, nil)
	must(err)
	s.sql, err = sql.Open("sqlite3", fmt.Sprint("file:", id, ".sqlite?_journal_mode=WAL"))
	must(err)
	_, err = s.sql.Exec("CREATE TABLE items(name TEXT PRIMARY KEY, number)")
	must(err)
	return s
}

//go:noinline
func (s *store) apply(index uint64, key string) {
	// The trees get the same keys in different orders.
	for _, suffix := range [][]string{{"1", "2"}, {"2", "1"}}[s.id-1] {
		if bug == "tree" && key == "b" {
			suffix = fmt.Sprint(s.id)
		}
		s.tree = s.tree.insert(key + suffix)
	}
	s.bytes[key] = []byte("the value of " + key)

	value, number := key, "1"
	if bug == "bolt" && key == "b" {
		value = time.Now().String() // clock
	} else if bug == "sqlite" && key == "b" {
		number = "random()"
	}
	must(s.bolt.Update(func(t *bolt.Tx) error {
		bucket, _ := t.CreateBucketIfNotExists([]byte("items"))
		return bucket.Put([]byte(key), []byte(value)) // bolt
	}))
	_, err := s.sql.Exec("INSERT INTO items VALUES(?, "+number+")", key) // sqlite
	must(err)
}

func main() {
	stores := []*store{open(1), open(2)}
	for i, key := range []string{"a", "b", "c"} {
		for _, s := range stores {
			s.apply(uint64(i+1), key)
		}
		if bug == "bytes" && key == "a" {
			stores[1].bytes["a"][10] = 'O' // bytes
		}
	}
}
