#!/bin/sh
# A command that needs a replay names the missing file, and says what still works and how to get a run that replays.
#   missing_programs.sh BUILD SCRATCH
root=$(cd "$(dirname "$0")/../../.." && pwd)
. "$(dirname "$0")/../lib.sh"
export DRD_STORE="$scratch/store" DRD_PAGER=

# The test is a script. It fails because its node n1 aborts.
node_build() {
    echo "int puts(const char *); void abort(void); int main(void) { puts(\"$1\"); abort(); }" >node.c
    cc -g -Wl,--build-id -o node node.c
}
node_build recorded
expect 1 "$drd" record -o run.drd -- sh -c 'ulimit -c 0; DRD_NODE=n1 ./node || { echo "FAIL: n1 is down"; exit 1; }'
cp run.drd present.drd
expect 2 "$drd" explain present.drd
grep -q '^REPRODUCE  drd replay present.drd --until n1@' out || wrong "no replay is offered although the program is here"
expect 0 "$drd" pack -o pack.drd present.drd

mv node node.recorded
rm -r cache/drd/files
missing="the recorded file $PWD/node is missing"

expect 125 "$drd" replay run.drd
cat >advice <<'END'

A replay runs the recorded programs again, so it needs that file.
drd log, show and sql still work on this run. drd explain, blame and report
use what the run holds, but cannot add source lines or probes' values to it.

To get a run that replays, do one of these:
  - Record your own run on this machine: drd record -- COMMAND
  - Ask for a pack from the machine that recorded this run: drd pack RUN
  - Put the same build of the file back at that path.
END
echo "drd: n1: $missing" | cat - advice | cmp -s - err || wrong "the message of drd replay has changed"

# advises STATUS ARGUMENT...: the first line names the file, and the same advice follows.
advises() {
    wanted=$1
    shift
    expect "$wanted" "$drd" "$@"
    head -n 1 err | grep -qF "$missing" || wrong "$*: the missing file is not named"
    tail -n +2 err | cmp -s - advice || wrong "$*: the advice differs"
}
printf '%s\n' 'package main' 'node n node' ' id n.id' ' term n.term' 'at main' ' sample' >node.probes
advises 125 replay --serve run.drd@n1@1
advises 125 why run.drd
advises 125 probe run.drd main
advises 125 probe --file node.probes run.drd
advises 5 probe --guess run.drd

# The script's shell is still here, but the debugger would stop in n1.
expect 2 "$drd" explain run.drd
! grep -q 'drd replay\|drd why' out || wrong "explain suggests a command that needs the missing program"
grep -qF "REPRODUCE  cannot replay here: n1: $missing" out || wrong "explain does not name the missing file"
[ ! -s err ] || wrong "explain gives advice although it worked"

# Each command that the advice names works on a cluster without its programs.
cp "$root/traces/T07.drd" .
expect 0 "$drd" log T07.drd
expect 0 "$drd" show T07.drd
expect 0 "$drd" sql T07.drd 'select count(*) from message'
expect 1 "$drd" explain T07.drd
expect 0 "$drd" blame T07.drd 2
expect 0 "$drd" report -o T07.html T07.drd

# An error with another reason gets no such advice.
refuse 125 "drd: $PWD/node is missing; pack the run on the machine that recorded it, or use --force *" \
    "$drd" pack -o new.drd run.drd
node_build changed
refuse 125 "drd: n1: $PWD/node is a different build: *, or try drd replay --force" "$drd" replay run.drd
rm node

# The pack and the restored file each give a replay.
expect 0 "$drd" replay pack.drd
mv node.recorded node
expect 0 "$drd" replay run.drd
leave
