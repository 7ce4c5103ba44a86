#!/bin/sh
# A spool that fills while the command runs: processes wait for room or go on unrecorded, and nobody gets SIGBUS.
#   full_spool.sh BUILD SCRATCH
# long: it makes a run for each of many cases
set -eu
if [ -z "${INSIDE:-}" ]; then
    unshare --mount true 2>/dev/null || exit 77 # only root may
    INSIDE=1 exec unshare --mount sh "$0" "$@"
fi
. "$(dirname "$0")/../lib.sh"
# The table of 403 processes takes 700 KiB. On some machines, the shell fills a segment, and then holds two of 128 KiB.
mount -t tmpfs -o size=1100k none spool

# The recorder makes room.
starts='for i in $(seq 400); do /bin/true || exit; done'
expect 0 "$drd" record --strict -o many.drd -- sh -c "$starts"
grep -q ': 403 processes' err || wrong "short processes are missing"
expect 0 "$drd" replay many.drd
expect 0 "$drd" simulate -o simulated.drd -- sh -c "$starts"

# A simulated program maps a file that is larger than the spool, as databases do.
cat >maps.c <<'END'
#include <fcntl.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

int main(void)
{
    int fd = open("database", O_RDWR | O_CREAT, 0600), size = 8 << 20;
    char last = 0;
    ftruncate(fd, size);
    memset(mmap(NULL, size, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0), 7, size);
    pread(fd, &last, 1, size - 1);
    return last;
}
END
cc -w -o maps maps.c
expect 7 "$drd" simulate -o mapped.drd -- ./maps

# Somebody else has taken it all: a stream that has begun in the spool goes on beside the run.
cat >fills.c <<'END'
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/random.h>
#include <sys/wait.h>
#include <unistd.h>

static void fill(void)
{
    int fd = open("spool/taken", O_WRONLY | O_CREAT, 0600);
    unlink("spool/taken");
    for (off_t at = 0, step = 1 << 20; step >= 4096; step /= 2)
        if (!posix_fallocate(fd, at, step))
            at += step;
}

int main(int argc, char **argv)
{
    static unsigned char drawn[256];
    char *shared = strcmp(argv[1], "shares") ? NULL : mmap(NULL, 1 << 20, 3, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    int children = shared ? 1 : strcmp(argv[1], "forks") ? 0 : 100, end[2], status;
    fill();
    for (int i = 0; i < 200; i++)
        getrandom(drawn, sizeof drawn, 0);
    if (children)
        fill(); /* what the stream has left */
    pipe(end);
    for (int i = 0; i < children; i++)
        if (!fork()) {
            if (shared)
                memset(shared, 1, 1 << 20);
            close(end[1]);
            return read(end[0], drawn, 1);
        }
    close(end[1]);
    while (wait(&status) > 0)
        children -= !status;
    printf("%d\n", drawn[0]);
    return children;
}
END
cc -w -o fills fills.c
expect 0 "$drd" record --strict -o moved.drd -- ./fills draws
expect 0 "$drd" replay moved.drd
[ ! -e moved.drd-spool ] || wrong "segments are left beside the run"

expect 0 "$drd" record -o shared.drd -- ./fills shares
expect 0 "$drd" record -o forked.drd -- ./fills forks
grep -q 'at least one process runs unrecorded: no space is left' err || wrong "processes are missing without a word"
leave
