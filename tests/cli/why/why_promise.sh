#!/bin/sh
# After a workload's broken promise, the first screen and drd why show the service's own line.
#   why_promise.sh BUILD SCRATCH
# long: it builds a service, and follows the values of its replays
# needs: curl go
here=$(cd "$(dirname "$0")" && pwd)
. "$here/../lib.sh"
[ "$(uname -m)" = x86_64 ] && command -v go >/dev/null && command -v curl >/dev/null || exit 77
cp "$here"/../../../docs/examples/service/go.mod .

# The manual's service gets one bug for each of some keys.
sed -e 's|^\t\t\terr = node.Apply(.*|\t\t\tif key == "queued" {\n\t\t\t\tgo node.Apply(entry, time.Second)\n\t\t\t\tjson.NewEncoder(w).Encode(true)\n\t\t\t} else if applied := node.Apply(entry, time.Second); key != "silent" {\n\t\t\t\terr = applied.Error()\n\t\t\t}|' \
    -e 's|^\tm.pairs\[c.Key\] = c.Value|&\n\tif c.Key == "purge" {\n\t\tdelete(m.pairs, "kept")\n\t}|' \
    "$here"/../../../docs/examples/service/main.go >main.go
go mod tidy >out 2>&1 || exit 77
go build -buildvcs=false -o kv .
line_of() { echo "main.go:$(grep -n -F -m 1 "$1" main.go | cut -d: -f1),"; }

cat >scene.sh <<'END'
for n in 1 2 3; do DRD_NODE=n$n ./kv $n 800$n 2>/dev/null & done
ask() { node=$1 key=$2; shift 2; curl -fs --noproxy '*' "$@" "http://127.0.0.1:800$node/keys/$key"; }
put() { ask $leader "$1" -X PUT -d "$2"; }
leader=1
until sleep 1 && put first value-1-end; do leader=$((leader % 3 + 1)); done
other=$((leader % 3 + 1))
[ "$1" = kept ] || drd fault cut n$leader
put "$1" value-2-end >/dev/null
if [ "$1" = kept ]; then put purge value-3-end; sleep 1; else sleep 6; fi
ask $other "$1" | grep -q value-2 || echo "DRD broken durable data=value-2-end: the write is gone"
END

# lose KEY: leaves the first screen in `screen`, and the answer of drd why in `out`.
lose() {
    name=$1
    PATH=$(dirname "$drd"):$PATH expect 1 "$drd" simulate --seed 1 -o "$name.drd" -- sh scene.sh "$name"
    expect 1 "$drd" explain "$name.drd"
    sed -E '/^[A-Z]{4,} /,$d' out | tr -s ' \n' '  ' >screen
    expect 0 "$drd" why "$name.drd"
}
shows() {
    for pattern; do
        grep -q -e "$pattern" screen || wrong "$name: no '$pattern' in: $(cat screen)"
    done
}
starts_at() {
    shows "--> $(line_of "$1")" 'drd why'
    grep -q "^ 1 $(line_of "$1")" out || wrong "$name: drd why does not start at $1"
}

# net/http sends these bytes after the handler has returned.
lose queued
shows 'writes "value-2-end" to queued on n' 'answers "true".* <-- too early' 'gets queued from n'
starts_at 'Encode(true)'

# No line of the service makes a byte of this answer.
lose silent
grep -q '^ 1 main.go:[0-9]*, in main.func1' out || wrong "drd why does not start in the handler"
shows '--> main.go:[0-9]*, in main.func1' 'answers 200.* <-- too early'

lose kept
shows 'gets kept from n.* <-- missed' 'stop at the read'
starts_at 'io.WriteString(w, value)'
grep -q -- "- \"kept\" *$(line_of 'delete(m.pairs' | tr -d ,) " out || wrong "the key's history lacks the deletion"
! grep -q '"first"\|"purge"' out || wrong "the history has other keys"

# A deferred function runs between a node's fault and its exit.
mkdir fault
cat >fault/main.go <<'END'
package main

import "os"

var state *int

func main() {
	defer func() { os.Chdir(".") }()
	os.Exit(*state)
}
END
go build -buildvcs=false -o faulty ./fault
expect 1 "$drd" simulate -o fault.drd -- sh -c 'echo DRD ready; DRD_NODE=n1 ./faulty; sleep 1; echo DRD broken recovers: no write'
expect 0 "$drd" why fault.drd
grep -q '^ 1 main.go:9,' out || wrong "drd why does not start at the fault"
leave
