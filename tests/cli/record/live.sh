#!/bin/sh
# Commands read a run that is still being recorded, and the nodes outlive a killed recorder.
#   live.sh BUILD SCRATCH
. "$(dirname "$0")/../lib.sh"

secret=s3cr3t-Value-91827
cat >node.sh <<'END'
echo "hello $API_TOKEN"
echo kept >file
DRD_NODE=$API_TOKEN /bin/true
echo $$ >pid
read -r line <go
i=0
while [ $i -lt 3000 ]; do printf '%01000d\n' $i; i=$((i + 1)); done
head -c 3000000 /dev/urandom | cat >/dev/null
echo "the end"
: >done
END
mkfifo go
export DRD_STORE="$scratch/.drd"
API_TOKEN=$secret "$drd" record --node 'n1=sh node.sh' >said 2>&1 &
recorder=$!
wait_for test -s pid

# The node is quiet, and far from filling a chunk.
wait_for "$drd" log --grep '"pid"'
reads() {
    expect "$@"
    [ "$(grep -c 'is still being recorded; reading its first' err)" -eq 1 ] || wrong "$*: no line about the recording"
    ! grep -q $secret out err || wrong "$*: a secret"
}
reads 2 "$drd" explain
! grep -q '^FAILED\|^error' out || wrong "a failure from the cut"
reads 0 "$drd" log --grep hello
reads 0 "$drd" show
reads 0 "$drd" sql 'SELECT node FROM process'
reads 0 "$drd" replay
reads 0 "$drd" report -o report.html
reads 0 "$drd" checkout "$("$drd" log --grep '"pid"' 2>said.log | head -n 1 | cut -d " " -f 1)" files
grep -rqx kept files || wrong "checkout"
reads 0 "$drd" pack --no-symbols -o packed.drd
! grep -q $secret packed.drd || wrong "a secret in the pack"
expect 0 "$drd" fsck packed.drd
expect 0 "$drd" ls
grep -q ' recording' out || wrong "ls"
expect 128 "$drd" notes -m "would be lost"

# A reader needs nothing from the recorder.
kill -STOP $recorder
reads 0 "$drd" log --grep hello
{ kill -9 $recorder && wait $recorder; } 2>/dev/null || true

before=$(du -sk spool | cut -f 1)
echo >go
wait_for test -e "done"
wait_for grep -q '^n1 | the end' said
[ "$(du -sk spool | cut -f 1)" -lt $((before + 512)) ] || wrong "the spool has grown"
expect 0 "$drd" fsck --repair
expect 0 "$drd" log --grep hello
expect 0 "$drd" replay
[ "$(find .drd/runs -type f | wc -l)" -eq 1 ] || wrong "files beside the run"
leave
