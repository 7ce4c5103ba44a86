#!/bin/sh
# drd record and drd fault: exit codes, refusals, options. What a refusal leaves behind is looked for.
#   record.sh BUILD SCRATCH
. "$(dirname "$0")/../lib.sh"

# A command ends as it would have.
expect 3 "$drd" record -o run.drd -- sh -c 'exit 3'
expect 0 "$drd" record -o run.drd -- sh -c 'echo out; echo err >&2'
[ "$(cat out)" = out ] || wrong "stdout of the command"
[ "$(head -n 1 err)" = err ] || wrong "stderr of the command"
expect 137 "$drd" record -o run.drd -- sh -c 'kill -9 $$'
expect 124 "$drd" record -o run.drd --timeout 1 -- sleep 60
"$drd" explain run.drd | grep -q 'timed out after [1-9][0-9.]* s' || wrong "the last event of a process that hangs is not its end"

# The limit does not count the time in which the machine stands still, which the recorder sees as a late tick.
expect 0 "$drd" record -o run.drd --timeout 4 -- sh -c 'kill -STOP $PPID; sleep 4.2; kill -CONT $PPID; sleep 0.1'

# Times of different processes can be compared: whoever waits for another ends after it.
expect 0 "$drd" record -o run.drd -- sh -c 'for i in 1 2 3 4 5 6 7 8 9; do sh -c "sleep 0.005; exit"; done'
expect 0 "$drd" sql run.drd 'SELECT count(*) FROM node WHERE ended > (SELECT ended FROM node WHERE process = 1)'
[ "$(tail -n 1 out | tr -d ' ')" = 0 ] || wrong "children ended after the parent that waited for them"

# After --timeout nothing is left, of what the command started either: neither what it waits for, nor what does not care.
expect 124 "$drd" record -o run.drd --timeout 4 -- sh -c '
    sh -c "echo \$\$ >quick; exec sleep 60" &
    sh -c "trap \"\" TERM; echo \$\$ >stubborn; exec sleep 60" &
    sleep 60; exit 0'
for name in quick stubborn; do
    { read -r _ _ state _ <"/proc/$(cat $name)/stat"; } 2>/dev/null || state=gone
    case $state in gone | Z) ;; *) wrong "$name goes on after --timeout" ;; esac
done
"$drd" show run.drd | grep -q incomplete && wrong "what --timeout ended is incomplete"
expect 0 "$drd" fsck run.drd
[ "$(stat -c %a run.drd)" = 600 ] || wrong "mode of the run file"
[ -z "$(ls spool)" ] || wrong "a spool is left behind"

refuse 127 "drd: nosuch: command not found" "$drd" record -o new.drd -- nosuch
refuse 127 "drd: ./nosuch: command not found" "$drd" record -o new.drd -- ./nosuch
refuse 126 "drd: ./spool: Permission denied" "$drd" record -o new.drd -- ./spool
: >plain
refuse 126 "drd: ./plain: Permission denied" "$drd" record -o new.drd -- ./plain
refuse 127 "drd: node a: nosuch: command not found" "$drd" record -o new.drd --node a=nosuch -- true
refuse 129 "drd: *nothing to record*" "$drd" record -o new.drd
refuse 129 "drd: *invalid node*" "$drd" record -o new.drd --node a -- true
refuse 129 "drd: *duplicate node name*" "$drd" record -o new.drd --node a=true --node a=true -- true
refuse 128 "drd: *nosuch: No such file or directory" "$drd" record -o new.drd --procfile nosuch -- true
refuse 128 "drd: *nosuch/new.drd: No such file or directory" "$drd" record -o nosuch/new.drd -- true
echo text >text
refuse 128 "drd: *text: not a DRD run" "$drd" record -o text -- true
refuse 125 "drd: cannot record inside*" env DRD_SPOOL=/dev/shm/x "$drd" record -o new.drd -- true
refuse 125 "drd: DRD_SPOOL_BASE=*" env DRD_SPOOL_BASE="$scratch/nosuch" "$drd" record -o new.drd -- true
refuse 125 "drd: DRD_SHIM=*" env DRD_SHIM=/nosuch.so "$drd" record -o new.drd -- true
cp "$1/libdrd_shim.so" alone.so
refuse 125 "drd: */drd_loader, which recording needs: No such file or directory" env DRD_SHIM=alone.so "$drd" record -o new.drd -- true
refuse 128 "drd: no recording is running: use drd fault inside *" "$drd" fault cut a
refuse 128 "drd: the recorder does not answer *" env DRD_CONTROL=/nosuch "$drd" fault heal

# Another drd than the one that records finds the recorder, too.
cp "$drd" other
expect 0 "$drd" record -o run.drd -- ./other fault heal
expect 0 "$drd" replay run.drd

# Short programs, one after another: each is in the run, whenever the recorder looks.
cat >short.c <<'END'
int main(void)
{
    return 0;
}
END
cc -o short short.c
expect 0 "$drd" record -o run.drd -- sh -c 'n=0; while [ $n -lt 100 ]; do ./short; n=$((n + 1)); done'
[ "$("$drd" show --all run.drd | grep -c '^short#.* exit 0$')" -eq 100 ] || wrong "short programs are missing"

# Recording inside a recording, which no environment hides. Two recorders on one file: unfinished.sh.
expect 125 "$drd" record -o run.drd -- "$drd" record -o new.drd -- true
grep -q "inside another recording" err || wrong "recording inside a recording"
[ ! -e new.drd ] || wrong "recording inside a recording left a run file"
expect 125 "$drd" record -o run.drd -- env -u DRD_SPOOL -u LD_PRELOAD "$drd" record -o run.drd -- true
grep -q "inside another recording" err || wrong "a program that forgets its recording"

# --keep
rm -f run.drd
expect 0 "$drd" record -o run.drd --keep failure -- true
[ ! -e run.drd ] || wrong "--keep failure kept a good run"
expect 1 "$drd" record -o run.drd --keep failure -- false
[ -e run.drd ] || wrong "--keep failure lost a failure"

# Nodes: output prefixed, stopped when the command has ended; faults.
cat >Procfile <<'END'
# two nodes
one: sh -c 'echo ready; : >ready; exec sleep 60'

two: sleep 60
END
expect 7 "$drd" record -o run.drd --procfile Procfile -- sh -c "
    until [ -e ready ] && '$drd' fault cut one two 2>/dev/null; do :; done
    '$drd' fault heal && '$drd' fault pause two && '$drd' fault resume two && '$drd' fault kill two && exit 7"
grep -q "^one | ready" out || wrong "no prefixed line"
grep -q "node two ended by signal 9" err || wrong "the killed node is not told"
"$drd" log run.drd --node drd >log
[ "$(sed -n 's/.*fault \(.*\)/\1/p' log | tr '\n' ,)" = "cut one two,heal,pause two,resume two,kill two," ] || wrong "faults in the log: $(cat log)"
expect 128 "$drd" record -o run.drd --procfile Procfile -- "$drd" fault kill nobody
grep -q "no node nobody" err || wrong "unknown node"
mkdir service
printf '%s\n' 'a: echo "$NAME $PORT" >a.seen' 'b: printenv PORT' >service/Procfile
printf '%s\n' NAME=alpha PORT=7000 >service/.env
expect 0 "$drd" record -o run.drd --node c=true --procfile service/Procfile
[ "$(cat a.seen)" = "alpha 7000" ] || wrong "a node of --procfile saw $(cat a.seen)"
has '^b \| 7100$'

# Ctrl-C ends the nodes and closes the run. A shell starts what is in the background with SIGINT ignored.
for signal in INT TERM; do
    env --default-signal=INT "$drd" record -o run.drd --node one='sleep 60' >out 2>err &
    recorder=$!
    wait_for being_recorded run.drd
    kill -$signal $recorder
    got=0
    wait $recorder || got=$?
    case $signal$got in INT130 | TERM143) ;; *) wrong "SIG$signal to the recorder: status $got" ;; esac
    expect 0 "$drd" fsck run.drd
    [ "$("$drd" show --json run.drd | grep -c '"state":"complete"')" -eq 1 ] || wrong "SIG$signal: the run is not complete"
done

# --only: programs or nodes by name, the rest runs unrecorded and without a warning
nodes_are() {
    "$drd" show --json run.drd | tr ',' '\n' | sed -n 's/.*"node":"\([^"]*\)".*/\1/p' | grep -vx drd | tr '\n' ' ' >nodes
    [ "$(cat nodes)" = "$1" ] || wrong "nodes $(cat nodes), wanted $1"
}
expect 0 "$drd" record -o run.drd --only 'ech*' -- sh -c '/bin/echo a; /bin/true'
nodes_are "echo#1 "
expect 0 "$drd" record -o run.drd --only 'n?' -- sh -c 'DRD_NODE=n1 /bin/echo a; DRD_NODE=m1 /bin/echo b; DRD_NODE=n2 /bin/true'
nodes_are "n1 n2 "
expect 0 "$drd" record -o run.drd --only 'm*' --only n2 --only 'tru?' -- sh -c 'DRD_NODE=n1 /bin/echo a; DRD_NODE=m1 /bin/echo b
    DRD_NODE=n2 /bin/echo c; DRD_NODE=n22 /bin/echo d; /bin/false; /bin/true'
nodes_are "m1 n2 true#1 "
rm -f new.drd
long=$(printf 'n%060d' 1)
refuse 129 'drd: --only: the names are longer than 126 *' "$drd" record -o new.drd --only "$long" --only "$long" --only "$long" -- true

# --max-size: the command goes on, the run says where it ends. The recorder drains at its own pace: the command
# waits until it has told the processes that so much is written (trace/spool.h, written_bytes), and then does some more.
expect 3 "$drd" record -o run.drd --max-size 256K -- sh -c '
    n=0 more=3
    while [ $more -gt 0 ] && [ $n -lt 600 ]; do
        head -c 400000 /dev/urandom | wc -c
        n=$((n + 1))
        [ "$(od -An -t u8 -j 40 -N 8 "$DRD_SPOOL_BASE"/*/run)" -lt 262144 ] || more=$((more - 1))
        sleep 0.05
    done
    echo $n >rounds; exit 3'
[ "$(grep -cx 400000 out)" -eq "$(cat rounds)" ] || wrong "--max-size changed the command"
grep -q "incomplete: .*--max-size was reached" err || wrong "--max-size is not told"
expect 0 "$drd" fsck run.drd
expect 0 "$drd" replay run.drd
refuse 129 "drd record: *" "$drd" record -o new.drd --max-size much -- true
refuse 129 "drd*" "$drd" record -o new.drd --keep sometimes -- true
refuse 129 "drd record: *" "$drd" record -o new.drd --timeout soon -- true

# Programs that cannot be recorded, and what is left behind.
if [ "$(id -u)" -eq 0 ]; then
    cp /bin/true other && chown 65534 other && chmod u+s other
else
    ln -s "$(command -v su)" other
fi
expect 0 "$drd" record -o run.drd -- ./other --version
grep -q "other runs unrecorded: it is set-user-ID" err || wrong "a set-user-ID program is not named"
expect 0 "$drd" record -o run.drd -- sh -c './other --version; ./other --version'
[ "$(grep -c "other runs unrecorded" err)" -eq 1 ] || wrong "a set-user-ID program in a script: not one warning"
rm -f new.drd
refuse 125 "drd: ./other cannot be recorded: *" "$drd" record --strict -o new.drd -- ./other --version
# For whom is root already, such a program is one like any other.
if [ "$(id -u)" -eq 0 ]; then
    expect 0 "$drd" record -o run.drd -- su nobody -s /bin/sh -c 'echo as "$(id -un)"'
    grep -qx 'as nobody' out || wrong "su in a recording: $(cat out)"
    grep -q ' su runs unrecorded' err && wrong "su, started by root, is not recorded"
    expect 0 "$drd" replay run.drd
fi
# A static program is recorded, too.
if [ -x /sbin/ldconfig ]; then
    expect 0 "$drd" record --strict -o run.drd -- sh -c '/sbin/ldconfig -V; exec /sbin/ldconfig -V'
    expect 0 "$drd" replay run.drd
fi
expect 0 "$drd" record -o run.drd -- sh -c 'sleep 30 & echo $! >left'
grep -q "outlived the command" err || wrong "a process left behind is not told"
kill "$(cat left)"
expect 0 "$drd" fsck run.drd
leave
