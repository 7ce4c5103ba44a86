#!/bin/sh
# The shim's own signal does not cut a blocking write short.
#   short_write.sh BUILD SCRATCH
here=$(cd "$(dirname "$0")" && pwd)
. "$here/../lib.sh"
cc -pthread -o writer "$here/short_write.c"
for call in write send writev sendmsg; do
    expect 0 ./writer $call
    expect 0 "$drd" record -o $call.drd -- ./writer $call
    expect 0 "$drd" replay $call.drd
done
leave
