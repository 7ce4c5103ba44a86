#!/bin/sh
# In the simulator, a thread that polls lets time pass, and lets other threads have its lock. If DRD cannot go on, it
# names the loop.
#   simulate_pollers.sh BUILD SCRATCH
# long: each loop is recognized only after it has computed for a while
# needs: pollers
source=$(cd "$(dirname "$0")/../../nodes" && pwd)/pollers.c
pollers=$(cd "$1" && pwd)/tests/nodes/pollers
. "$(dirname "$0")/../lib.sh"
[ "$(uname -m)" = x86_64 ] || exit 77
export DRD_STORE="$scratch/store"

# ends COMMAND...: the run passes and replays. Leaves its events in `events`.
ends() {
    rm -f run.drd
    expect 0 "$drd" simulate --seed 1 --patience 1 -o run.drd -- "$@"
    expect 0 "$drd" replay run.drd
    has 'identical to the end'
    "$drd" log run.drd >events
}

repeats() {
    ends "$@"
    mv events first
    ends "$@"
    cmp -s first events || wrong "$*: the same seed gives another run"
}

for way in both limit call yield; do
    repeats "$pollers" "$way"
done
ends "$pollers" crowd
expect 0 "$drd" show run.drd
has ' [0-9]{2,3}  hold' # There are thousands if each wake shortens the waits.
lacks INEXACT
ends "$pollers" draw
ends "$pollers" spinlock
ends "$pollers" random
expect 0 "$drd" show run.drd
has '[0-9]  hold'

# Work takes no simulated time, so its alarm does not ring.
for kind in pages floats; do
    expect 0 "$drd" simulate -o "$kind.drd" -- "$pollers" work "$kind"
    expect 0 "$drd" show "$kind.drd"
    lacks '[0-9]  hold|INEXACT'
done

cat >poll.py <<'END'
import collections, threading, time

inboxes = [collections.deque() for _ in range(3)]

def receive(inbox):
    while not any(len(box) for box in [inbox]):
        pass

threads = [threading.Thread(target=receive, args=[inbox]) for inbox in inboxes]
for thread in threads:
    thread.start()
time.sleep(0.02)
for inbox, thread in reversed(list(zip(inboxes, threads))):  # The last thread must get the interpreter's lock too.
    inbox.append("vote")
    thread.join()
END
ends "$(python3 -c 'import sys; print(sys.executable)')" -S poll.py

expect 0 "$drd" explore --runs 1 -j 1 --json -- "$pollers" inside
jq -e '.counts.healthy == 1 and .no_run == null' out >/dev/null || wrong "a search does not pass"

# Nothing can end this loop. The search is stopped once the loop has computed for long enough to be named.
line=$(grep -n COUNTS "$source" | cut -d : -f 1)
place="count \(pollers.c:($line|$((line + 1)))\)"
expect 125 "$drd" simulate --patience 1 -o never.drd -- "$pollers" never
grep -Eq "in $place" err || wrong "simulate does not name the loop"

# In an interpreter, the error also names the script's line. The fingerprint stays that of earlier releases.
printf 'def forever():\n    while True: sorted(range(99))\nforever()\n' >forever.py
expect 125 "$drd" simulate --patience 1 -o script.drd -- "$(python3 -c 'import sys; print(sys.executable)')" -S forever.py
grep -q 'called from forever (forever.py:2)' err || wrong "simulate does not name the script's loop"
"$drd" explain --json script.drd >out || true
jq -e '.fingerprint.text | contains("only spins") and (contains("forever") | not)' out >/dev/null || wrong "the fingerprint has changed"

has_computed() {
    for pid in $(pgrep -xf "$pollers never $$"); do
        [ "$(cut -d ' ' -f 14 "/proc/$pid/stat")" -lt 150 ] || return 0
    done
    return 1
}
"$drd" explore -j 1 -- "$pollers" never $$ >out 2>err &
wait_for has_computed
kill $!
wait $! || true
says "Nothing was checked, because the search was interrupted before the first run ended"
has "^Unfinished run: .* $place"

expect 125 "$drd" explore -j 1 --for 1s --json -- "$pollers" never
jq -e '.runs == 0 and (.no_run | startswith("the time was over"))' out >/dev/null || wrong "no reason is given"
leave
