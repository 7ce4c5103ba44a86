#!/bin/sh
# drd gc removes what killed commands have left in the store, and nothing that a running command uses.
. "$(dirname "$0")/../lib.sh"
export DRD_STORE="$scratch/store"
expect 0 "$drd" record -- true

ended=$(sh -c 'echo $$')
mkdir -p store/twins/a.run-Ab12Cd store/runs/b.drd-Ab12Cd store/runs/used.drd-Ab12Cd
touch store/twins/a.run store/batch-1-2.run "store/runs/c.drd.part-$ended" "store/runs/used.drd.part-$$"
before=$(find store | wc -l)
expect 0 "$drd" gc --dry-run
[ "$(find store | wc -l)" -ge "$before" ] || wrong "--dry-run removed something"

expect 0 flock store/runs/used.drd-Ab12Cd "$drd" gc
left=$(find store -name '[abc].*' -o -name 'batch-*')
[ -z "$left" ] || wrong "left: $left"
[ "$(find store -name 'used.*' | wc -l)" -eq 2 ] || wrong "a file in use was removed"
expect 0 "$drd" replay
leave
