#!/bin/sh
# TLS in a stripped Go program and in forked children, and what is reported if it cannot be decrypted.
# long: builds a Go program, and records three more runs than cli/tls
sources=$(cd "$(dirname "$0")/../nodes/tls" && pwd)
[ "$(uname -m)" = x86_64 ] && command -v go >/dev/null && command -v openssl >/dev/null || exit 77
/usr/bin/python3 -c 'import ssl, asyncio' || exit 77
GOCACHE=$(go env GOCACHE)
export GOCACHE
. "$(dirname "$0")/lib.sh"
. "$sources/lib.sh"

# not_decrypted RUN REASON
not_decrypted() {
    expect 2 "$drd" explain "$1"
    tr -s ' \n' ' ' <out | grep -q "TLS traffic that could not be decrypted: $2" || wrong "$1: wanted $2"
}

go build -tags netgo -ldflags='-s -w' -o server "$sources/server.go"
MASK=--no-mask talk go.drd ./server 8
cp go.drd gone.drd
is_read go.drd
talk fork.drd /usr/bin/python3 node.py fork
is_read fork.drd

CIPHERS=ECDHE-ECDSA-AES128-SHA talk cbc.drd ./server 2
not_decrypted cbc.drd 'n2 uses a library or cipher that DRD does not read'

# The stored plain text needs no program. Without it, the client's keys are enough.
rm server
"$drd" log go.drd | grep -q AppendEntries || wrong "the plain text was not stored"
is_read gone.drd
leave
