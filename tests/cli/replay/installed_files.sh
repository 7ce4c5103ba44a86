#!/bin/sh
# Large data files of an installed program are kept like libraries: in the file cache and in packs, not in the run.
#   installed_files.sh BUILD SCRATCH
. "$(dirname "$0")/../lib.sh"

cat >sum.c <<'C'
#include <fcntl.h>
#include <stdio.h>
#include <sys/mman.h>
#include <unistd.h>

int main(int argc, char **argv)
{
    int fd = open(argv[1], O_RDONLY);
    long size = lseek(fd, 0, SEEK_END);
    unsigned char *data = mmap(NULL, size, PROT_READ, argc > 2 ? MAP_PRIVATE : MAP_SHARED, fd, 0);
    unsigned long sum = 0;
    for (long i = 0; i < size; i++)
        sum = sum * 31 + data[i];
    printf("%lx\n", sum);
}
C
mkdir -p app/bin app/lib app/data
cc -o app/bin/sum sum.c
head -c 3000000 /dev/urandom >app/lib/modules
cp app/lib/modules app/data/db
cp app/lib/modules original

size() {
    wc -c <"$1"
}

expect 0 "$drd" record -o shared.drd -- app/bin/sum app/lib/modules
expect 0 "$drd" record -o private.drd -- app/bin/sum app/lib/modules private
expect 0 "$drd" record -o own.drd -- app/bin/sum app/data/db
[ "$(size own.drd)" -gt 3000000 ] || wrong "the program's own data is not in the run"
for run in shared.drd private.drd; do
    [ "$(size $run)" -lt 1500000 ] || wrong "$run holds the installed file"
    expect 0 "$drd" replay $run
done
[ "$(find cache -size 3000000c | wc -l)" -eq 1 ] || wrong "the cache does not hold the file once"

# A recorder that is killed leaves no digest. Then the file is trusted only for the original run.
"$drd" record -o killed.drd -- sh -c 'app/bin/sum app/lib/modules; echo $$ >sleeper; exec sleep 120' >/dev/null 2>&1 &
recorder=$!
is_stored() { # the recorder deletes the spool of sum, process 2, when its records are in the run
    [ -s sleeper ] && [ -z "$(find spool -name '000002.*' 2>/dev/null)" ]
}
wait_for is_stored
kill -9 $recorder "$(cat sleeper)"
wait $recorder 2>/dev/null || true
"$drd" fsck --repair killed.drd >/dev/null 2>&1 || true
expect 0 "$drd" replay killed.drd
cp killed.drd copy.drd
expect 125 "$drd" replay copy.drd
grep -q 'modules cannot be verified' out err || wrong "a copy may name any file"

# After an upgrade, the cache has the old file, for a replay and for a pack.
head -c 3000000 /dev/urandom >app/lib/modules
expect 0 "$drd" replay shared.drd
expect 0 "$drd" pack shared.drd -o packed.drd

# Without the cache, a replay refuses the other file, and the pack still replays.
rm -r cache
expect 125 "$drd" replay shared.drd
grep -q 'app/lib/modules' out err || wrong "the changed file is not named"
rm app/lib/modules
expect 0 "$drd" replay packed.drd
cp original app/lib/modules
expect 0 "$drd" replay shared.drd
leave
