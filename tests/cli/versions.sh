#!/bin/sh
# drd explain compares the nodes' versions, names the entry at which they crashed, and sees who disagrees about TLS.
#   versions.sh BUILD SCRATCH
here=$(cd "$(dirname "$0")" && pwd)
. "$here/lib.sh"
[ -x /usr/bin/python3 ] || exit 77

build() { cc -I"$here/../../include" -Wl,--build-id -DBANNER="\"$2\"" -o "$1" "$here/versions/node.c"; }
build kv-1.9 'kv version 1.9.0'
build kv-1.10 'kv version 1.10.0'
build kv.old hello
mkdir copy && cp kv-1.9 copy/kv

explain() { "$drd" explain --no-source --no-passing run.drd 2>err | tr -s ' \n' ' ' >out; }
says() { grep -qE "$1" out || wrong "no '$1'"; }
omits() { ! grep -qE "$1" out || wrong "'$1'"; }
# scene NODE=COMMAND...: runs them one after the other, and fails.
scene() {
    rm -f run.drd
    expect 1 "$drd" record -o run.drd -- sh -c 'for start; do DRD_NODE=${start%=*} ./${start#*=}; done; exit 1' sh "$@"
    explain
}

scene n1=kv-1.9 n2=copy/kv n3=kv-1.9 n1=copy/kv
omits 'POSSIBLE|applying'

scene n1=kv-1.9 n2=copy/kv n3=kv-1.9 n3=kv-1.10 n3=kv-1.10
says 'POSSIBLE .*n3 was upgraded from kv 1.9.0 to kv 1.10.0'
says 'n1 and n2 run kv 1.9.0. n3 runs kv 1.10.0'
omits 'the program'

scene n1=kv-1.9 n2=kv.old
says 'n1 runs the build [0-9a-f]{12}\. n2 runs the build'

scene n1=kv-1.10 n2=kv-1.10 'n1=kv-1.9 apply' 'n2=kv-1.9 apply' 'n2=kv-1.9 apply'
says '^error[^ ]* n1 and n2 crashed while applying entry 2: "rename a b" .term 1.'
says 'n2 crashed there again'
says 'n1 and n2 were downgraded from kv 1.10.0 to kv 1.9.0'

scene 'n1=kv-1.9 other' 'n2=kv-1.9 other'
omits applying

tls() {
    rm run.drd
    expect 1 "$drd" record -o run.drd -- /usr/bin/python3 -S "$here/versions/tls.py" "$1"
    explain
}
tls missing && says 'POSSIBLE n2 connects to [0-9.:]* without TLS, but n1 expects TLS'
tls unexpected && says 'n2 connects to [0-9.:]* with TLS, but n1 does not'
tls greeted && omits 'connects to [0-9.:]* with(out)? TLS'
tls prefixed && omits 'connects to [0-9.:]* with(out)? TLS'
