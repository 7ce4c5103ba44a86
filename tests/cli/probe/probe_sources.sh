#!/bin/sh
# drd probe finds what exists: in a separate debug file, in another unit's classes, and in lines of optimized Go.
# long: it needs Go
# needs: cxx go
[ "$(uname -m)" = x86_64 ] || exit 77
sources=$(cd "$(dirname "$0")/probe_sources" && pwd)
. "$(dirname "$0")/../lib.sh"
cp "$sources"/* .

has_term() {
    expect 0 "$drd" record -o "$1.drd" -- "./$1"
    expect 0 "$drd" probe "$1.drd" 'visit s->term'
    grep -q 'term *= *7' out || wrong "$1: the field was not read"
}

# The compiler describes a class only in the unit of its first virtual function.
c++ -g -c main.cc server.cc
c++ -o whole main.o server.o
has_term whole

mkdir .debug
objcopy --only-keep-debug whole .debug/symbols
objcopy --strip-debug --add-gnu-debuglink=.debug/symbols whole stripped
has_term stripped

c++ -o half main.o server.cc
expect 0 "$drd" record -o half.drd -- ./half
"$drd" probe half.drd 'visit s->term' >out 2>err || true
grep -q 'does not list all fields' out err || wrong "a field that exists is denied"

# Each marked line says how often it runs.
command -v go >/dev/null || leave
for flags in '' -w; do
    CGO_ENABLED=0 go build -ldflags="$flags" -o lines lines.go
    expect 0 "$drd" record -o "lines$flags.drd" -- ./lines
    grep -n '// runs' lines.go | sed 's/:.* / /' >wanted
    while read -r line count; do
        hits=$("$drd" probe --json "lines$flags.drd" "lines.go:$line" 2>err | wc -l)
        [ "$hits" -eq "$count" ] || wrong "lines.go:$line ran $count times, but has $hits hits with flags '$flags'"
    done <wanted
done
leave
