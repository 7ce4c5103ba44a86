#!/bin/sh
# Programs that cannot be recorded behave as they do alone, and are named: in a warning, and by --strict.
#   unrecorded.sh BUILD SCRATCH
# long: it builds and runs each kind of such a program
. "$(dirname "$0")/../lib.sh"

# What an unrecorded program starts is named as well, however deep, and --strict ends with 125. Whose name a node bears is
# told first. A program of 32 bits that needs no library, runs a command and waits for it:
cat >start.c <<'END'
static int call(int nr, int a, int b, int c)
{
    int result;
    __asm__ volatile("int $0x80" : "=a"(result) : "0"(nr), "b"(a), "c"(b), "d"(c) : "memory");
    return result;
}

__attribute__((noinline, used)) static void run(int *stack)
{
    int count = *stack, child = call(2 /* fork */, 0, 0, 0);
    char **word = (char **)stack + 1;
    if (!child) {
        call(11 /* execve */, (int)word[1], (int)(word + 1), (int)(word + count + 1));
        call(1 /* exit */, 127, 0, 0);
    }
    call(7 /* waitpid */, child, 0, 0);
    call(1, 0, 0, 0);
}
__asm__(".globl _start\n_start: mov %esp, %eax\n push %eax\n call run");
END
cc -m32 -O1 -nostdlib -static -fno-pic -no-pie -fno-stack-protector -o start start.c
./start /bin/true || { echo "skipped: this kernel runs no programs of 32 bits"; exit 77; }
cp start kvserver
expect 125 "$drd" record --strict -o run.drd -- sh -c 'DRD_NODE=n1 ./kvserver; true'
grep -q "kvserver (node n1) runs unrecorded: it is not a 64-bit program for this kind of processor" err || wrong "a node of 32 bits is not named"
expect 0 "$drd" replay run.drd
"$drd" explain run.drd >out 2>err || true
head -n 1 out | grep -q "kvserver (node n1)" || wrong "explain does not begin with the node that is missing"
"$drd" show run.drd | grep -A 1 '^MISSING' | grep -q "kvserver (node n1)" || wrong "show does not name it"
"$drd" show --json run.drd | grep -q '"missing":\[{"name":"kvserver","node":"n1","reason":"format","times":1}\]' || wrong "show --json"
expect 125 "$drd" record --strict -o run.drd -- sh -c './start ./start "$(command -v env)" DRD_NODE=n2 ./kvserver'
grep -q "^drd: .*kvserver (node n2)" err || wrong "a node below unrecorded programs is not named"
printf '#include <unistd.h>\n#include <sys/wait.h>\nint main(int n, char **w) { if (n > 1 && !fork()) execv(w[1], w + 1); sleep(3); return wait(0) == 1; }\n' >quiet.c
cc -static -o quiet quiet.c
expect 0 "$drd" record -o run.drd -- ./start ./quiet ./quiet ./quiet
grep -q "^drd: .*quiet runs unrecorded.*: an unrecorded program started it" err || wrong "what only unrecorded ones lead to is not named"

# Helpers of an unrecorded node are no nodes. What executes nothing, or ends before it begins, is not missing.
expect 0 "$drd" record -o run.drd -- env DRD_NODE=n1 ./start "$(command -v getconf)" PAGESIZE
"$drd" show --all run.drd | grep -q '^getconf#1' || wrong "a helper took the name of its node"
expect 0 "$drd" record --strict -o run.drd -- sh -c 'ldd /bin/true >/dev/null; nosuch; sleep 60 & kill $!; wait $!; /bin/true'

# Another user is let into the spool, by each way to become him; also a program without libc.
if [ "$(id -u)" -eq 0 ] && command -v setpriv >/dev/null; then
    expect 0 "$drd" record --strict -o run.drd -- sh -c '
        DRD_NODE=n1 setpriv --reuid=65534 --regid=65534 --clear-groups id -u
        DRD_NODE=n2 setpriv --reuid=1 --regid=1 --clear-groups sh -c "id -u; id -u"'
    [ "$(cat out)" = "$(printf '65534\n1\n1')" ] || wrong "programs of other users print something else"
    "$drd" show --all run.drd | grep -c '^n[12] .* id ' | grep -qx 3 || wrong "a program of another user is not recorded"
    expect 0 "$drd" replay run.drd
fi

# Containers, by their client or by what is asked of a daemon: a script and a socket of the test's own.
printf '#!/bin/sh\nexit 0\n' >docker && chmod +x docker
expect 125 "$drd" record --strict -o run.drd -- ./docker -H unix://daemon run --rm redis
grep -q "^drd: .*docker run runs unrecorded: a daemon" err || wrong "docker run is not named"
expect 0 "$drd" record --strict -o run.drd -- ./docker ps --filter name=run
cat >ask.c <<'END'
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

int main(int count, char **word)
{
    int ends[2];
    return socketpair(AF_UNIX, SOCK_STREAM, 0, ends) || write(ends[0], word[1], strlen(word[1])) < count;
}
END
cc -o ask ask.c
expect 125 "$drd" record --strict -o run.drd -- ./ask 'POST /v1.43/containers/raft-1/start HTTP/1.1'
grep -q "^drd: .*container raft-1 runs unrecorded: a daemon" err || wrong "a container is not named"
expect 0 "$drd" record --strict -o run.drd -- ./ask 'POST /v1.43/containers/raft-1/stop HTTP/1.1'

# A call that neither DRD nor the kernel knows has done nothing.
printf '#include <unistd.h>\nint main(void) { return syscall(999) != -1; }\n' >unknown.c
cc -o unknown unknown.c
expect 0 "$drd" record --strict -o run.drd -- ./unknown
grep -q "is executed, but its effects are not recorded" err && wrong "a call that did nothing is named"
expect 0 "$drd" replay run.drd

# A program that may write no file of 128 KiB, and has no right to change that, writes what it may.
less=
[ "$(id -u)" -ne 0 ] || less="setpriv --inh-caps=-sys_resource --bounding-set=-sys_resource"
expect 153 "$drd" record -o run.drd -- $less sh -c 'ulimit -f 1; exec head -c 3000 /dev/zero >small'
[ "$(wc -c <small)" -gt 0 ] || wrong "a limit for the size of files keeps a program from working"
grep -q "head#1.*File too large" err || wrong "nobody is told that it is not recorded"

# More names than the first 255.
expect 0 "$drd" record --strict -o run.drd -- sh -c 'for i in $(seq 300); do DRD_NODE=n$i /bin/true; done'
expect 0 "$drd" replay run.drd --node n300
