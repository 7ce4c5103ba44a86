#!/bin/sh
# The operator of a service: its lines, its steps in plans, and their turns. service_control.sh has real replicas.
# long: searches with many steps of the operator
here=$(cd "$(dirname "$0")" && pwd)
. "$here/../lib.sh"
export DRD_STORE="$scratch/.drd"
unset PORT VERBOSE JOINED
cc -g -I"$here/../../../include" -o store "$here/servers/store.c"
put='PUT /KEY/VALUE' get='GET /KEY'
has() { cat out err | tr -s '\n ' ' ' | grep -q -- "$1" || wrong "missing '$1': $(tail -n 3 out err)"; }

# procfile [LINE]...: three nodes, which print their variables and count their starts in a file.
procfile() { printf '%s\n' "$@" 'a: sh node.sh a' 'b: sh node.sh b' 'c: sh node.sh c' >Procfile; }
cat >node.sh <<'END'
[ -d data-$1 ] || mkdir -p data-$1/deep
echo >>data-$1/deep/starts
echo "<$1 $(wc -l <data-$1/deep/starts) $JOINED $NOTE>"
exec $SERVER $MODE
END
printf '%s\n' SERVER=./store MODE=good NOTE=old >.env

# operate STATUS STEP...
operate() {
    wanted=$1
    shift
    printf '%s\n' workload "$@" >plan
    expect "$wanted" "$drd" simulate --plan plan Procfile --put "$put" --get "$get"
}

# Members are restarted one by one. A replaced member is empty, and keeps its upgrade.
long=$(seq -s : 400)
procfile "upgrade: NOTE=\"\$NOTE $long\" MODE=good # the new release" 'join: echo "$NODE $HOST $VIA"; test -d data-$NODE' \
    'leave: echo "$NODE $PORT $VIA_PORT"; test $VIA = a'
operate 0 'at 8 operate c restart' 'at 9 operate a upgrade' 'at 40 operate b replace'
has "<c 2 old>.*<a 2 old>.*<b 2 old>.*DRD done restart.*<a 3 old $long>.*<c 3 old 1:.*DRD done upgrade"
has "leave b via c ended with status 1 and 'b 5100 5200'.*leave b via a ended with status 0"
has "join b via a ended with status 1 and 'b [0-9.]* a'.*<b 1 1 old 1:.*DRD done replace"
expect 0 "$drd" replay

# No fault restarts a member that lags. A file for each key is no snapshot.
operate 0 'at 8 operate b lag 1100' 'at 9 restart b'
has 'the operator keeps b down'
has 'The operator sent 1100 writes.*<c 2 old>.*<a 2 old>.*<b 2 old>.*DRD done lag'
! grep 'DRD done compaction' out || wrong "a store without snapshots has compacted"

# Seeds take the actions in turn, and the stored plan gives the same run.
printf '%s\n' 'from ready' 'until 4s' 'vary 0' 'crash 0' >model
for turn in '1 replace restart' '3 upgrade replace' 7 '9 lag'; do
    seed=${turn%% *}
    set -- --seed "$seed" Procfile --put "$put" --get "$get"
    "$drd" simulate --model model -o "drawn-$seed.drd" "$@" >drawn 2>err || true
    [ "$seed$(run_fact "drawn-$seed.drd" plan | awk '$3 == "operate" { printf " %s", $5 }')" = "$turn" ] || wrong "wanted the turn $turn"
    "$drd" simulate --again "drawn-$seed.drd" -o "again-$seed.drd" >out 2>err || true
    expect 0 "$drd" diff "drawn-$seed.drd" "again-$seed.drd"
done
echo 'kill 0' >>model
expect 0 "$drd" simulate --model model --seed 1 Procfile --put "$put" --get "$get"
! grep 'DRD action re' out || wrong "a model without kills has stopped a node"

# Mistakes in the lines are no bugs of the service.
procfile 'leave: true' 'join: echo no such flag; false' 'upgrade: SERVER=./missing'
operate 125 'at 8 operate b replace'
has 'DRD unchecked: the join line kept failing for b.*no such flag'
operate 125 'at 8 operate b upgrade'
has 'DRD unchecked: the program of b cannot be started after the upgrade'
mkdir -p data-b/deep
echo >data-b/deep/starts
operate 125 'at 8 operate b replace'
has 'DRD unchecked: cannot empty b.*delete /.*data-b/deep/starts'
rm -r data-b
operate 129 'at 8 operate b polish'
has 'line 2: polish: unknown action'

# Other lines with these names are nodes.
procfile
printf '%s\n' 'join: echo joined' 'upgrade: A=1 echo upgraded' >>Procfile
operate 125 'at 8 operate b replace'
has 'joined upgraded.*the step "operate b replace" needs a cluster with leave and join lines'

# shrink keeps only the action that the failure needs, and verify repeats it.
procfile 'upgrade: MODE=memory'
operate 1 'at 8 operate c restart' 'at 9 cut b' 'at 10 heal' 'at 14 operate b upgrade'
expect 1 "$drd" explain
has 'In this run, DRD began a rolling restart at 8.* s, and a rolling upgrade at 14'
expect 0 "$drd" shrink -o small.drd
[ "$(run_fact small.drd plan | awk '$1 == "at" { print $3, $5 }')" = 'operate upgrade' ] || wrong "$(run_fact small.drd plan)"
expect 1 "$drd" explain small.drd
has 'this fault: .*DRD began a rolling upgrade'
expect 1 "$drd" verify --runs 2 small.drd
procfile 'upgrade: MODE=good'
expect 0 "$drd" verify --runs 2 small.drd
leave
