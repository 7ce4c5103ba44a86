#!/bin/sh
# The lanes of drd report: threads, client operations, leaders, failed tests, and the window in which the time axis opens.
#   report_lanes.sh BUILD SCRATCH
# long: it draws runs in many ways
here=$(cd "$(dirname "$0")" && pwd)
root=$here/../../..
. "$here/../lib.sh"
export DRD_STORE="$scratch/store" DEBUGINFOD_URLS=''

# report RUN: leaves the page without its scripts, and then the items of its timeline, in the file `page`.
report() {
    expect 0 "$drd" report -o page.html "$1"
    sed '/<script/,$d' page.html >page
    data '.timeline.items[] | "\(.kind): \(.text)"' >>page
    run=$1
}
data() { sh "$root/tests/tools/page_data.sh" page.html "$1"; }
has() { grep -q -- "$1" page || wrong "$run: the page lacks $1"; }

report "$root/traces/T21.drd"
[ "$(grep -c '^operation \(missed\|impossible\)' page)" = 2 ] || wrong "not only the pair is marked"
has '^operation missed: put x = "B" at index 5'
has '^operation impossible: get x → "A"'
has '^operation write: put x = "A"'

report "$root/traces/T07.drd"
[ "$(data '.states[] | select(.role == "leader") | "s\(.lane):\(.term)"' | sort -u | xargs)" = \
    's0:14 s0:2 s1:17 s1:5' ] || wrong "other leaders"

cc -I"$root/include" -o stale "$here/report/stale.c"
expect 0 env DRD_NODE=n1 "$drd" simulate -o stale.drd -- ./stale
report stale.drd
has '<h1>.*put &quot;color&quot; = &quot;blue&quot;.* returned &quot;&lt;b&gt;red&quot;'
has '^operation missed: put color = "blue"'
has '^operation impossible: get color → "<b>red"'
has '^operation write: put color = #[0-9a-f]* '
has 'put color = #[0-9a-f]* (refused)'
has 'It has 3[0-9]* of 505 operations'

# A node that waits is killed long after its last event.
expect 1 "$drd" simulate -o killed.drd -- sh -c 'DRD_NODE=n1 sleep 60 & sleep 20; kill -9 $!; wait; echo FAIL: late; exit 1'
report killed.drd
[ "$(data '.rows[] | select(.text == "ends after this event") | .time >= 20e9')" = true ] || wrong "the kill is too early"

# A minute of building, and then three tests fail.
cat >tests.sh <<'END'
sleep 60
DRD_NODE=n1 sleep 4 &
for test in TestOne:10:wrong TestTwo:20:'<b>lost' TestThree:20:'<b>lost'; do
    sleep 1
    IFS=: && set -- $test
    printf -- '--- FAIL: %s (1.00s)\n    a_test.go:%s: %s key\n' "$@"
done
exit 1
END
expect 1 "$drd" simulate -o tests.drd -- sh tests.sh
report tests.drd
has '<li><strong>TestOne</strong> a_test.go:10: wrong key.*explained here'
has '<li><strong>TestTwo</strong> a_test.go:20: &lt;b&gt;lost key.*-CHECK.*drd replay tests.drd --until'
has '<li><strong>TestThree</strong>'
[ "$(grep -c '^mark other' page)" = 2 ] || wrong "the other tests have no marks"
from=$(data .timeline.from)
[ "$from" -gt 59000000000 ] && [ "$from" -le 60100000000 ] || wrong "the axis opens at $from ns"

[ "$(uname -m)" = x86_64 ] || leave

# steps: the lane and the words of each step of the threads.
steps() { sed -n 's/.*class="act in\(.\)".*<strong>\([^<,]*\)[^<]*<.strong> <code class="place">\([^<]*\).*/\1 \2 \3/p' page; }

export SERVICE_TOKEN=swordfish-in-the-source
cp "$here/report/race.c" .
cc -g -pthread -o race race.c
store=$(grep -n 'has_replied = 1' race.c | cut -d : -f 1) check=$(grep -n 'assert(' race.c | cut -d : -f 1)
echo "sleep race.c:$store 1 0.1" >plan
expect 134 "$drd" simulate --plan plan -- ./race
expect 0 "$drd" shrink --jobs 1
report @
[ "$(steps | sed 's/ for .* before/ before/' | sed -n '1p; / too early/p; $p')" = "0 is delayed before this line race.c:$store
1 reads has_replied too early race.c:$check
0 changes it race.c:$store" ] || wrong "other steps: $(steps)"
has 'rail in0 delayed"></i><i class="rail in1 acts"'
has 'has_replied = 1; /\* delayed &lt;img src=x'
has 'class="values">has_replied = 0, text = &quot;&lt;/code&gt;&lt;script'
! grep -q "$SERVICE_TOKEN\|<img" page.html || wrong "a secret or markup is in the page"

# The lines before a crash come after the last event, and have the name of the restart.
printf '%s\n' 'int *nowhere;' 'int main(void) {' 'return *nowhere; }' >null.c
cc -g -o null null.c
expect 1 "$drd" record -o null.drd -- sh -c 'DRD_NODE=n1 ./null; DRD_NODE=n1 /bin/true; exit 1'
report null.drd
step=$(sed -n 's/.*<li class="place" data-at="\([^"]*\)".*/\1/p' page | head -n 1)
data "[.pins[] | select(.name == \"$step\")][-1].serial as \$s | .rows[] | select(.serial == \$s) | .name" >out
grep -qxF "$(data '.rows[] | select(.text == "is killed by signal 11") | .name')" out ||
    wrong "the first row of Why does not lead to the last event before the crash"

# The report of a race detector.
cat >detected.sh <<'END'
printf '%s\n' ================== 'WARNING: DATA RACE' 'Write at 0x00c000012345 by goroutine 8:' '  shop.add()' \
    '      /src/shop.go:12 +0x44' '' 'Previous read at 0x00c000012345 by goroutine 7:' '  shop.count()' \
    '      /src/shop.go:20 +0x3a' '' ================== >&2
exit 66
END
expect 66 "$drd" simulate -o detected.drd -- sh detected.sh
report detected.drd
[ "$(steps | xargs)" = '0 read shop.go:20 1 write shop.go:12' ] || wrong "other steps: $(steps)"

cc -g -pthread -o threads "$here/../hang/deadlocks/threads.c"
expect 125 "$drd" simulate -o deadlock.drd -- ./threads order
report deadlock.drd
[ "$(steps | sort | cut -d ' ' -f 1,2 | xargs)" = '0 takes 0 waits 1 takes 1 waits' ] || wrong "other steps: $(steps)"
has 'rail in0 waits[^>]*></i><i class="rail in1 waits'
has 'takes the lock for which thread 0 waits.*pthread_mutex_lock(&amp;peers)'
leave
