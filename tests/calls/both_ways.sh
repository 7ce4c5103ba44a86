#!/bin/sh
# The gate's short way writes the same records as its long way, byte for byte, and both runs replay.
#   both_ways.sh BUILD SCRATCH
# needs: call_epoll_level call_file_efault call_file_partial call_file_rw call_file_vectors call_mark_all call_pipe_eagain call_poll_basic call_sock_pair call_sock_peek call_sys_aio_blocks same
. "$(dirname "$0")/../cli/lib.sh"

# These programs make the same calls in every run.
for name in epoll_level file_efault file_partial file_rw file_vectors mark_all pipe_eagain poll_basic sock_pair sock_peek \
    sys_aio_blocks; do
    for way in both long; do # of equal length, so that the stack is at the same address
        rm -rf empty && mkdir empty
        expect 0 env -C empty DRD_GATE=$way "$drd" record --timeout 60 -o "$PWD/$name-$way.drd" -- "$1/tests/calls/$name"
        expect 0 "$drd" replay --timeout 60 "$name-$way.drd"
    done
    expect 0 "$1/tests/tools/same" --short "$name-both.drd" "$name-long.drd"
done
