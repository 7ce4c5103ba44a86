#!/bin/sh
# After a plain `go test`, gdb and delve start at the failed assertion with its variables.
#   debug_go.sh BUILD SCRATCH
# long: builds a Go test, and links it again for each debugger
here=$(cd "$(dirname "$0")" && pwd)
. "$here/lib.sh"
. "$here/gdb.inc"
command -v go >/dev/null && command -v dlv >/dev/null || { echo "no go or no dlv: see tests/lib/packages.sh"; exit 77; }
[ "$(uname -m)" = x86_64 ] || { echo "only x86-64 goes back"; exit 77; }
export GOCACHE="$1/tests/nodes/gocache" GOFLAGS= GO111MODULE=on CGO_ENABLED=0 TERM=dumb XDG_CONFIG_HOME="$PWD/config"

mkdir kv
cp "$here/../nodes/debugged_test.go" kv/kv_test.go
printf 'module kv\ngo 1.19\n' >kv/go.mod
fails=$(grep -n '// fails' kv/kv_test.go | cut -d : -f 1)
corrupts=$(grep -n '// corrupts' kv/kv_test.go | cut -d : -f 1)
(cd kv && go test -run none . >/dev/null) # The compiler need not be recorded.
(cd kv && "$drd" record -o ../go.drd -- go test -count=1 . >../out 2>../err) || true
event=$("$drd" explain --json go.drd | jq -r .failure.event)

debug "go.drd@$event" 'print t.common.name' "drd-watch '\\''kv.leader'\\''.term" reverse-continue 'print round' delete "drd-goto $event"
says "fails here, and prints that at $event" "^#0 .* kv.TestTerm (.*kv_test.go:$fails\$" '"TestTerm"' '^Old value = -1' '^New value = 7' \
    "^$corrupts" '= 13$' "^$event  .*write"

run=delve
printf '%s\n' 'print t.common.name' 'print leader.term' next exit |
    timeout 120 "$drd" replay "go.drd@$event" --dlv --dlv-args --allow-non-terminal-interactive=true >out 2>&1 || wrong "delve: $?"
says "^=> *$fails:" '"TestTerm"' '[-]1$' "^=> *$((fails + 2)):"

# At any other event, gdb selects the program's own frame.
last=$("$drd" log go.drd --node "${event%@*}" | sed -n '$s/ .*//p')
debug "go.drd@$last"
says '^#[1-9].* main.main '

# With another source, only Go's own table is used.
sed -i '1i // one more line' kv/kv_test.go
debug "go.drd@$event"
says 'no variables: .*go test -c' "kv.TestTerm  .*kv_test.go:$fails\$"
leave
