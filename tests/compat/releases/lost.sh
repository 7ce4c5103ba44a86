#!/bin/sh
# The node loses its file in a power failure before 0.3 s. The argument `sync` is the fix.
DRD_NODE=n1 sh -c "echo data >file; ${1-:}; sleep 0.3; sync file" || sleep 0.1
[ -s file ] || { echo 'error: the data is lost' >&2; exit 1; }
