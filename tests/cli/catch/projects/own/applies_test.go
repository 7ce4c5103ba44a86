//go:build applies

package ledger

import (
	"os"
	"strconv"
	"testing"
)

// The run is longer than the part from which a search guesses. LATE names what happens only after that part.
func TestLong(t *testing.T) {
	const early, all = 250, 300
	late := os.Getenv("LATE")
	a, b, c := cluster()
	for _, m := range []*member{a, b, c} {
		m.machine = make(chan applied, all)
	}
	if late == "election" {
		for term := 1; term <= 1500; term++ {
			a.stand(term)
		}
	}
	elect(a, a.term+1, b)
	for index := 1; index <= all; index++ {
		write(a, strconv.Itoa(index), b, c)
		for _, m := range []*member{a, b, c} {
			m.apply(index)
			if late == "snapshots" && index > early && index%10 == 0 {
				m.compact(index - 1)
			}
		}
	}
}
