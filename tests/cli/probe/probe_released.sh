#!/bin/sh
# Commands that a node releases after it has applied them, and commands in builds with unusual debug information.
# long: it builds a C++ program several times
# needs: cxx
nodes=$(cd "$(dirname "$0")/../../nodes/probed/native" && pwd)
[ "$(uname -m)" = x86_64 ] || exit 77
. "$(dirname "$0")/../lib.sh"

build() {
    compiler=$1
    shift
    expect 0 "$compiler" -std=c++17 -g -c "$@" "$nodes/released.cc"
    expect 0 "$compiler" -pthread -o node ./*.o
}

# answers FILTER COMMAND...
answers() {
    filter=$1
    shift
    rm -f run.drd
    "$drd" simulate --seed 1 -o run.drd -- env ENTRIES=9 "$@" >out 2>err || true
    "$drd" explain --json --no-source run.drd >out 2>err || true
    jq -e "$filter" out >/dev/null || wrong "$*: not $filter: $(jq -c '[.verdict, .not_seen]' out)"
}

healthy='.verdict.status == "none" and .rule_breaks == []'
diverged='.verdict.status == "violated" and (.verdict.text | test("at index 2"))'
mentions() { echo "(.not_seen | any(test(\"$1\")))"; }

# compares VARIABLE...: no false alarm, and the wrong command is still found.
compares() {
    answers "$healthy" "$@" ./node
    answers "$diverged" "$@" ./node bug
}

build c++
answers "$healthy and ($(mentions released) | not)" ./node
answers "$diverged" LATE=3 ./node bug
compares RELEASE=move
compares RELEASE=strtok DISTANCE=1
compares RELEASE=zero DISTANCE=5
compares RELEASE=free
answers "$healthy and $(mentions 'may have released .*: 9')" RELEASE=move LATE=2 ./node
answers '.verdict.text | test("violated at index 3")' RELEASE=overwrite DISTANCE=2 ./node

# The same holds for a file that is no guess, and for one without the commit index.
expect 0 "$drd" probe --guess run.drd
grep -vx guessed out >written
cp written drd.probes
compares RELEASE=move
grep -v '^ *commit ' written >drd.probes
answers '.verdict.status != "violated" and .rule_breaks == []' RELEASE=move ./node
rm drd.probes

build c++ -D_GLIBCXX_USE_CXX11_ABI=0 -fdebug-types-section
compares
build c++ -D_GLIBCXX_DEBUG -gsplit-dwarf
compares
rm released.dwo
refuse 5 '*cannot read released.dwo*without -gsplit-dwarf*' "$drd" probe --guess run.drd
if command -v clang++ >/dev/null; then
    build clang++
    compares
fi

# A command of an unknown type is not compared, and DRD says so.
printf '#include <string>\nstruct Text { virtual void key(); std::string text; };\nvoid Text::key() {}\n' >library.cc
expect 0 c++ -c library.cc
build g++ -DLIBRARY_CLASS
answers "$(mentions 'type of e.command; build with -femit-class-debug-always')" ./node bug
cp written drd.probes
answers "$(mentions 'content of entries: the debug information')" ./node bug
leave
