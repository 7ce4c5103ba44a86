#!/bin/sh
# The commands of the README, and of the other pages that use its example, print what the pages show.
#   readme.sh BUILD SCRATCH
# long: two searches and forty recordings of a Go test
here=$(cd "$(dirname "$0")" && pwd)
command -v go >/dev/null || { echo "no go: see tests/lib/packages.sh"; exit 77; }
[ "$(uname -m)" = x86_64 ] || exit 77
. "$here/lib.sh"
. "$here/guide.inc"
export GOFLAGS='' GOTOOLCHAIN=local DRD_STORE="$scratch/store" DEBUGINFOD_URLS=''

# The searches count runs, because a time limit would depend on the machine's load.
counted='drd catch=>drd catch --jobs 1 --runs 1000'
examples
follow README.md "$counted"

cd docs/examples/raft
follow docs/drd-probe.md
follow docs/drd-why.md
follow 'docs/drd-diff.md#' 'fixed.test @=>fixed.test @~1' # It fixes the bug. The caught run came before the recorded one.
expect 0 "$drd" verify @ -- go test
grep -q '^CURED' out || wrong "the example has another bug than the one that it names"
cd "$scratch"

examples
follow 'docs/drd-simulate.md#'
follow 'docs/drd-explore.md#' 'drd explore=>drd explore --jobs 1'

# The README has tried this catch, so the shrunk run stands for its run.
follow 'docs/probe-files.md#' 'drd catch -- go test=>drd explain'
grep -q '^node n \*Raft' docs/examples/raft/drd.probes || wrong "the guess was not kept"
leave
