#!/bin/sh
# workload/etcd_rollback.sh recorded: correct members, of which one was given an older copy of its directory. Every process replays to its
# end, and explain names the copy as the cause of what the members contradict each other in. It names the line of etcd as well, which has
# no debug symbols.
# long: it needs etcd
# needs: etcd
set -eu
. "$(dirname "$0")/lib.sh"
begin
for attempt in 1 2 3; do # on a busy machine the members may elect another leader than the scene needs
    rm -f "$dir/rollback.drd"
    record "$dir/rollback.drd" sh "$cluster/workload/etcd_rollback.sh"
    cat "$dir/rollback.drd.said"
    [ "$recorded" -eq 2 ] || break
done
[ "$recorded" -ne 77 ] || exit 77
[ "$recorded" -eq 1 ] || fail "etcd_rollback, recorded, ended with status $recorded"
node=$(sed -n 's/^\(n[123]\) was rolled back.*/\1/p' "$dir/rollback.drd.said")
replay "$dir/rollback.drd"
tail -n 1 "$dir/rollback.drd.replayed"
explain "$dir/rollback.drd" 1
cat "$dir/rollback.drd.explained"
grep -q "^CAUSE .*the files that $node read back end at index .*changed from outside.*T25" "$dir/rollback.drd.explained" ||
    fail "that the files of $node were changed is not the cause"
if grep -q '^RULE' "$dir/rollback.drd.explained"; then fail "a correct member is said to have broken another rule"; fi
grep -q '^SOURCE *[a-z]*\.[^ ]*  [^ ]*\.go:[0-9][0-9]*  <- [a-z]*\.' "$dir/rollback.drd.explained" ||
    fail "no function and line of etcd"
