#!/bin/sh
# The counter that Go's runtime reads is recorded without making rdtsc trap, which would turn each clock read into a system call.
#   go_clock.sh BUILD SCRATCH
# long: it needs etcd
# needs: etcd strace
. "$(dirname "$0")/../lib.sh"
[ "$(uname -m)" = x86_64 ] || exit 0

expect 0 strace -f -qq -o calls -e trace=prctl "$drd" record -o run.drd -- /usr/bin/etcdctl --help
if grep -q PR_SET_TSC calls; then wrong "the counter was made to trap"; fi
expect 0 "$drd" log --kind tsc run.drd
grep -q 'time stamp counter' out || wrong "no read of the counter was recorded"
expect 0 "$drd" replay run.drd
leave
