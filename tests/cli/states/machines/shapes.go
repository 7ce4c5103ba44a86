// Two replicas with a trie, a skip list and trees: shapes BUG. Without a bug, only the shapes differ.
package main

import "os"

type trie struct {
	Value int
	Kids  [26]*trie
}

func (t *trie) put(key string, value int) {
	for _, letter := range key {
		if t.Kids[letter-'a'] == nil {
			t.Kids[letter-'a'] = &trie{}
		}
		t = t.Kids[letter-'a']
	}
	t.Value = value
}

type tower struct {
	key     string
	value   int
	forward []*tower
	back    *tower
}

// Keys come in order.
func (head *tower) add(key string, value, height int) *tower {
	added := &tower{key: key, value: value, forward: make([]*tower, height)}
	for level := height - 1; level >= 0; level-- {
		for head.forward[level] != nil {
			head = head.forward[level]
		}
		head.forward[level] = added
	}
	added.back = head
	return added
}

// The field `others` leads to nodes that no search finds.
type node struct {
	key                 string
	left, right, parent *node
	others              []*node
}

type store struct {
	id         int
	words      *trie
	last, head *tower
	none, root *node
	named      *node
}

func (s *store) insert(key string) {
	link, parent := &s.root, s.none
	for *link != s.none {
		if parent = *link; key < parent.key {
			link = &parent.left
		} else {
			link = &parent.right
		}
	}
	*link = &node{key: key, left: s.none, right: s.none, parent: parent}
	s.none.parent = &node{key: "deleted", left: s.none, right: s.none}
}

// The value differs between the replicas if this is the bug.
func (s *store) value(bug, key string) int {
	if os.Args[1] == bug && key == "bob" {
		return s.id
	}
	return 7
}

//go:noinline
func (s *store) apply(index uint64, key string) {
	s.words.put(key, s.value("trie", key))
	s.last = s.head.add(key, s.value("list", key), 1+(s.id+int(index))%2)
	for _, suffix := range [][]string{{"1", "2"}, {"2", "1"}}[s.id-1] {
		s.insert(key + suffix)
	}
	s.named.others = append(s.named.others, &node{key: key[:s.value("others", key)%4]})
}

func newStore(id int) *store {
	none := &node{}
	return &store{id: id, words: &trie{}, head: &tower{forward: make([]*tower, 2)}, none: none, root: none, named: &node{}}
}

var stores = []*store{newStore(1), newStore(2)}

func main() {
	for i, key := range []string{"ann", "bob", "cyd"} {
		for _, s := range stores {
			s.apply(uint64(i+1), key)
		}
	}
}
