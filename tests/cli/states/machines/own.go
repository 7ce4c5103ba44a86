// Three replicas without a library, for a probe file: own BUG. The third one restarts from a snapshot.
package main

import (
	"encoding/json"
	"io"
	"os"
	"time"
)

type store struct {
	id    int
	items map[string]int64
	hits  map[string]int
}

//go:noinline
func (s *store) apply(index uint64, data []byte) {
	s.items[string(data)] = int64(index)
	if os.Args[1] == "clock" && index == 3 {
		s.items["c"] = time.Now().UnixNano() // clock
	}
}

//go:noinline
func (s *store) save() ([]byte, error) { return json.Marshal(s.items) }

//go:noinline
func (s *store) write(pretty bool, w io.Writer) error { return json.NewEncoder(w).Encode(s.items) }

//go:noinline
func (s *store) restore(index uint64, data []byte) error {
	err := json.Unmarshal(data, &s.items)
	if os.Args[1] == "restore" {
		delete(s.items, "a")
	}
	return err
}

func newStore(id int) *store { return &store{id, map[string]int64{}, map[string]int{}} }

func main() {
	stores := []*store{newStore(1), newStore(2), newStore(3)}
	for i, key := range []string{"a", "b", "c", "d"} {
		for _, s := range stores {
			s.apply(uint64(i+1), []byte(key))
			time.Sleep(time.Millisecond)
		}
		stores[0].hits[key]++
		if i == 1 {
			data, _ := stores[2].save()
			stores[2] = newStore(3)
			stores[2].restore(2, data)
		}
	}
	stores[0].write(false, io.Discard)
}
