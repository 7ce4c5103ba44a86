#!/bin/sh
# Programs of all kinds: without libc, with another one, with sanitizers.
#   loader.sh BUILD SCRATCH
# needs: musl
. "$(dirname "$0")/../lib.sh"

# Needs no library, and keeps a thread register of its own: as Go's position independent programs without cgo.
cat >alone.c <<'END'
static long call(long nr, long a, long b, long c)
{
    long result;
    __asm__ volatile("syscall" : "=a"(result) : "a"(nr), "D"(a), "S"(b), "d"(c) : "rcx", "r11", "memory");
    return result;
}

static char own[4096] = "alone\n";

void _start(void)
{
    call(158, 0x1002 /* ARCH_SET_FS */, (long)own + 2048, 0);
    for (int i = 0; i < 1000; i++)
        call(39 /* getpid */, 0, 0, 0);
    call(1, 1, (long)own, 6);
    call(60, 0, 0, 0);
    __builtin_unreachable();
}
END
cc -O1 -fPIE -pie -nostdlib -fno-stack-protector -o alone alone.c
readelf -l alone | grep -q INTERP || wrong "the test needs a program with an interpreter"
expect 0 "$drd" record --strict -o run.drd -- ./alone
[ "$(cat out)" = alone ] || wrong "a program that needs no library prints something else"
expect 0 "$drd" replay run.drd
expect 0 "$drd" record --strict -o run.drd -- sh -c 'env ./alone; exec ./alone'
[ "$(cat out)" = "$(printf 'alone\nalone')" ] || wrong "programs that need no library, started by a shell"
expect 0 "$drd" replay run.drd

# Other loaders and runtimes are told by what the file asks for.
cat >main.c <<'END'
#include <stdio.h>
int main(int count, char **word)
{
    for (int i = 1; i < count; i++)
        puts(word[i]);
    return 0;
}
END
if command -v musl-gcc >/dev/null; then
    musl-gcc -o musl main.c
    expect 0 "$drd" record --strict -o run.drd -- ./musl
    expect 0 "$drd" replay run.drd
fi
for sanitizer in address leak thread undefined; do
    cc -fsanitize=$sanitizer -o "$sanitizer" main.c
    expect 0 "$drd" record --strict -o run.drd -- "./$sanitizer" one
    [ "$(cat out)" = one ] || wrong "a program with -fsanitize=$sanitizer prints something else"
    expect 0 "$drd" replay run.drd
    expect 0 "$drd" record --strict -o run.drd -- sh -c "./$sanitizer; exit \$?"
    expect 0 "$drd" replay run.drd
done
for sanitizer in address leak; do # which look for leaks at the end, by a tracer: not in a simulated world
    expect 0 "$drd" simulate -o world.drd -- "./$sanitizer" one
    [ "$(cat out)" = one ] || wrong "a simulated program with -fsanitize=$sanitizer prints something else"
    rm world.drd
done
printf '#!%s/address two\n' "$scratch" >script && chmod +x script
expect 0 "$drd" record --strict -o run.drd -- ./script three
[ "$(cat out)" = "$(printf 'two\n./script\nthree')" ] || wrong "a script whose interpreter is built with a sanitizer"
expect 0 "$drd" replay run.drd

# A simulated node that is started again is started the same way.
cat >ticks.c <<'END'
#include <stdio.h>
#include <unistd.h>
int main(void)
{
    for (;; usleep(100000))
        dprintf(1, "tick\n");
}
END
cc -static -o ticks ticks.c
printf 'at 0.25 kill a\nat 0.5 restart a\nend 0.95\n' >plan
expect 124 "$drd" simulate --plan plan -o world.drd -- sh -c 'DRD_NODE=a ./ticks & sleep 9'
[ "$(grep -c tick out)" = 8 ] || wrong "a simulated node without libc that was started again ticked $(grep -c tick out) times, not 8"
expect 0 "$drd" replay world.drd

# Paths with a blank.
mkdir "a b" && cp "$1/libdrd_shim.so" "$1/drd_loader" "a b"
expect 0 env DRD_SHIM="a b/libdrd_shim.so" "$drd" record --strict -o blank.drd -- sh -c '/bin/echo blank'
expect 0 "$drd" replay blank.drd

# What a program puts into LD_PRELOAD is its own affair.
expect 0 "$drd" record --strict -o run.drd -- sh -c 'LD_PRELOAD= DRD_NODE=n1 /bin/echo node; LD_PRELOAD=libm.so.6 DRD_NODE=n2 /bin/echo node'
expect 0 "$drd" replay run.drd --node n1
expect 0 "$drd" replay run.drd --node n2

# Somebody who knows nothing of the recording starts a program of it: the library in its LD_PRELOAD leads it back.
cat >server.c <<'END'
#include <stdio.h>
#include <unistd.h>
int main(void)
{
    char spool[512];
    long n = readlink("/proc/self/drd_spool", spool, sizeof spool);
    FILE *file = fopen("where.new", "w");
    fprintf(file, "%.*s\n", (int)n, spool);
    fclose(file);
    rename("where.new", "where");
    for (int i = 0; i < 3000 && access("done", F_OK); i++)
        usleep(10000);
    return access("done", F_OK) != 0;
}
END
cc -o server server.c
expect 0 "$drd" record --strict -o back.drd -- ./server &
for _ in $(seq 1000); do [ ! -f where ] || break; sleep 0.02; done
env -u OPENSSL_ia32cap LD_PRELOAD="libm.so.6:$1/libdrd_shim.so" DRD_SPOOL="$(cat where)" DRD_CONTROL="$(cat where)/control" env >others
grep -Eq '^(DRD_SPOOL|DRD_CONTROL)=' others && wrong "the way back leaves its words in the environment"
grep -qx 'LD_PRELOAD=libm.so.6' others || wrong "the program's own LD_PRELOAD: $(grep PRELOAD others)"
touch done
wait
"$drd" log --all back.drd | grep -q 'DRD_SPOOL\b' && wrong "the run shows the words of the way back"
"$drd" show --all back.drd | grep -q '\benv\b' || wrong "a program that an unrecorded one started is not in the run"
expect 0 "$drd" replay back.drd
LD_PRELOAD="$1/libdrd_shim.so" DRD_SPOOL="$(cat where)" /bin/echo over >out || wrong "a recording that is over keeps a program from running"
