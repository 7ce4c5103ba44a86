#!/bin/sh
# drd fault kill also ends the processes of a node that are still starting. FIFOs hold them at each stage.
#   fault_kill.sh BUILD SCRATCH
. "$(dirname "$0")/../lib.sh"
mkfifo ready go output library

# The child waits between its creation and its exec.
cat >spawn.c <<'END'
#include <fcntl.h>
#include <spawn.h>
#include <unistd.h>

int main(int count, char **word)
{
    pid_t child;
    posix_spawn_file_actions_t actions;
    posix_spawn_file_actions_init(&actions);
    posix_spawn_file_actions_addopen(&actions, 3, "ready", O_WRONLY, 0);
    posix_spawn_file_actions_addopen(&actions, 4, "go", O_RDONLY, 0);
    char *command[] = {"echo", "the child ran", NULL}, *environment[] = {word[count - 1], NULL};
    return posix_spawn(&child, "/bin/echo", &actions, NULL, command, environment) || pause();
}
END
cc -o spawn spawn.c

# spawns NODE: prints what a child of n1 with this name printed.
cat >spawns.sh <<'END'
DRD_NODE=n1 ./spawn DRD_NODE=$2 >output &
exec 5<output 6<ready
"$1" fault kill n1 || exit
: >go
cat <&5
END
expect 0 "$drd" record --strict -o run.drd -- sh spawns.sh "$drd" n1
[ ! -s out ] || wrong "a child escaped before its exec"
expect 0 "$drd" replay run.drd
expect 0 "$drd" record --strict -o run.drd -- sh spawns.sh "$drd" n2
grep -q 'the child ran' out || wrong "another node was killed"

# The child waits in ld.so, for a library that is a FIFO. If it is alive, the end of that file lets it go on.
cat >loads.sh <<'END'
DRD_NODE=n1 sh -c "$2 env LD_PRELOAD=./library echo the child ran; true" >output &
exec 5<output 6>library
"$1" fault kill n1 || exit
exec 6>&-
cat <&5
DRD_NODE=n1 sh -c 'env echo the node restarted; true'
END
for start in '' exec; do
    expect 0 "$drd" record --strict -o run.drd -- sh loads.sh "$drd" "$start"
    [ "$(cat out)" = 'the node restarted' ] || wrong "a process escaped in ld.so, or the restart was killed"
    expect 0 "$drd" replay run.drd
done
leave
