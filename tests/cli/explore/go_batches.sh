#!/bin/sh
# Trials of a Go test share a process, and only a run in its own process is a finding.
#   go_batches.sh BUILD SCRATCH
# long: it builds a Go test, and searches it several times
# needs: go
here=$(cd "$(dirname "$0")" && pwd)
[ "$(uname -m)" = x86_64 ] || exit 77
command -v go >/dev/null || { echo "no go: see tests/lib/packages.sh"; exit 77; }
. "$here/../catch/projects/lib.sh"
export GOFLAGS='' GOTOOLCHAIN=local CGO_ENABLED=0 BUG=vote
project own
cat >trial_test.go <<'END'
package ledger

import (
	"os"
	"strconv"
	"testing"
	"time"
)

var trial int
var began = float64(time.Now().Nanosecond()) / 1e9

// Each trial has another leader and another entry in term 1.
func TestTrial(t *testing.T) {
	trial++
	mode := os.Getenv("MODE")
	if trial > 1 && mode == "once" {
		t.Fatal("already registered")
	}
	if trial > 1 && mode == "lazy" {
		return
	}
	time.Sleep(time.Second)
	if clock, err := strconv.ParseFloat(mode, 64); err == nil && (trial == 16 || began >= clock && began < clock+0.01) {
		rivals()
		return
	}
	a, b, c := cluster()
	if trial%2 == 0 {
		a, b = b, a
	}
	elect(a, 1, b)
	write(a, strconv.Itoa(trial), b, c)
}
END
go test -c -o ledger.test

search() { # STATUS MODE [OPTION]...
    wanted=$1 mode=$2
    shift 2
    expect "$wanted" env MODE="$mode" "$drd" explore -j 1 --chaos none --runs 24 --json "$@" -- \
        ./ledger.test -test.run TestTrial -test.count "${count-1}"
}

search 0 steady
holds '.runs == 24 and .counts.healthy == 24 and .batched == 16 and .unconfirmed == null'
search 0 steady --resume --runs 41
holds '.runs == 41 and .resumed == 24 and .batched == 32'
search 0 lazy
holds '.runs == 24 and .batched == 0 and .unconfirmed == null'

# A violation in the last trial, which one later seed shows alone. The test knows that seed by its clock.
clock=$(jq -r 'select(.seed > 9) | .plan' "$DRD_STORE"/explore/*/journal | sed -n 's/^clock \(0\.[1-8]\)/\1/p' | head -n 1)
search 1 "$clock" --until failure
holds '.batched == 0 and .unconfirmed == null and .counts.violation == 1'
grep '"trials"' "$DRD_STORE"/explore/*/journal | grep -q T01 || wrong "the batch did not see the violation"
found=$(jq -c '.groups | map([.fingerprint, .seed])' out)
fingerprint=$(jq -r '.groups[0].fingerprint' out)
eval "\"\$drd\" $(jq -r '.groups[0].reproduce | ltrimstr("drd ")' out)" >out 2>err
expect 1 "$drd" triage --no-source @
has "$fingerprint"
export DRD_SLOW=trials
search 1 "$clock" --until failure
holds "(.groups | map([.fingerprint, .seed])) == $found"
! grep -q '"trials"' "$DRD_STORE"/explore/*/journal || wrong "DRD_SLOW has left a batch"
unset DRD_SLOW

# The rest needs no Raft.
: >drd.probes
search 0 once
holds '.runs == 24 and .counts.healthy == 24 and .groups == [] and (.unconfirmed | contains("already registered"))'
"$drd" explain "$(jq -r '.unconfirmed | sub(".*drd explain "; "")' out)" >screen || true
has 'already registered' screen
count=2
search 0 steady
holds '.runs == 24 and .batched == 0'
leave
