#!/bin/sh
# Debuggers and tracers that a recorded command uses: they and all else are recorded, and what they trace runs as it is,
# and is named.
#   tracers.sh BUILD SCRATCH
# needs: gdb strace
. "$(dirname "$0")/../lib.sh"

cat >tracer.c <<'END'
#include <signal.h>
#include <stdio.h>
#include <sys/ptrace.h>
#include <sys/wait.h>
#include <unistd.h>

int main(int count, char **word)
{
    int status, signal;
    pid_t child = count > 1 && **++word == 'v' ? vfork() : fork(); /* as gdb does it, and as strace */
    if (!child) {
        ptrace(PTRACE_TRACEME, 0, 0, 0);
        execl("/nosuch", "nosuch", (char *)0);
        execl("/bin/echo", "echo", "traced", (char *)0);
        _exit(9);
    }
    while (waitpid(child, &status, 0) == child && WIFSTOPPED(status)) {
        signal = WSTOPSIG(status);
        fprintf(stderr, "stops with %d\n", signal);
        ptrace(PTRACE_CONT, child, 0, signal == SIGTRAP ? 0 : signal);
    }
    return status;
}
END
cc -o tracer tracer.c
# traced TEXT COMMAND...: prints TEXT; the tracer replays.
traced() {
    text=$1
    shift
    expect 0 timeout 60 "$drd" record -o run.drd -- "$@"
    grep -q "$text" out || wrong "$*: does not say $text"
    grep -q 'runs unrecorded: another program traces it' err || wrong "$*: the traced program is not named"
    expect 0 "$drd" replay run.drd
}
traced traced ./tracer vfork
[ "$(grep -c '^stops with' err)" -le 1 ] || wrong "the child of vfork stops more often than it would"
traced traced ./tracer fork
if command -v gdb >/dev/null; then
    traced 'exited normally' gdb -q -batch -nx -ex 'set startup-with-shell off' -ex run /bin/true
fi
leave
