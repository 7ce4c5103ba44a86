#!/bin/sh
# A service from a Procfile: each kind of request, each promise, and mistakes in the set-up.
#   service.sh BUILD SCRATCH
# long: a search for each kind of request and promise
here=$(cd "$(dirname "$0")" && pwd)
. "$here/../lib.sh"
export DRD_STORE="$scratch/.drd"
unset PORT MODE GOMAXPROCS VERBOSE
cc -g -I"$here/../../../include" -o store "$here/servers/store.c"
put='PUT /KEY/VALUE' get='GET /KEY'

nodes() { printf '%s: ./store %s\n' a "$1" b "$1" c "$1" >Procfile; }
has() { cat out err | grep -q -- "$1" || wrong "missing '$1': $(tail -n 3 out err)"; }

# simulate STATUS MODE [OPTION]...: the leader is killed once.
simulate() {
    wanted=$1
    nodes "$2"
    shift 2
    printf 'workload\nat 12 kill a\n' >plan
    expect "$wanted" "$drd" simulate --plan plan Procfile --put "$put" --get "$get" "$@"
}

# Refusals with status 200 are no lost writes, and the workload restarts the node.
simulate 0 good --linearizable
has 'DRD done read_back count=[1-9]'
has 'DRD done compare'
expect 0 "$drd" replay
expect 0 "$drd" ls
has "  Procfile --put '$put' --get '$get' --linearizable$"
expect 0 "$drd" show
[ "$(awk '/killed by DRD/ { print $1, $2, $3 }' out)" = 'a 1 store' ] || wrong "not only the first life of a was killed"
simulate 1 memory --put 'SET KEY VALUE' --get 'GET KEY'
has 'DRD broken durable data=v.*: a acknowledged "k0.*", and it cannot be read'
simulate 1 diverges
has 'DRD broken equal node=b .* which a has'
simulate 1 stale --linearizable
has 'DRD broken linearizable node=[bc]: a stale read'
expect 1 "$drd" explain
has '^  .* c[0-9]* writes "v.*" to k[0-9]* on a$'
has '^> .* c[0-9]* gets k[0-9]* from [bc]: "v.*<-- missed'
[ "$(uname -m)" != x86_64 ] || has '--> .*store.c:'
expect 0 "$drd" log --kind result
has ' c[0-9]* gets k[0-9]* from [bc]: "v'
expect 0 "$drd" sql "SELECT 'reads=' || count(*) FROM operation r JOIN operation w USING (key, value)
    WHERE r.kind = 'get' AND w.kind = 'put' AND r.source = 'client' AND w.time < r.ended"
has '^reads=[1-9]'
simulate 125 single
has 'a write of another key replaced'
simulate 125 apart
has 'no node shows all writes'

# The final checks read only the key that differs, and not the ten keys from k010 on in each round.
nodes diverges
echo workload >calm
VERBOSE=yes expect 1 "$drd" simulate --plan calm Procfile --put "$put" --get "$get"
has 'DRD broken equal node=b .* which a has'
requests=$(grep -c '^GET /k01' err || true)
[ "$requests" -le 60 ] || wrong "$requests reads of equal keys"

# A node that always crashes is given up. A node that crashes twice recovers.
starts() {
    printf 'a: ./store good\nb: echo start >>starts; echo b starts; %s && kill -ABRT $$; exec ./store good\n' "$1" >Procfile
    printf 'workload\nat 12 kill b\n' >kills
    expect "$2" "$drd" simulate --plan kills Procfile --put "$put" --get "$get"
    starts=$(grep -c '^b starts' out)
}
starts '[ $(wc -l <starts) != 1 ]' 1
has 'DRD broken recovers node=b: b shows no new write, [23][0-9] s after'
[ "$starts" = 4 ] || wrong "$starts starts of a node that always crashes"
starts 'wc -l <starts | grep -qx "[23]"' 0
[ "$starts" = 4 ] || wrong "$starts starts of a node that crashes twice"

# Go gets one processor in most seeds, and four if the service polls.
echo 'a: echo "processors $GOMAXPROCS"' >Procfile
processors() {
    printf '%b' "$1" >settings
    "$drd" simulate --seed "$2" --plan settings Procfile 2>&1 | sed -n 's/^processors //p'
}
drawn=$(for seed in $(seq 12); do processors '' "$seed"; done | sort | uniq -c | sort -rn | awk '{ printf "%s ", $2 }')
[ "$drawn" = '1 4 ' ] || wrong "the seeds have these processors, most frequent first: $drawn"
for seed in 1 2; do
    [ "$(processors 'loops timed\npolls brief' $seed)" = 4 ] || wrong "a service that polls has one processor"
    [ "$(export GOMAXPROCS=3 && processors '' $seed)" = 3 ] || wrong "the user's GOMAXPROCS does not count"
done

# A known violation excuses no broken promise.
export LEADERS=yes
simulate 0 good
"$drd" triage --json @ | jq -r '.groups[].fingerprint.value' >known.txt
[ -s known.txt ] || wrong "two leaders are no failure"
expect 0 "$drd" triage --known known.txt @
for mistake in memory diverges; do
    simulate 1 $mistake
    expect 1 "$drd" triage --known known.txt @
    has NEW
done
unset LEADERS
rm known.txt

# The search's command has the Procfile, and works elsewhere. The new build gets the variables of a search.
mkdir project
cp store project
echo 'a: test "$GOMAXPROCS" && exec ./store $MODE' >project/Procfile
echo MODE=memory >project/.env
expect 1 sh -c 'cd project && exec "$@"' sh "$drd" explore -j 1 --until failure Procfile --put "$put" --get "$get"
line=$(sed -n 's/^   REPRODUCE  drd//p' out)
! echo "$line" | grep -q 'drd_workload\|service.model' || wrong "REPRODUCE shows DRD's own files"
expect 1 sh -c "'$drd' $line"
has 'DRD broken durable'
acknowledged=$("$drd" explain | sed -n 's/^. \([0-9.]*\) s  *c[0-9]* writes .*/\1/p' | head -n 1)
expect 0 "$drd" report -o page.html
sh "$here/../../tools/page_data.sh" page.html .timeline.from | awk -v at="$acknowledged" '$1 <= (at + 0.001) * 1e9 { ok = 1 } END { exit !ok }' ||
    wrong "the report's timeline begins after the lost write"
expect 1 "$drd" simulate --plan plan project/Procfile --put "$put" --get "$get"
echo MODE=good >project/.env
expect 0 "$drd" verify --runs 2
has 'another value of MODE\.'

# A fault during the set-up does not start a node twice.
nodes good
printf 'workload\nat 1 kill a\nat 1.2 restart a\n' >early
expect 0 "$drd" simulate --plan early --put "$put" --get "$get"

printf 'a: mkdir once || { echo fatal: no index; kill -ABRT $$; }; exec ./store good\nb: ./store good\n' >Procfile
expect 1 "$drd" simulate --plan plan --put "$put" --get "$get"
has 'DRD broken recovers: no write succeeds'
"$drd" explain >out || true
has SIGABRT
"$drd" explain --json | jq -r .fingerprint.text | grep -q "exit; .*no index" || wrong "all outages have one fingerprint"
! grep 'answered restart' out || wrong "DRD's own request is shown"
expect 0 "$drd" replay

# Requests as commands, and a Procfile from Windows in another directory, with its .env.
mkdir sub
printf '\357\273\277# nodes\r\nrelease: echo $PORT >../joined\r\nwhat is this\r\na : ../store $MODE # first\r\n' >sub/Procfile.dev
printf 'export HALF=go # comment\r\nMODE="${HALF}od"\r\nPORT=6000\r\n' >sub/.env
expect 0 "$drd" simulate sub/Procfile.dev --put 'test -s joined -a PORT != 1 && echo VALUE >NODE-$PORT-KEY' --get 'cat a-6100-KEY'
has 'line 3 is skipped'
has 'DRD done read_back count=[1-9]'

# .env is read as other runners read it.
mkdir variables
printf '%s\n' A=1 A=2 HOME=/file 'B="{"a":1}"' "C='it's'" 'D: 1' 'export  E=5' >variables/.env
echo 'a: echo "<$A $HOME $B $C $D $E>"' >variables/Procfile
"$drd" simulate variables/Procfile >out 2>err || true
has "<2 /file {\"a\":1} it's 1 5>"

expect 125 "$drd" simulate sub/Procfile.dev --put 'echo VALUE >PORT-KEY' --get 'cat PORT-KEY'
has 'answers alike whether or not it wrote'

# A search says what it did, and what it did not.
nodes good
printf 'until 4s\nevery 500ms\nvary 0\ncrash 0\nkill 100 100ms\n' >model
expect 0 "$drd" explore Procfile --put "$put" --get "$get" --model model --runs 2 --shard 1/1 -o shards
expect 0 "$drd" explore --merge shards
has 'The runs had [1-9][0-9]* acknowledged writes read back, 2 comparisons.* kills'
has '^Never seen.*power failures, new elections, snapshots, restores'

# The store never syncs.
expect 1 "$drd" catch Procfile --put "$put" --get "$get" --json --jobs 1
jq -e '.new == 1 and .tests[0].totals.power_failures > 0 and .tests[0].native.runs == 0' out >/dev/null || wrong "$(cat out)"
! ls key-* 2>/dev/null || wrong "a search wrote to the machine's files"

refuse 125 "*no write succeeded: 'POST /k0*' to a (port 5000) got status 405 and 'use ?x1b?1mPUT'*" \
    "$drd" catch Procfile --put 'POST /KEY VALUE' --get "$get" --json
refuse 125 "*no write could be read back: 'PUT /k0*, and then 'GET /xk0* got status 200 and ''*" \
    "$drd" catch Procfile --put "$put" --get 'GET /xKEY' --json
refuse 125 '*found no Raft*--put*' "$drd" catch Procfile --json
nodes ''
refuse 125 '*[abc] exited with status 2: fatal: no mode*' "$drd" catch Procfile --json
refuse 129 '*both --put and --get*' "$drd" catch Procfile --put "$put"
refuse 129 '*lacks the word VALUE*' "$drd" catch Procfile --put 'PUT /a b' --get "$get"
refuse 129 '*in quotes*' "$drd" catch Procfile --put PUT /KEY VALUE
refuse 129 '*need a Procfile*' "$drd" catch --put "$put" --get "$get" -- true
refuse 128 '*Procfile.none: No such file*' "$drd" catch Procfile.none
echo 'a: cd sub && go run .' >Procfile
refuse 129 '*a runs a build tool*' "$drd" catch Procfile

# Real runs, which must not leave a node on its port. These ports are below those that the kernel hands out.
nodes good
export PORT=$((20000 + $$ % 20 * 500))
expect 124 "$drd" record Procfile --timeout 1
"$drd" explain >out || true
! grep '^error\|^FAILED' out || wrong "the time limit of a service counts as a failure"
"$drd" record Procfile -o stopped.drd >out 2>err &
wait_for grep -q ":$(printf %04X $PORT) 00000000:0000 0A" /proc/net/tcp
kill $!
wait $! || true
"$drd" explain stopped.drd >out || true
has '^VERDICT *passed'
! grep '^error\|^FAILED' out || wrong "a stopped service counts as a failure"
expect 0 "$drd" record Procfile --put "$put" --get "$get"
has 'DRD done compare'
has '3 nodes'
expect 0 "$drd" replay
! grep ":$(printf %04X $PORT) 00000000:0000 0A" /proc/net/tcp || wrong "a node still runs"
leave
