#!/bin/sh
# Recording works where the path of the temporary directory is longer than the address of a Unix socket.
. "$(dirname "$0")/../lib.sh"

deep=$scratch/spool/$(printf '%0120d' 0)
mkdir "$deep"

# The program deletes itself, so the run has it only if the process reached the recorder's socket.
printf '#include <unistd.h>\nint main(int n, char **v) { return n != 1 || unlink(v[0]); }\n' >gone.c
cc -o gone gone.c
expect 0 env DRD_SPOOL_BASE="$deep" "$drd" record -o run.drd -- sh -c "DRD_NODE=a ./gone && '$drd' fault heal"
[ ! -e gone ] || wrong "the program did not run"
expect 0 "$drd" replay run.drd

rmdir "$deep"
leave
