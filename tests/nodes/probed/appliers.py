"""appliers.py SEED: prints a Go program with a correct Raft, whose way of applying entries the seed chooses.

The program has no timers. Its argument switches on a bug in one follower: twice, skip, order, early, content,
lowered or overtaken. It prints how many entries its state machines got. The first line of the source names the choices.
"""
import random
import sys
from string import Template

seed = int(sys.argv[1])
rng = random.Random(seed)
OUTLETS = ['field', 'argument', 'select', 'interface', 'callback', 'pointer', 'batch', 'method', 'queue', 'try']
outlet = OUTLETS[seed % len(OUTLETS)]
sender = rng.choice(['applier', 'locked', 'spawned'])
snapshots = rng.choice(['flag', 'same index', 'blob', 'apart'])
is_call = outlet in ('interface', 'callback', 'method')
if is_call or outlet == 'batch':
    snapshots = 'apart'
is_hinted = rng.random() < 0.5
names = dict(zip(['Msg', 'Index', 'Command', 'Valid', 'out', 'Apply'],
                 ['ApplyMsg', 'CommandIndex', 'Command', 'CommandValid', 'applyCh', 'Apply'] if is_hinted else
                 [rng.choice(words.split()) for words in ['Note Parcel Event', 'At Slot Seq', 'Body What Load', 'Real Ok Plain',
                                                          'up sink tap', 'Take Run Feed']]))
choices = dict(outlet=outlet, sender=sender, snapshots=snapshots, hinted=is_hinted, origin=rng.choice([0, 1]),
               noops=rng.choice(['false', 'true']), keeps=rng.choice(['false', 'true']), content=rng.choice(['string', 'interface{}']),
               storage=rng.choice(['false', 'true']), victim=rng.choice([1, 2]), writes=rng.randint(2, 4))

element = {'pointer': '*$Msg', 'batch': '[]$Msg'}.get(outlet, '$Msg')
out_type = {'interface': 'Machine', 'callback': 'func(int, $content)', 'method': '*store'}.get(outlet, 'chan ' + element)
out = 'out' if outlet == 'argument' else 'rf.$out'
send = {
    'select': 'select {\ncase <-rf.never:\ncase rf.full <- m:\ncase rf.$out <- m:\n}',
    'try': 'for sent := false; !sent; runtime.Gosched() {\nselect {\ncase rf.$out <- m:\nsent = true\ndefault:\n}\n}',
    'queue': 'rf.queue <- m\n<-rf.passed',
    'pointer': 'rf.$out <- &m',
    'batch': 'rf.$out <- []$Msg{m}',
    'interface': 'rf.$out.$Apply(m)',
    'method': 'rf.$out.$Apply(m)',
    'callback': 'rf.$out(m.$Index, m.$Command)',
}.get(outlet, out + ' <- m')
make_out = {
    'interface': '&store{}',
    'method': '&store{}',
    'callback': rng.choice(['(&store{}).put', 'func(index int, command $content) { count(command != nothing && me >= 0) }']),
}.get(outlet, 'listen()')
fields = ['$Index int', '$Command $content', 'Peers int', 'Urgent bool'] + {
    'flag': ['$Valid bool', 'SnapshotIndex int'], 'same index': ['$Valid bool'], 'blob': ['Image []byte'], 'apart': []}[snapshots]
rng.shuffle(fields)
snapshot = {
    'flag': 'batch = append(batch, $Msg{SnapshotIndex: rf.lastIncludedIndex - 1 + $origin})',
    'same index': 'batch = append(batch, $Msg{$Index: rf.lastIncludedIndex - 1 + $origin})',
    'blob': 'batch = append(batch, $Msg{$Index: rf.lastIncludedIndex - 1 + $origin, Image: []byte("state")})',
    'apart': '',
}[snapshots]

SOURCE = '''package main

import (
    "fmt"
    "os"
    "runtime"
    "sync"
    "sync/atomic"
)

const follower, candidate, leader = 0, 1, 2

var bug = os.Args[len(os.Args)-1]
var nothing $content
var got atomic.Int32

type Entry struct {
    Term int
    Command $content
}

type $Msg struct {
    $fields
}

// Every node stores its entries, and the leader answers its clients. Neither is an apply.
type Record struct {
    Index int
    Command $content
}

type Answer Record

var records, answers = make(chan Record, 1000), make(chan Answer, 1000)

func count(isCommand bool) {
    if isCommand {
        got.Add(1)
    }
}

type Machine interface{ $Apply(m $Msg) }
type store struct{ last $content }

//go:noinline
func (s *store) $Apply(m $Msg) {
    s.put(m.$Index, m.$Command)
}

func (s *store) put(index int, command $content) {
    s.last = command
    count(command != nothing)
}

func listen() chan $element {
    c := make(chan $element)
    go func() {
        for m := range c {
            count($received.$Command != nothing)
        }
    }()
    return c
}

type Raft struct {
    mu sync.Mutex
    me, state, currentTerm, votedFor, commitIndex, lastApplied int
    lastIncludedIndex, lastIncludedTerm int
    log []Entry
    orders chan bool
    never, passed, taken chan bool
    queue, full chan $Msg
    armed bool
    $out_field
}

//go:noinline
func Make(me int, old *Raft, out $out_type) *Raft {
    rf := &Raft{me: me, currentTerm: old.currentTerm, votedFor: old.votedFor, log: append([]Entry{}, old.log...),
        lastIncludedIndex: old.lastIncludedIndex, lastIncludedTerm: old.lastIncludedTerm, commitIndex: old.lastIncludedIndex,
        orders: make(chan bool), taken: make(chan bool),
        passed: make(chan bool), queue: make(chan $Msg), full: make(chan $Msg), $out_value}
    go rf.applier(out)
    $forwarder
    return rf
}

//go:noinline
func (rf *Raft) change(f func()) {
    done := make(chan bool)
    go func() {
        rf.mu.Lock()
        f()
        rf.mu.Unlock()
        done <- true
    }()
    <-done
    os.Getppid()
}

func (rf *Raft) last() int { return rf.lastIncludedIndex + len(rf.log) - 1 }

func (rf *Raft) collect() (batch []$Msg) {
    if rf.lastApplied < rf.lastIncludedIndex {
        rf.lastApplied = rf.lastIncludedIndex
        $snapshot
    }
    end := rf.commitIndex
    if rf.armed && bug == "early" {
        end = rf.last()
    }
    for ; rf.lastApplied < end; rf.lastApplied++ {
        if command := rf.log[rf.lastApplied+1-rf.lastIncludedIndex].Command; command != nothing {
            batch = append(batch, $Msg{$Index: rf.lastApplied + $origin, $Command: command, Peers: 3, Urgent: rf.state == leader, $valid})
        }
    }
    if rf.armed && len(batch) > 1 {
        switch rf.armed = false; bug {
        case "twice":
            batch = append(batch, batch[len(batch)-1])
        case "skip":
            batch = batch[1:]
        case "order":
            batch[0], batch[1] = batch[1], batch[0]
        case "content":
            batch[0].$Command = batch[1].$Command
        }
    }
    return batch
}

//go:noinline
func (rf *Raft) hand(batch []$Msg, out $out_type) {
    for _, m := range batch {
        $send
    }
}

// The applier takes a batch at one order, and hands it over at the next.
func (rf *Raft) applier(out $out_type) {
    for range rf.orders {
        rf.mu.Lock()
        batch := rf.collect()
        if "$sender" == "locked" {
            rf.hand(batch, out)
            batch = nil
        }
        rf.mu.Unlock()
        rf.taken <- true
        <-rf.orders
        if "$sender" == "spawned" {
            done := make(chan bool)
            go func() { rf.hand(batch, out); done <- true }()
            <-done
        } else {
            rf.hand(batch, out)
        }
        rf.orders <- true
    }
}

func (rf *Raft) take() { rf.orders <- true; <-rf.taken }
func (rf *Raft) give() { rf.orders <- true; <-rf.orders; os.Getppid() }
func (rf *Raft) run() { rf.take(); rf.give() }

func (rf *Raft) add(e Entry) {
    rf.log = append(rf.log, e)
    if $storage {
        records <- Record{rf.last(), e.Command}
    }
}

func (rf *Raft) compact(index, term int) {
    rest := []Entry{{Term: term}}
    if index < rf.last() {
        rest = append(rest, rf.log[index+1-rf.lastIncludedIndex:]...)
    }
    rf.log, rf.lastIncludedIndex, rf.lastIncludedTerm = rest, index, term
}

var nodes [3]*Raft
var outs [3]$out_type
var head *Raft
var written int

func start(me int, old *Raft) {
    if old.orders == nil || !$keeps {
        outs[me] = $make_out
    }
    nodes[me] = Make(me, old, outs[me])
    nodes[me].change(func() {})
}

func replicate(to *Raft) {
    to.change(func() {
            if to.currentTerm < head.currentTerm {
                to.currentTerm, to.votedFor = head.currentTerm, -1
            }
            to.state = follower
            if to.last() < head.lastIncludedIndex {
                to.compact(head.lastIncludedIndex, head.lastIncludedTerm)
            }
            for to.last() < head.last() {
                to.add(head.log[to.last()+1-head.lastIncludedIndex])
            }
            to.commitIndex = head.commitIndex
        })
}

func elect(id, voter int) {
    head = nodes[id]
    head.change(func() { head.currentTerm, head.votedFor, head.state = head.currentTerm+1, id, candidate })
    v := nodes[voter]
    v.change(func() { v.currentTerm, v.votedFor, v.state = head.currentTerm, id, follower })
    head.change(func() { head.state = leader })
    if $noops {
        head.change(func() { head.add(Entry{Term: head.currentTerm}) })
    }
}

func write(followers ...int) {
    for i := 0; i < $writes; i++ {
        written++
        head.change(func() { head.add(Entry{head.currentTerm, fmt.Sprint("command ", written)}) })
    }
    for _, id := range followers {
        replicate(nodes[id])
        nodes[id].run()
    }
    head.change(func() {
            head.commitIndex = head.last()
            answers <- Answer{head.last(), head.log[len(head.log)-1].Command}
        })
    head.run()
    for _, id := range followers {
        replicate(nodes[id])
    }
}

func runAll() {
    for _, rf := range nodes {
        rf.run()
    }
}

func main() {
    for me := range nodes {
        start(me, &Raft{votedFor: -1, log: []Entry{{}}})
    }
    elect(0, 1)
    write(1, 2)
    runAll()
    nodes[$victim].armed = true
    write(1, 2)
    runAll()
    if bug == "lowered" {
        nodes[2].change(func() { nodes[2].commitIndex, nodes[2].lastApplied = 0, 0 })
    }
    start(1, nodes[1]) // It applies from the start.
    write(1, 2)
    runAll()

    elect(1, 0)
    write(0, 2)
    nodes[2].take() // This batch goes out after the node has installed a snapshot.
    write(0)
    head.change(func() { head.compact(head.commitIndex, head.currentTerm) })
    replicate(nodes[2])
    if bug == "overtaken" {
        var batch []$Msg
        nodes[2].change(func() { batch = nodes[2].collect() })
        nodes[2].hand(batch, outs[2])
    }
    nodes[2].give()
    write(0, 2)
    runAll()

    start(2, nodes[2]) // It begins with its snapshot.
    elect(0, 1)
    write(1, 2)
    runAll()
    for i := 0; i < 100; i++ {
        runtime.Gosched()
    }
    fmt.Println(got.Load())
}
'''
parts = dict(fields='\n'.join(fields), element=element, out_type=out_type, send=send, make_out=make_out, snapshot=snapshot,
             received='m[0]' if outlet == 'batch' else 'm', valid='$Valid: true' if '$Valid bool' in fields else '',
             out_field='' if outlet == 'argument' else '$out ' + out_type, out_value='' if outlet == 'argument' else '$out: out',
             forwarder='go func() {\nfor m := range rf.queue {\nrf.$out <- m\nrf.passed <- true\n}\n}()' * (outlet == 'queue'))
print('//', choices)
print(Template(Template(SOURCE).safe_substitute(parts)).substitute(names, **choices))
