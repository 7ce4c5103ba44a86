package depot

import (
	"bytes"
	"encoding/gob"
	"flag"
	"fmt"
	"math/rand"
	"sync"
	"testing"
	"time"
)

var seed = flag.Int64("seed", 1, "chooses what holds each depot up, and the depot that the test waits for")

// block prints the comment of the branch that holds up the depot which it returns.
func block(all []*depot, function string) int {
	random := rand.New(rand.NewSource(*seed))
	reasons := random.Perm(3)
	for i, d := range all {
		d.closed, d.full, d.flooded = reasons[i] == 0, reasons[i] == 1, reasons[i] == 2
	}
	chosen := random.Intn(len(all))
	fmt.Println("expected:", function, reasons[chosen])
	return chosen
}

func newDepots(count int) (all []*depot) {
	for i := 0; i < count; i++ {
		d := &depot{onLoad: func() {}}
		d.changed = sync.NewCond(d)
		all = append(all, d)
	}
	return all
}

// gob leaves out a field that is false.
func overWire(sent, received *permit) {
	var wire bytes.Buffer
	if gob.NewEncoder(&wire).Encode(sent) != nil || gob.NewDecoder(&wire).Decode(received) != nil {
		panic("the permit was lost")
	}
}

func TestReply(t *testing.T) {
	offices, clients := newDepots(3), newDepots(3)
	client := clients[block(offices, "permit")]
	for round := 0; !client.licensed; round++ {
		if round == 10 {
			t.Fatal("no licence")
		}
		for i := range offices {
			go func(i int) {
				sent, received := &permit{}, &permit{}
				time.Sleep(time.Millisecond)
				offices[i].issue(sent)
				time.Sleep(time.Millisecond)
				overWire(sent, received)
				clients[i].accept(received)
			}(i)
		}
		time.Sleep(10 * time.Millisecond)
	}
}

//go:noinline
func call(office *depot, result *permit) {
	done := make(chan *permit)
	go func() {
		p := &permit{}
		office.issue(p)
		done <- p
	}()
	*result = *<-done
}

func TestOneCall(t *testing.T) {
	offices := newDepots(3)
	chosen := block(offices, "permit")
	results := make([]permit, len(offices))
	for i, office := range offices {
		call(office, &results[i])
	}
	if !results[chosen].Valid {
		t.Fatal("refused")
	}
}

func TestRecord(t *testing.T) {
	all := newDepots(3)
	loads := make([]int, len(all))
	for i, d := range all {
		i := i
		d.onLoad = func() { loads[i]++ }
		d.load()
	}
	chosen := block(all, "load")
	for round := 0; loads[chosen] < 2; round++ {
		if round == 10 {
			t.Fatal("no second load")
		}
		for _, d := range all {
			d.load()
		}
		time.Sleep(10 * time.Millisecond)
	}
}

// The message of such a helper names no line.
//
//go:noinline
func Fatalf(t *testing.T, text string) {
	fmt.Println("Fatal:", text)
	t.FailNow()
}

type harbour struct {
	sync.Mutex
	arrived map[int]bool
	strict  bool
}

func (h *harbour) receive(out chan int) {
	for number := range out {
		h.Lock()
		h.arrived[number] = true
		h.Unlock()
	}
}

func (h *harbour) await(t *testing.T, d *depot) {
	for began := time.Now(); time.Since(began) < time.Second/10; time.Sleep(10 * time.Millisecond) {
		d.load()
		h.Lock()
		_, has := h.arrived[1]
		h.Unlock()
		if has {
			return
		}
	}
	if h.strict {
		Fatalf(t, "nothing arrived")
	}
}

func TestSleeper(t *testing.T) {
	defer func() {
		if !t.Failed() {
			fmt.Println("passed")
		}
	}()
	all := newDepots(1)
	block(all, "load")
	h := &harbour{arrived: map[int]bool{}, strict: true}
	out := make(chan int)
	go h.receive(out)
	go all[0].ship(out)
	time.Sleep(time.Millisecond)
	h.await(t, all[0])
}
