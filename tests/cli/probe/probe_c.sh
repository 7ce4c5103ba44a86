#!/bin/sh
# Probe files for C: samples at calls, half-made states, modules, and shipped files that do not apply.
# long: it explains eight clusters
sources=$(cd "$(dirname "$0")/../../nodes/probed" && pwd)
[ "$(uname -m)" = x86_64 ] || exit 77
. "$(dirname "$0")/../lib.sh"

# cluster SEED PROGRAM ARGUMENTS [LAST COMMAND]
cluster() {
    rm -f run.drd
    "$drd" simulate --seed "$1" -o run.drd -- sh -c "for i in 1 2 3; do DRD_NODE=n\$i $2 \$i $3 & done; wait; ${4-}" \
        >out 2>err || [ -n "${4-}" ] || wrong "$*: the cluster failed"
}

# explains STATUS FILTER
explains() {
    expect "$1" "$drd" explain --json --no-source run.drd
    jq -e "$2" out >/dev/null || wrong "wanted $2"
}

healthy='.verdict.status == "none" and .cause.class == null and (.logs.seen | length) == 3'
cp "$sources/halfway.probes" drd.probes
cc -O2 -g -pthread -o halfway "$sources/halfway.c"

# Each node is sampled between any two of its writes, and once its log is a null pointer.
for words in 'logs json' 'threads' 'threads logs json'; do
    cluster 2 ./halfway "5 unstable $words"
    explains 0 "$healthy"
done

# Queued hits give the same facts as stops, also with threads.
"$drd" log run.drd >queued
expect 0 env DRD_SLOW=reads "$drd" probe --file drd.probes run.drd
"$drd" log run.drd | cmp -s - queued || wrong "stops give other facts"

# Withdrawn samples hide no bug, also at the end of a long log.
cluster 1 ./halfway '100 threads logs stray'
explains 1 '.verdict.index == 100 and .cause.class == "T11"'

# The replay that finds the statement skips the start of a long run.
cp run.drd short.drd
cluster 1 ./halfway '2500 stray'
expect 1 "$drd" explain run.drd
grep -q -e '--> halfway.c:[0-9]*, in \(on_append\|log_put\)' out || wrong "no place in a long run"
mv short.drd run.drd

# The node is a static variable, and the file has no place.
sed '/^package/d; /^at /,$d; s/^node .*/node node\n    let n = node/' drd.probes >global.probes
expect 0 "$drd" probe --file global.probes run.drd
grep -q ' of 3 nodes' err || wrong "a global node"
sed 's/struct node/nothing/' drd.probes >wrong.probes
refuse 125 '*wrong.probes:14 does not fit*no type nothing*' "$drd" probe --file wrong.probes run.drd
sed 's/n.log\[i - 1\].term/as(8, "entry").term/; s/n.count,/1,/' drd.probes >wrong.probes
refuse 125 '*wrong.probes:10 could not be read: nil pointer*' "$drd" probe --file wrong.probes run.drd

# The node is in a module, whose debug information is in a separate file.
cc -g -shared -fPIC -pthread -o module.so "$sources/halfway.c"
objcopy --only-keep-debug module.so module.debug
objcopy --strip-all --add-gnu-debuglink=module.debug module.so
cc -o host "$sources/module_host.c" -ldl
cluster 1 './host ./module.so' '3 stray'
explains 1 '.verdict.index == 3 and .cause.class == "T11"'

# By its symbol, this program has willemt/raft. The shipped file cannot apply, so the messages give the answer.
: >drd.probes
unprobed='.verdict.status == "none" and (.logs.seen | length) == 0'
objcopy --redefine-sym serve=raft_recv_appendentries_response halfway unfit
objcopy --strip-debug unfit stripped
cluster 1 ./stripped '3 json' false
explains 0 "$unprobed"
expect 0 "$drd" explain run.drd
sed '/^[A-Z]\{4,\} /,$d' out | grep -q 'stripped has no debug information; rebuild it with -g' || wrong "no advice"
cluster 1 ./unfit '3 json'
explains 0 "$unprobed"
grep -q 'willemt.probes:[0-9]* does not fit' out || wrong "no reason"

# Without the empty file, the guess replaces the shipped one.
rm drd.probes
cluster 1 ./unfit '3 json stray' false
explains 1 '.verdict.index == 3 and .cause.class == "T11"'
expect 1 "$drd" explain -v run.drd
says 'DRD guessed the fields'
says 'willemt.probes:[0-9]+ does not fit'
leave
