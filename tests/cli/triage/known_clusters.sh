#!/bin/sh
# Each cluster's violation is a failure of its own, and so is each failed test.
#   known_clusters.sh BUILD SCRATCH
# long: it builds a Go test, and guesses the probes of each run
# needs: go
here=$(cd "$(dirname "$0")" && pwd)
[ "$(uname -m)" = x86_64 ] || exit 77
command -v go >/dev/null || { echo "no go: see tests/lib/packages.sh"; exit 77; }
. "$here/../catch/projects/lib.sh"
export GOFLAGS='' GOTOOLCHAIN=local CGO_ENABLED=0 BUG=vote,cut
project own
mkdir ../.git
cat >zz_test.go <<'END'
package ledger

import (
	"testing"
	"time"
)

func TestFirst(t *testing.T)  { TestRivals(t); t.Error("two members lead") }
func TestSecond(t *testing.T) { TestRivals(t); t.Error("the clients disagree") }
func TestPause(t *testing.T)  { time.Sleep(50 * time.Millisecond) }
func TestSum(t *testing.T)    { t.Run("cents", func(t *testing.T) { t.Error("a cent is missing") }) }
func TestHangs(t *testing.T)  { TestRivals(t); time.Sleep(time.Hour) }

func TestOverwrite(t *testing.T) {
	_, b, c := duplicate()
	elect(c, 2, b)
	write(c, "other", b)
}
END
go test -vet=off -c -o ledger.test

# run NAME TESTS
run() {
    "$drd" simulate --seed 1 -o "$1.drd" -- ./ledger.test -test.timeout 5s -test.run "^Test($2)\$" >out 2>err || true
}

accept() {
    "$drd" triage --no-source --json "$1.drd" | jq -r '.groups[].fingerprint.value' >known.txt
}

# gate STATUS NAME
gate() {
    expect "$1" "$drd" triage --no-source --json --known known.txt "$2.drd"
}

run twice 'First|Second'
accept twice
[ "$(sed 's/.*-//' known.txt | xargs)" = 'T01 CHECK CHECK' ] || wrong "one bug and two tests: $(cat known.txt)"
sed -i /CHECK/d known.txt
gate 1 twice
holds '.new == 2'

run two 'Rivals|Overwrite'
gate 1 two
holds '[.groups[] | [.state, .kind, .fingerprint.value[-3:]]] == [["new", "violation", "T10"], ["known", "violation", "T01"]]'
expect 1 "$drd" explain --no-source --json two.drd
holds '.other_failures | length == 1 and (.[0].text | contains("violated"))'

run apart 'Rivals|Pause|Sum'
gate 1 apart
holds '.new == 1 and .groups[0].tests == ["TestSum/cents"]'
run sum Sum
accept sum
gate 1 apart
holds '.new == 1 and .groups[0].kind == "violation"'

BUG=none
run hang Hangs
gate 1 hang
holds '.groups[0].fingerprint | (.value | endswith("-HANG")) and (.text | contains("TestHangs"))'
leave
