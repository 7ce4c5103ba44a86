#!/bin/sh
# A power failure leaves of a file only what ext4 may leave, and each such content sometimes.
# long: many seeds for each file
# needs: unsynced
. "$(dirname "$0")/../lib.sh"
rounds=16

# The scenes are in tests/nodes/unsynced.c. An underscore stands for zeros.
cat >wanted <<'END'
during_fsync [NEW]
during_fsync [new]
during_write [new]
during_write [old]
exchange [new]
exchange [old]
full [fits_]
mapped_write [new]
mapped_write [old]
msync_part [_b_]
msync_part [a_b_]
o_dsync [new]
rewrite []
rewrite [longer]
rewrite [new]
rwf_sync [new_end]
rwf_sync [old_end]
sparse [ol]
store [OLd]
store [Old]
truncated [long]
truncated [longish]
END
scenes=$(cut -d ' ' -f 1 wanted | uniq)

cat >rounds.sh <<'END'
for round in $(seq "$2"); do
    mkdir "$round"
    for scene in $3; do
        DRD_NODE=$scene "$1" "$scene" "$round/$scene" &
        files="$files $round/$scene"
    done
    wait
done
"$1" show $files
END

{
    for start in $(seq 0 2 $((2 * rounds - 2))); do
        echo "at $start.5 disk during_write slow 10s"
        echo "at $start.5 disk full full"
        for scene in $scenes; do
            echo "at $((start + 2)) crash $scene"
            echo "at $((start + 2)) disk $scene well"
        done
    done
} >power.plan

expect 0 "$drd" simulate --no-rows --seed 1 --plan power.plan -o power.drd -- \
    sh rounds.sh "$1/tests/nodes/unsynced" "$rounds" "$scenes"
! grep Assertion err || wrong "a call had another result"
LC_ALL=C sort -u out | diff wanted - || wrong "other contents were left"
expect 0 "$drd" replay power.drd

# A cache that another node has opened is not torn.
cat >cache.sh <<'END'
for i in 1 2 3 4 5 6 7 8; do : >shared$i; done
DRD_NODE=n1 sh -c 'seq 9999 | tee shared? >/dev/null; sleep 9' &
sleep 1
DRD_NODE=n2 cat shared? >before
sleep 2
cat shared? | cmp -s - before
END
echo 'at 2 crash n1' >cache.plan
expect 0 "$drd" simulate --no-rows --plan cache.plan -o cache.drd -- sh cache.sh

# A large mapped file has holes, so that mapping it does not read all of it.
expect 0 "$drd" simulate --no-rows --seed 1 -o sparse.drd -- python3 -c '
import mmap, os
fd = os.open("sparse", os.O_CREAT | os.O_RDWR)
os.ftruncate(fd, 1 << 31)
os.pwrite(fd, b"x", 1 << 30)
assert mmap.mmap(fd, 0)[1 << 30] == ord("x")
assert os.lseek(fd, 0, os.SEEK_DATA) == 1 << 30'
expect 0 "$drd" replay sparse.drd

leave
