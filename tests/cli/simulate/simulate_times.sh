#!/bin/sh
# An event of a simulated run has the right time after every kind of wait, and a plan still finds its calls.
# needs: same
build=$(cd "$1" && pwd)
. "$(dirname "$0")/../lib.sh"
python=$(python3 -c 'import sys; print(sys.executable)')

# Each line has the true time. It comes from the time of day, because reading that clock gives the stream no time.
cat >node.py <<'END'
import _signal, _thread, os, select, time

def say(what):
    os.write(1, b"%s %d\n" % (what.encode(), time.time_ns()))

def drain():
    time.sleep(0.02)
    os.read(out, 1 << 20)
    time.sleep(0.02)
    os.read(out, 1 << 20)

def thread():
    say("thread")
    time.sleep(0.003)
    lock.release()

say("start")
time.sleep(0.3)
say("sleep")
time.sleep(0.0004)
say("short-sleep")
select.select([], [], [], 0.0007)
say("select")
data = os.open("data", os.O_CREAT | os.O_WRONLY | os.O_DSYNC)
os.write(data, b"x")
say("dsync")
try:
    os.fsync(data)
    say("fsync")
except OSError:
    say("fsync-failed")
for _ in range(200):
    os.getppid()
say("calls")

out, into = os.pipe()
if not os.fork():
    drain()
    os._exit(0)
os.write(into, bytes(100000))
say("full-pipe")
os.wait()
say("child")

_signal.signal(_signal.SIGALRM, lambda *_: say("handler"))
_signal.setitimer(0, 0.001)
time.sleep(0.002)

lock = _thread.allocate_lock()
lock.acquire()
_thread.start_new_thread(thread, ())
lock.acquire()
say("lock")

# The plan pauses the node in a call that does not wait.
time.sleep(max(0, 0.5 - time.time() % 1))
end = time.time() + 0.001
while time.time() < end:
    os.getppid()
say("paused")
END

# simulate RUN STEP...
simulate() {
    run=$1
    shift
    printf '%s\n' "$@" >plan
    expect 0 "$drd" simulate --seed 1 --plan plan -o "$run" -- env DRD_NODE=n "$python" -IS node.py
    cp out lines
}

# lags RUN: prints each line's name, and by how many microseconds its event is earlier than the truth.
lags() {
    "$drd" log --json --kind write --kind enter "$1" | python3 -c 'import json, re, sys
origin = None
for event in map(json.loads, sys.stdin):
    line = re.search(r"\"([a-z-]+) (\d{19})", json.dumps(event))
    if line:
        lag = int(line[2]) - event["time_ns"]
        origin = lag if origin is None else origin
        print(line[1], abs(lag - origin) // 1000)'
}

for step in '' 'files 1' 'holds short 1'; do
    simulate run.drd 'at 0.5005 pause n' 'at 0.6 resume n' "$step"
    lags run.drd >out
    [ "$(wc -l <out)" -eq 13 ] || wrong "lines are missing with '$step'"
    awk '$2 > 55 { exit 1 }' out || wrong "with '$step', lines have wrong times: $(cat out)"
    expect 0 "$drd" replay run.drd
    expect 0 env DRD_SLOW=all "$drd" simulate --seed 1 --plan plan --environment run.drd -o slow.drd -- \
        env DRD_NODE=n "$python" -IS node.py
    expect 0 "$build/tests/tools/same" run.drd slow.drd
    rm run.drd slow.drd
done

# The write follows the stamp of a write that waited, and the stamp of the sync precedes its record.
simulate run.drd
"$drd" log --json --all run.drd >events
sync=$(jq -r 'select(.kind == "fsync") | "\(.process)@\(.event | sub(".*@"; ""))"' events)
simulate failed.drd "event $sync fail 5"
grep -q '^fsync-failed' lines || wrong "the step has missed the sync at $sync"
for event in "$("$drd" log --kind fsync run.drd)" "$("$drd" log --kind write --grep dsync run.drd)"; do
    rm -f ./*-0.drd
    "$drd" whatif --fail "${event%% *}=EIO" -o . run.drd >out 2>err || true
    "$drd" log --all changed-0.drd | grep EIO >out || true
    has "$(echo "$event" | awk '{ print $4 }').* -> EIO"
done
leave
