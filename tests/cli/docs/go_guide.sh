#!/bin/sh
# The commands of docs/go.md, and of the other pages that use its example, print what the pages show.
#   go_guide.sh BUILD SCRATCH
# long: two searches and forty recordings of a Go test
# needs: go
here=$(cd "$(dirname "$0")" && pwd)
command -v go >/dev/null || { echo "no go: see tests/lib/packages.sh"; exit 77; }
[ "$(uname -m)" = x86_64 ] || exit 77
. "$here/../lib.sh"
. "$here/guide.inc"
export GOFLAGS='' GOTOOLCHAIN=local DRD_STORE="$scratch/store" DEBUGINFOD_URLS=''

examples
follow_go_guide
follow 'docs/drd-catch.md#' --outputs=go_guide.json
follow 'docs/drd-verify.md#' --outputs=go_guide.json

cd docs/examples/raft
cmp -s raft.go "$root/docs/examples/raft/raft.go" || wrong "the other pages need the example's bug"
follow docs/drd-why.md

DRD_PAGER='' NO_COLOR=1 script -qec "stty cols 80; '$drd' explain 2>err" /dev/null </dev/null | tr -d '\r' >out
grep -q ' > n2@[0-9]*\.[0-9]*  *voted for n0 ' out && ! grep -q 'raft.test#' out || wrong "the chain does not use the screen's names"
cd "$scratch"
follow 'docs/drd-diff.md#' 'drd catch -- go test=>true' # @ is the guide's caught run.

examples
follow 'docs/drd-simulate.md#'
sed -n '/^## Plans/,/^## /s/^    //p' "$root/docs/drd-simulate.md" >plan
"$drd" simulate --plan plan -- docs/examples/raft/raft.test >out 2>err || [ $? = 1 ] || wrong "the page's plan is refused"
follow 'docs/drd-explore.md#' 'drd explore=>drd explore --jobs 1'

# The guide has tried this catch, so the shrunk run stands for its run.
follow 'docs/probe-files.md#' 'drd catch -- go test=>drd explain'
leave
