#!/bin/sh
# The simulator hides the files that were made after a time, but not the old ones that overlayfs has copied since.
#   simulate_newest.sh BUILD SCRATCH
. "$(dirname "$0")/../lib.sh"
mkdir -p lower/data upper work merged
echo old >lower/data/journal
[ "$(stat -c %W lower)" != 0 ] || { echo "the file system stores no times of birth"; exit 77; }
mount='mount -t overlay overlay -o lowerdir=lower,upperdir=upper,workdir=work merged'
unshare -rm sh -c "$mount" 2>/dev/null || { echo "cannot mount overlayfs"; exit 77; }

# A file's time comes from a coarse clock, which may be behind that of date.
newest=$(date +%s%N)
is_later() { rm -f probe && : >probe && [ "$(stat -c %.9W probe | tr -d .)" -gt "$newest" ]; }
wait_for is_later

expect 0 unshare -rm sh -c "$mount && echo more >>merged/data/journal && mkdir merged/data/new && : >new &&
    '$drd' simulate -o run.drd --newest-file $newest -- ls . merged/data"
grep -qx journal out || wrong "an old file is hidden"
! grep -qx new out || wrong "a new file is seen"
chmod -R u+rwx work
leave
