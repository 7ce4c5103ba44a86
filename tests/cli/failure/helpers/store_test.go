// A comment names each line that DRD should show.
package store

import (
	"fmt"
	"testing"
)

type nodeLogger struct{ counts map[string]int }

func (l *nodeLogger) emit(level, text string) {
	l.counts[level]++ // TestBroken
	panic(text)
}

func (l *nodeLogger) Panicf(format string, values ...interface{}) {
	l.emit("panic", fmt.Sprintf(format, values...))
}

type raftLog struct{ last int }

func (l *raftLog) commitTo(index int) {
	if index > l.last {
		panic("commit beyond the log") // TestLog
	}
}

func fatal() {
	panic("no caller") // TestAlone
}

func TestPanicf(t *testing.T) {
	logger := nodeLogger{map[string]int{}}
	logger.Panicf("term %d is stale", 4) // TestPanicf
}

func TestBroken(t *testing.T) {
	new(nodeLogger).Panicf("no map")
}

func TestLog(t *testing.T) {
	new(raftLog).commitTo(2)
}

func TestAlone(t *testing.T) {
	go fatal()
	select {}
}

func requireTerm(t *testing.T, term int) {
	if term != 2 {
		t.Errorf("wrong term: got %d, want 2", term)
	}
}

func TestRequire(t *testing.T) {
	requireTerm(t, 3) // TestRequire
}
