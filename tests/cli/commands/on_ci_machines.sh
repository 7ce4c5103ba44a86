#!/bin/sh
# What CI systems do to a command: they cancel it, and interpret its log.
#   on_ci_machines.sh BUILD SCRATCH
# needs: strace
. "$(dirname "$0")/../lib.sh"

escape=$(printf '\033')
expect 0 "$drd" record -o names.drd -- env "DRD_NODE=n${escape}[2J${escape}[1;31m" true "${escape}]0;title"
for command in 'show --all' log 'replay -v'; do
    # shellcheck disable=SC2086
    expect 0 "$drd" $command names.drd
    ! grep -q "$escape" out err || wrong "drd $command prints an escape sequence"
    grep -qF 'x1b[2J' out err || wrong "drd $command does not show the name"
done

# The command is cancelled at each of its writes, and only the run is uploaded.
if command -v strace >/dev/null; then
    write=0
    status=143
    while [ $status = 143 ]; do
        write=$((write + 1))
        rm -f cancelled.drd-journal
        cp names.drd cancelled.drd
        status=0
        strace -o /dev/null -P "$PWD/cancelled.drd" -e inject=pwrite64:signal=TERM:when=$write \
            "$drd" notes -m "$(seq 2000)" cancelled.drd >out 2>err || status=$?
        cp cancelled.drd uploaded.drd
        "$drd" fsck uploaded.drd >out 2>err || wrong "damaged by SIGTERM at write $write"
    done
    [ $write -gt 2 ] || wrong "the command was not cancelled"
fi
leave
