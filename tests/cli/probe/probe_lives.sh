#!/bin/sh
# Logs that outlive a restart, holes in what probes read, and nodes of one process that lead alone before they join.
sources=$(cd "$(dirname "$0")/../../nodes/probed" && pwd)
[ "$(uname -m)" = x86_64 ] || exit 77
. "$(dirname "$0")/../lib.sh"
cc -g -o played "$sources/played.c"

# probes [EDIT]
probes() { sed "${1-}" "$sources/played.probes" >drd.probes; }

# plays ORDERS FILTER: the orders are separated by commas
plays() {
    rm -f run.drd
    echo "$1" | tr , '\n' | sed 's/^ *//; /^$/d' | xargs -d '\n' "$drd" record -o run.drd -- ./played >out 2>err ||
        wrong "cannot play $1"
    "$drd" explain --json --no-source run.drd >out 2>err || :
    jq -e "def has_gap(kind): any(.record.gaps[]; .kind == kind); $2" out >/dev/null || wrong "$1: wanted $2"
}

clean='.verdict.status == "none" and .rule_breaks == []'
whole="$clean and (has_gap(\"log_holes\") or has_gap(\"log_ends_early\") | not)"
holes="$clean and has_gap(\"log_holes\")"
possible='.verdict.status == "unknown" and has_gap("possible_violation") and all(.rule_breaks[]; .likely)'

# n1 stops with an entry 2 that nobody else has. The others commit another entry 2.
parted='up 1, up 2, up 3, elect 1 1, put 1 1 1, put 2 1 1, put 3 1 1, commit 1 1, put 1 2 1, down 1,
    elect 2 2, put 2 2 2, put 3 2 2, put 2 3 2, put 3 3 2, commit 2 3, commit 3 3'
back="$parted, up 1, follow 1 2"
probes

plays "$back, put 1 2 2, put 1 3 2, commit 1 3" "$whole"
expect 0 "$drd" log --kind truncate --node n1 run.drd
says 'deletes its log after 1; appends 2'

# n1 keeps its entry 2. It may instead have replaced and evicted it unseen, so that is only possible.
plays "$back, put 1 3 2, commit 1 3" "$possible"
plays "$back, commit 1 2" "$possible"
plays "$back, down 1, up 1, put 1 3 2, commit 1 3" "$possible"

# Kept entries do not return after a snapshot, a loss, a replacement, or entries that were not seen.
plays "$back, snapshot 1 2 2, put 1 3 2, commit 1 3" "$whole"
plays "$parted, wipe 1, up 1, follow 1 2, put 1 1 1, put 1 2 2, commit 1 2" "$whole"
plays "$back, put 1 2 2, down 1, up 1, put 1 3 2, commit 1 3" "$whole"
plays "$back, put 2 4 2, +put 1 2 2, +put 1 3 2, +put 1 4 2, evict 1 3, commit 1 3" "$holes"

# A node that has lost a committed entry is not given it back.
plays "$parted, down 3, wipe 3, up 3, up 1, +elect 3 3, put 3 1 3" '.verdict.status == "violated"'
plays "$parted, wipe 1, +up 1, commit 1 2" "$clean and has_gap(\"log_ends_early\")"

# A node that stays behind after its restart does not have an empty log.
cat >behind.sh <<'END'
./played 'up 1' 'up 2' 'up 3' 'elect 1 1' 'put 1 1 1' 'put 2 1 1' 'put 3 1 1' 'down 3' 'put 1 2 1' 'put 2 2 1' \
    'commit 1 2' 'up 3' 'wait 40' 'commit 2 2'
echo 'FAIL: n3 is behind' >&2
exit 1
END
expect 1 "$drd" simulate -o behind.drd -- sh behind.sh
expect 0 "$drd" explain behind.drd
says 'The log of n3 ended at index 1 before its restart'

# Without `snapshot`, an unread start of the log may be a snapshot.
probes '/^    snapshot/d'
plays "$back, snapshot 1 2 2, put 1 3 2, commit 1 3" "$holes"
expect 0 "$drd" explain run.drd
says 'the entry that n1 committed at index 2 is not known'

# With `loads`, DRD sees the entries again.
probes '/^    gone/a at entry_load\n    loads index, term'
plays "$back, put 1 3 2, commit 1 3" '.verdict.status == "violated" and .verdict.index == 2'
plays "$back, put 1 2 2, put 1 3 2, commit 1 3" "$whole"

# ---- founders ----

founded='up 1, +found 1 1, +put 1 1 1, commit 1 1, up 2, +found 2 1, +put 2 1 1, commit 2 1'
joined="$founded, members 1 2, +follow 2 1, +members 2 2, commit 2 0"
twice='.verdict.status == "violated" and .verdict.property == "Election Safety"'
for members in '' '/^    commit/a\    members    m  for m in n.member[:n.members]'; do
    probes "$members"
    plays "$joined, put 1 2 1, put 2 2 1, commit 1 2, commit 2 2" "$clean and .checked.compared == 2"
    plays "$joined, found 2 1, follow 2 1" "$twice"
    # The vote of n3 shows that n2 was not alone.
    plays "$founded, up 3, follow 3 1, vote 3 2, members 1 3, +follow 2 1, members 2 3" "$twice"
done
# Its members show that too.
plays 'up 1, up 2, members 1 2, members 2 2, found 1 1, found 2 1, follow 2 1' "$twice"
probes
plays 'up 1, up 2, follow 2 1, found 1 1, found 2 1, follow 2 1' "$twice"
leave
