#!/bin/sh
# The three tests of docs/first-test.md, in docs/examples/kv: each fails, and is explained in the words of the page.
#   first_test.sh BUILD SCRATCH
page=$(cd "$(dirname "$0")/../.." && pwd)/docs/first-test.md
. "$(dirname "$0")/lib.sh"
export DRD_PAGER= DEBUGINFOD_URLS= GOCACHE="$scratch/../go-cache" GOFLAGS= GOTOOLCHAIN=local PORT=$((20000 + $$ % 10000))

# same: without the numbers and times of a run, and what a terminal or a folder adds.
same() {
    sed 's/^    //; s/[^ ]*@[0-9]*$//; s/[0-9.]* [mu]\{0,1\}s\b/TIME/; s/, [0-9.]* ms before.*//; s|  /[^ ]*/|  |; s/ *$//'
}

# explains WORDS COMMAND...: it fails, and the lines that the page shows below "$ drd explain" of this test are said.
explains() {
    words=$1
    shift
    "$drd" record -- "$@" >said 2>&1 </dev/null && wrong "$*: it does not fail"
    "$drd" explain >out 2>err </dev/null || true
    same <out >real
    awk -v words="$words" 'index($0, words) { inside = 1 } inside && /^ *\.\.\.$|^$/ { exit } inside' "$page" | same >shown
    [ -s shown ] || wrong "docs/first-test.md does not show: $words"
    while read -r line; do
        grep -qF -- "$line" real || wrong "$*: docs/first-test.md shows what is not said: $line"
    done <shown
}

cp -R "${page%/*}"/examples/kv/* .
if cc -g -o kv_test kv_test.c 2>err; then explains 'FAILED     kv_test.c:' ./kv_test; fi
if /usr/bin/python3 -c 'import sys; sys.exit(sys.version_info[:2] != (3, 11))'; then
    mkdir bin
    ln -s /usr/bin/python3 bin/python3
    PATH=$scratch/bin:$PATH
    explains 'FAILED     test_kv.py:' python3 test_kv.py
fi
cd go
if command -v go >/dev/null && go test -c -o kv.test . 2>err; then explains 'FAILED     TestBoth' ./kv.test; fi
cd ..
leave
