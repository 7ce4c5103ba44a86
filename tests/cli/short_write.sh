#!/bin/sh
# The shim's own signal does not cut a blocking write short.
#   short_write.sh BUILD SCRATCH
here=$(cd "$(dirname "$0")" && pwd)
. "$here/lib.sh"
cc -pthread -o writer "$here/short_write.c"
expect 0 ./writer
expect 0 "$drd" record -o run.drd -- ./writer
expect 0 "$drd" replay run.drd
leave
