#!/bin/sh
# drd why on a Raft in Go, with all nodes in one process.
#   why_go.sh BUILD SCRATCH
# long: it needs Go
# needs: go
root=$(cd "$(dirname "$0")/../../.." && pwd)
. "$(dirname "$0")/../lib.sh"
[ -x "$1/drd_machine" ] || { echo "drd_machine was not built" && exit 77; }
command -v go >/dev/null || { echo "no go: see tests/lib/packages.sh" && exit 77; }
export DRD_STORE="$scratch/store"

enter_project
cp "$root"/docs/examples/raft/* .
go test -c
expect 1 "$drd" explore --jobs 1 --until failure -- ./raft.test
expect 0 "$drd" why
[ "$(wc -l <out)" -le 40 ] || wrong "more than 40 lines"
has '^ 1 raft.go:144, in \(\*Raft\).RequestVote .* n[0-9]@'
has 'raft.go:143, .*\(led to 1\)'
step=$(awk '$1 == 1 { print $NF; exit }' out)
expect 0 "$drd" why "$step"
has '144\| r.votedFor = args.CandidateID'
expect 0 "$drd" why "$step" vote
has '^ 1 raft.go:144,'
leave
