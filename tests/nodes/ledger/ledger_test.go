package ledger

import (
	"flag"
	"fmt"
	"math/rand"
	"sync"
	"testing"
	"time"

	"github.com/anishathalye/porcupine"
)

var seed = flag.Int64("seed", 1, "chooses the model, the clock, the checker's function and the fault")

type input struct {
	Verb       uint8
	Slot, Data string
}

type output struct {
	Status string
	Data   string
	Count  int
}

type counted struct {
	count int
	data  string
}

const (
	get = iota
	put
	add
)

func apply(old string, in input) string {
	if in.Verb == put {
		return in.Data
	}
	return old + in.Data
}

// A shape is one way to tell porcupine about the same store.
type shape struct {
	name    string
	isKnown bool // DRD can tell reads and writes apart.
	initial interface{}
	step    func(state, in, out interface{}) (bool, interface{})
	output  func(Reply) interface{}
}

var shapes = []shape{
	{"string", true, "", func(state, in, out interface{}) (bool, interface{}) {
		return in.(input).Verb != get || out == state, apply(state.(string), in.(input))
	}, func(r Reply) interface{} { return r.Text }},
	{"struct", true, counted{}, func(state, in, out interface{}) (bool, interface{}) {
		s := state.(counted)
		if in.(input).Verb == get {
			return out.(output).Data == s.data, s
		}
		return true, counted{s.count + 1, apply(s.data, in.(input))}
	}, func(r Reply) interface{} { return output{"OK", r.Text, r.Writes} }},
	{"pointer", true, "", func(state, in, out interface{}) (bool, interface{}) {
		return in.(input).Verb != get || out.(*Reply).Text == state, apply(state.(string), in.(input))
	}, func(r Reply) interface{} { return &r }},
	{"brackets", false, "<>", func(state, in, out interface{}) (bool, interface{}) {
		s := state.(string)
		return in.(input).Verb != get || "<"+out.(string)+">" == s, "<" + apply(s[1:len(s)-1], in.(input)) + ">"
	}, func(r Reply) interface{} { return r.Text }},
}

type trial struct {
	mu         sync.Mutex
	ledger     *Ledger
	shape      shape
	clock      string
	began      time.Time
	ticks      int64
	operations []porcupine.Operation
	events     []porcupine.Event
}

func (t *trial) now() int64 {
	switch t.clock {
	case "wall":
		return time.Now().UnixNano()
	case "since":
		return int64(time.Since(t.began))
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	t.ticks++
	return t.ticks
}

func (t *trial) event(client int, kind porcupine.EventKind, id int64, value interface{}) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.events = append(t.events, porcupine.Event{ClientId: client, Kind: kind, Id: int(id), Value: value})
}

func (t *trial) do(client int, in input, fault string) string {
	call := t.now()
	if t.clock == "events" {
		t.event(client, porcupine.CallEvent, call, in)
	}
	reply := t.ledger.Do(Request{in.Slot, in.Data, in.Verb == add, fault})
	if t.clock == "events" {
		t.event(client, porcupine.ReturnEvent, call, t.shape.output(reply))
		return reply.Text
	}
	answer := t.now()
	op := porcupine.Operation{ClientId: client, Input: in, Output: t.shape.output(reply), Call: call, Return: answer}
	t.mu.Lock()
	defer t.mu.Unlock()
	t.operations = append(t.operations, op)
	return reply.Text
}

const (
	clients  = 3
	requests = 8
)

func (t *trial) crowd(random *rand.Rand, keys []string, round string) {
	var all sync.WaitGroup
	for client := 0; client < clients; client++ {
		all.Add(1)
		go func(client int, random *rand.Rand) {
			defer all.Done()
			for i := 0; i < requests; i++ {
				in := input{Verb: uint8(random.Intn(3)), Slot: keys[random.Intn(len(keys))]}
				if in.Verb != get {
					in.Data = fmt.Sprintf("%s%d%d", round, client, i)
				}
				t.do(client, in, "")
			}
		}(client, rand.New(rand.NewSource(random.Int63())))
	}
	all.Wait()
}

func (t *trial) model(keys []string) porcupine.Model {
	return porcupine.Model{
		Init: func() interface{} { return t.shape.initial },
		Step: t.shape.step,
		Partition: func(all []porcupine.Operation) (parts [][]porcupine.Operation) {
			for _, key := range keys {
				var part []porcupine.Operation
				for _, op := range all {
					if op.Input.(input).Slot == key {
						part = append(part, op)
					}
				}
				parts = append(parts, part)
			}
			return parts
		},
	}
}

func (t *trial) isLinearizable(keys []string, isVerbose bool) bool {
	if t.clock == "events" {
		return porcupine.CheckEvents(t.model(keys), t.events)
	}
	if !isVerbose {
		return porcupine.CheckOperations(t.model(keys), t.operations)
	}
	result, _ := porcupine.CheckOperationsVerbose(t.model(keys), t.operations, time.Minute)
	return result == porcupine.Ok
}

// run makes a history in which exactly one read may be wrong, and prints what is true of it. Small seeds cover all
// shapes, clocks and faults.
func run(isFaulty bool) bool {
	random := rand.New(rand.NewSource(*seed))
	choose := func(step int64) int { return int(*seed+*seed/4*step) % 4 }
	t := &trial{ledger: New(random.Intn(2) == 0), shape: shapes[choose(0)], began: time.Now()}
	t.clock = []string{"wall", "since", "counter", "events"}[choose(1)]
	fault := []string{"stale", "lost", "twice", "gap"}[(choose(2)+int(*seed/16))%4]
	keys := []string{"x", "y", "z"}[:1+random.Intn(3)]
	if t.clock == "events" {
		keys = keys[:1]
	}
	if !isFaulty {
		fault = ""
	}

	t.crowd(random, keys, "a")
	key, reader, writer := keys[random.Intn(len(keys))], random.Intn(clients), random.Intn(clients)
	t.do(writer, input{put, key, "one"}, "")
	t.do(writer, input{get, key, ""}, "")
	t.do(writer, input{add, key, "two"}, "")
	t.do(writer, input{add, key, "six"}, "")
	got := t.do(reader, input{get, key, ""}, fault)
	t.crowd(random, keys, "b")

	fmt.Printf("truth: shape=%s known=%t clock=%s fault=%s key=%s reader=c%d writer=c%d answer=%s operations=%d\n",
		t.shape.name, t.shape.isKnown, t.clock, fault, key, reader, writer, got, 2*clients*requests+5)
	return t.isLinearizable(keys, random.Intn(2) == 0)
}

func TestFaulty(t *testing.T) {
	if !run(true) {
		t.Fatal("history is not linearizable")
	}
}

// The history is right, and the test fails for another reason.
func TestCorrect(t *testing.T) {
	if run(false) {
		t.Fatal("history is linearizable")
	}
}

// The test expects porcupine to reject the history, and then fails for another reason.
func TestExpected(t *testing.T) {
	isGood := run(true)
	fmt.Println("linearizable:", isGood)
	if isGood {
		t.Fatal("history is linearizable")
	}
	t.Fatal("something else")
}

func TestLater(t *testing.T) {
	isGood := run(true)
	time.Sleep(time.Second)
	if !isGood {
		t.Fatal("rejected")
	}
}

func TestLingering(t *testing.T) {
	if !run(true) {
		time.Sleep(time.Second)
		t.Fatal("rejected")
	}
}

func TestElsewhere(t *testing.T) {
	isGood := make(chan bool)
	go func() { isGood <- run(true) }()
	if !<-isGood {
		t.Fatal("rejected")
	}
}

// A read misses the operation that cleared a register. That is a put of 0 for an even seed, and else a delete.
func TestZero(t *testing.T) {
	type input struct {
		Verb, Password string
		Number         int
	}
	model := porcupine.Model{
		Init: func() any { return 0 },
		Step: func(state, in, out any) (bool, any) {
			if in.(input).Verb == "get" {
				return out == state, state
			}
			return true, in.(input).Number
		},
	}
	verb := []string{"write", "delete"}[*seed%2]
	fmt.Printf("truth: verb=%s\n", verb)
	if !porcupine.CheckOperations(model, []porcupine.Operation{
		{Input: input{"write", "made-up", 5}, Call: 1, Output: 0, Return: 2},
		{Input: input{verb, "made-up", 0}, Call: 3, Output: 0, Return: 4},
		{Input: input{"get", "made-up", 0}, Call: 5, Output: 5, Return: 6},
	}) {
		t.Fatal("rejected")
	}
}
