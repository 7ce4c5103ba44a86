#!/bin/sh
# A fast path changes no run (src/base/trace/slow.h): with DRD_SLOW, each stream has the same bytes.
#   fast_paths.sh BUILD SCRATCH      SEEDS (default 4)
# long: it runs each case with and without a fast path
# needs: go races same
here=$(cd "$(dirname "$0")" && pwd)
build=$(cd "$1" && pwd)
. "$here/../lib.sh"
export DRD_STORE="$scratch/store" GOFLAGS= GOTOOLCHAIN=local
mkdir runs

# compare SEED PLAN COMMAND...: leaves the output of the slow run in out.
compare() {
    seed=$1
    printf '%b\n' "$2" >plan
    shift 2
    rm -f runs/*
    "$drd" simulate --no-rows --seed "$seed" --plan plan -o runs/fast.drd -- "$@" >out 2>err </dev/null || true
    DRD_SLOW=all "$drd" simulate --no-rows --seed "$seed" --plan plan --environment runs/fast.drd -o runs/slow.drd -- "$@" \
        >out 2>err </dev/null || true
    "$build/tests/tools/same" runs/fast.drd runs/slow.drd || wrong "$* differs with seed $seed and: $(cat plan)"
}

# A replay checks every event against the run, so it fails if a fast path takes the program elsewhere.
replay_both_ways() {
    for slow in none all; do
        expect 0 env DRD_SLOW=$slow "$drd" replay runs/fast.drd
    done
}

# A node reserves a file, writes into it, truncates it, and loses power.
cat >node.sh <<'END'
if [ -e data/log ]; then
    cksum data/log
else
    truncate -s 3000000 data/log
    echo synced | dd of=data/log bs=1 seek=5000 conv=notrunc,fsync status=none
    sync
    echo far | dd of=data/log bs=1 seek=2000000 conv=notrunc status=none
    seq 3000 | dd of=data/log conv=notrunc status=none
    truncate -s 9000 data/log
    truncate -s 2500000 data/log
fi
sleep 2
END
for seed in $(seq "${SEEDS:-4}"); do
    compare "$seed" 'at 1 crash n1\nat 1.5 restart n1' sh -c 'mkdir data; DRD_NODE=n1 sh node.sh; sleep 3'
    grep -q ' data/log$' out || wrong "the node did not start again"
    compare "$seed" "holds short $seed\nlines all\ndelays $seed\nfiles $seed" "$build/tests/nodes/races" correct
    replay_both_ways
done

if command -v go >/dev/null && [ "$(uname -m)" = x86_64 ]; then
    cp "$here/sleeps/sleeps_test.go" .
    go test -c -vet=off -o t sleeps_test.go
    for seed in $(seq "${SEEDS:-4}"); do
        compare "$seed" "holds long $seed\nlines all\ndelays $seed\nloops timed" ./t -test.run 'Ticks|Registers|Flush'
        replay_both_ways
    done
    compare 1 'limit 3' ./t -test.run Heartbeats
    compare 1 'loops timed' ./t -test.run PollsClock

    # The fast runs above have shared one table of lines. Another build at the same path must get its own.
    tables() { find cache/drd/files -name 'lines-*' | wc -l; }
    before=$(tables)
    [ "$before" -gt 0 ] || wrong "no table of lines is cached"
    sed -i '1i // All lines move down.\n' sleeps_test.go
    go test -c -vet=off -o t sleeps_test.go
    for _ in built cached; do
        compare 1 'holds short 1\nlines all' ./t -test.run Registers
        [ "$(tables)" -eq $((before + 1)) ] || wrong "$before tables of lines have become $(tables)"
    done
fi

# A search makes the same runs without starting drd again and with remembered answers, and a run that it keeps has the loader.
for slow in none exec,memo; do
    rm -rf store
    expect 1 env DRD_SLOW=$slow "$drd" explore --runs 12 --jobs 1 -- "$build/tests/nodes/races"
    sed 's/"run":"[0-9a-f]*"//' store/explore/*/journal >"journal.$slow"
done
cmp journal.none journal.exec,memo || wrong "the journals differ"
expect 0 "$drd" sql @ 'select name from carried'
grep -q drd_loader out || wrong "the run has no loader"
leave
