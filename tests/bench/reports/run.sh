#!/bin/bash
# Rebuilds public bug reports on the real programs, and checks what drd explain says about each.
#   bash tests/bench/reports/run.sh BUILD RUNS [CASE...]
# Each case is recorded into RUNS/CASE, unless its run is there already. So a second call only checks the answers again.
#
# A case is a test that knows the symptom and not the cause. Its first lines are:
#   Report:  the public report
#   Answer:  the facts that a right answer gives, written before drd explain was run
#   Expect:  a pattern (grep -iE) that one section of the answer must match. {NAME} is the node that the case named with `role`
#   Reject:  a pattern that no section may match
set -u
[ $# -ge 2 ] || { echo "usage: run.sh BUILD RUNS [CASE...]" >&2; exit 2; }
here=$(cd "$(dirname "$0")" && pwd)
drd=$(realpath -e "$1/drd") && mkdir -p "$2" && runs=$(realpath "$2") || exit 2
shift 2
unset DRD_NODE

header() { sed -n "s/^# $1: *//p" "$script"; }

# The copy is called test.sh, so that the name of the case cannot match a pattern. Returns the status of the test.
record() {
    unshare --net ip link set lo up 2>/dev/null || { echo "missing: permission for a network namespace" >output; return 77; }
    cp "$script" test.sh && cp "$here/lib.sh" . && : >roles && rm -f new.drd || return 2
    unshare --net sh -c 'ip link set lo up && exec "$@"' - timeout -k 5 180 "$drd" record -o new.drd -- sh test.sh >output 2>&1
    local status=$?
    [ $status != 1 ] || mv new.drd run.drd
    return $status
}

with_roles() {
    local pattern=$1 role node
    while read -r role node; do pattern=${pattern//"{$role}"/$node}; done <roles
    echo "$pattern"
}

# Prints what the answer gets wrong.
check() {
    local pattern
    "$drd" explain --no-pager --no-source run.drd >answer 2>&1
    case $? in
    0 | 2) ;;
    1) echo "  wrong: reports a violation of Raft" ;; # None of the cases has one.
    *) echo "  drd explain failed: $(tail -n 1 answer)" && return ;;
    esac
    tr '\n' '\r' <answer | sed 's/\r  */ /g' | tr '\r' '\n' | grep -v '^\(REPRODUCE\|NOTE  *fingerprint\)' >sections
    header Expect | while read -r pattern; do
        grep -qiE "$(with_roles "$pattern")" sections || echo "  missing: $(with_roles "$pattern")"
    done
    header Reject | while read -r pattern; do
        ! grep -qiE "$(with_roles "$pattern")" sections || echo "  wrong: $(with_roles "$pattern")"
    done
}

[ $# -gt 0 ] || mapfile -t all < <(cd "$here" && grep -l '^# Report:' -- *.sh)
right=0 checked=0
for name in "${@:-${all[@]}}"; do
    name=${name%.sh}
    script=$here/$name.sh
    [ -f "$script" ] || { echo "no such case: $name" >&2; exit 2; }
    mkdir -p "$runs/$name" && cd "$runs/$name" || exit 2
    status=1
    [ -f run.drd ] || { record; status=$?; }
    if [ $status = 77 ]; then
        echo "skipped  $name ($(grep -m 1 '^missing' output))"
        continue
    fi

    checked=$((checked + 1))
    if [ $status = 1 ]; then problems=$(check); else problems="  the symptom did not occur: see $PWD/output"; fi
    if [ -z "$problems" ]; then
        echo "right    $name"
        right=$((right + 1))
    else
        printf 'missed   %s\n%s\n' "$name" "$problems"
    fi
done
echo "$right of $checked right"
[ $right = $checked ]
