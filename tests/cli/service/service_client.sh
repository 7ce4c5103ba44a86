#!/bin/sh
# DRD's client for services: how it finds ports, what it leaves unchecked, its words for an outage, and --client.
#   service_client.sh BUILD SCRATCH
here=$(cd "$(dirname "$0")" && pwd)
. "$here/../lib.sh"
export DRD_STORE="$scratch/.drd"
unset PORT MOVES LATE STATUS QUOTA VERBOSE
cc -I"$here/../../../include" -o store "$here/servers/store.c"
put='PUT /KEY/VALUE' get='GET /KEY'

nodes() { printf '%s: %s ./store good\n' a "$1" b "$2" c "$3" >Procfile; }
has() { cat out err | grep -q -- "$1" || wrong "missing '$1': $(tail -n 3 out err)"; }
plan() { printf '%s\n' workload "$@" >plan; }
simulate() {
    wanted=$1
    shift
    expect "$wanted" "$drd" simulate --plan plan Procfile --put "$put" --get "$get" "$@"
}
none_crashed() {
    "$drd" show >shown
    ! grep SIGABRT shown || wrong "a port for peers got a request"
}

# A node opens its port during the faults, and another has a new port after its restart.
nodes MOVES=1 '' 'VERBOSE=1 LATE=20'
plan 'at 18 kill a' 'at 19 restart a'
simulate 0
has '^GET /k'
none_crashed

# The only node that accepts writes is late, so the set-up waits for it.
nodes LATE=9 '' ''
plan
simulate 0
none_crashed

# A node that is never read is unchecked, unless the user says that it serves no clients.
nodes '' '' LATE=1000
simulate 125
has 'DRD unchecked: c was never read; name its port with --address c=PORT'
none_crashed
simulate 0 --address c=none --address b=localhost:5100
expect 0 "$drd" ls
has ' --address c=none --address b=localhost:5100$'
printf '%s: test $PORT != 5100 || sleep 1000; ./store good\n' a b >Procfile
simulate 125
has 'DRD unchecked: b was never read'
nodes '' '' ''
simulate 125 --address b=5150
has "b was never read, so check its --address: 'GET /k.*' to b (port 5150) failed: cannot connect"
for wrong in 'd=1:no node of this name' 'a:expected NODE=PORT' 'a=http:expected NODE=PORT' 'a=70000:port from 1' \
    'a=-1:expected NODE=PORT'; do
    refuse 129 "*--address ${wrong%%:*}: *${wrong#*:}*" "$drd" catch --put "$put" --get "$get" --address "${wrong%%:*}"
done
refuse 129 '*numeric host*' "$drd" catch --put "$put" --get "$get" --address a=name:1
refuse 129 '*an address already*' "$drd" catch --put "$put" --get "$get" --address a=1 --address a=2
refuse 129 '*both --put and --get*' "$drd" catch Procfile --address a=1

# Status 202 is no acknowledgement, so no write is judged, and no search passes.
nodes STATUS=202 '' ''
refuse 125 '*no write during the faults was acknowledged*' "$drd" catch Procfile --put "$put" --get "$get" --runs 1 --json

# An outage beside a worker is an outage. Its words count the writes that did succeed.
printf '%s\n' 'a: ./store good' 'b: mkdir once || exec sleep 1000; exec ./store good' 'worker: sleep 1000' >Procfile
plan 'at 22 kill b'
simulate 1
has "^'GET /k.*' to b (port 5100) failed: cannot connect"
has 'DRD broken recovers node=b: b shows no new write, 60 s after the faults; [1-9][0-9] writes were acknowledged since then$'
sed -i 's/^a: /&QUOTA=60 /' Procfile
simulate 1
has 'DRD broken recovers node=b: b shows no new write, 60 s after the faults; .* acknowledged since then, but none after [1-4][0-9] s$'
sed -i '/^b: /d; s/=60/=20/' Procfile
plan
simulate 1
has 'DRD broken recovers: no write succeeds, 60 s after the faults$'

# A client program answers late once, hangs once and ends once. No answer goes to another request.
cat >client <<'END'
echo "client of $1 starts" >&2
while read -r verb key value; do
    count=$((count + 1))
    case $1,$count in
    a,14) mkdir late 2>/dev/null && sleep 3 ;;
    a,18) mkdir hang 2>/dev/null && sleep 1000 ;;
    b,18) mkdir end 2>/dev/null && exit ;;
    esac
    if [ "$verb" = put ] && [ "$1" = a ]; then
        echo "$value" >"file-$key" && echo stored
    elif [ "$verb" = get ] && [ -s "file-$key" ]; then
        read -r value <"file-$key" && echo "$value"
    else
        echo no
    fi
done
END
nodes '' '' ''
plan
put='put KEY VALUE' get='get KEY'
simulate 0 --client 'sh client NODE' --linearizable
has 'DRD done compare'
starts=$(sed -n 's/^client of \(.\) starts/\1/p' err | sort | tr -d '\n')
[ "$starts" = aabbc ] || wrong "the clients of these nodes started: $starts"
expect 0 "$drd" replay
simulate 125 --client 'echo welcome; sh client NODE'
has 'printed more lines than it got requests'
sed 's/echo stored/{ [ $count -gt 12 -a $count -lt 45 ] \&\& echo fine || echo stored; }/; /mkdir/d' client >unlike
simulate 125 --client 'sh unlike NODE'
has "DRD unchecked: .* writes that took effect during the faults had an answer that is unlike .* got 'fine'"
simulate 125 --client true
has 'no write succeeded: .*ended without an answer'
refuse 129 '*--client is empty*' "$drd" catch --put "$put" --get "$get" --client ''
leave
