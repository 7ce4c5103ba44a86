#!/bin/sh
# Which failed requests count against a service, and which against the user's client.
#   service_reads.sh BUILD SCRATCH
# long: a search for each kind of failed request
here=$(cd "$(dirname "$0")" && pwd)
. "$here/../lib.sh"
export DRD_STORE="$scratch/.drd"
unset PORT

# node PLACE STATEMENT: builds the node with the statement at that place.
node() {
    printf '%s\n' "$2" >statement
    sed "/@$1 /r statement" "$here/../verdict/saboteur/node.c" >node.c
    cc -w -o node node.c
}
has() { cat out err | tr -s '\n ' ' ' | grep -q -- "$1" || wrong "missing '$1': $(tail -n 3 out err)"; }
lacks() { ! cat out err | tr -s '\n ' ' ' | grep -q -- "$1" || wrong "unwanted '$1'"; }
plan() { printf '%s\n' "$@" workload >plan; }
simulate() {
    wanted=$1
    shift
    expect "$wanted" "$drd" simulate --seed 1 --plan plan Procfile "$@"
}
http() { simulate "$1" --put 'PUT /KEY/VALUE' --get 'GET /KEY'; }
client() { simulate "$1" --put 'PUT /KEY/VALUE' --get 'GET /KEY' --client 'sh client.sh PORT'; }
echo 'n1: ./node $PORT' >Procfile
old_key='age() > 8 && !strcmp(key, "k006")'

# A node has 60 s to load a key, unless it says that the key is missing.
plan
for refusal in 'answer(fd, 503, "")' 'answer(fd, 500, "")' ''; do
    node read "if ($old_key && age() < 60) return $refusal;"
    http 0
done
node read "if ($old_key && age() < 60) return answer(fd, 404, \"\");"
http 1
has 'DRD done read_back count=[1-9].* DRD broken durable'
node read "if ($old_key) return answer(fd, 500, \"no such key\");"
http 1
has 'DRD broken durable'

# A key that is never answered fails the run, but is not called lost.
for refusal in 'answer(fd, 307, "")' ''; do
    node read "if ($old_key) return $refusal;"
    http 1
    has 'DRD broken readable node=n1: n1 serves new keys, but never returns the acknowledged key "k006"'
done
expect 1 "$drd" triage --json @
python3 -c 'import json; print(json.load(open("out"))["groups"][0]["fingerprint"])' >unanswered.txt

# A lost key and an unanswered key are two failures, in either order. Each has the fingerprint that it has alone.
for lost in k005 k008; do
    loss="if (age() > 8 && !strcmp(key, \"$lost\")) return answer(fd, 404, \"\");"
    node read "$loss if ($old_key && age() < 40) return;"
    http 1
    expect 1 "$drd" triage --json @
    python3 -c 'import json; [g] = json.load(open("out"))["groups"]; print(g["fingerprint"])' >lost.txt
    node read "$loss if ($old_key) return;"
    http 1
    expect 1 "$drd" triage --known lost.txt @
    expect 1 "$drd" triage --known unanswered.txt @
    cat lost.txt unanswered.txt >both.txt
    expect 0 "$drd" triage --known both.txt @
done
node read "$loss if (age() > 8 && remember(\"left\", \"yes\")) exit(0);"
http 1
expect 1 "$drd" triage --known lost.txt @
has 'n1 crashed (exit 0)'

# A limit on the rate of requests breaks no promise.
node read 'static time_t at; static int reads; reads = at == time(NULL) ? reads + 1 : 0; at = time(NULL);
    if (age() > 8 && reads > 12) return answer(fd, 429, "");'
http 125
lacks 'DRD broken'

# This client gives up after its first error, and opens its input and output by name.
node read ''
cat >client.sh <<'END'
while read -r line; do
    if [ -z "$broken" ] && ./node "$1" "$line"; then continue; fi
    broken=yes
    echo 'error: not connected'
done </dev/stdin >/dev/stdout
END
plan 'at 9 kill n1' 'at 11 restart n1'
client 0
echo 'exec sed s/^/got/' >client.sh
client 125
has 'it must flush each line'

# The reason of a command may stand before or after its stack trace.
frames='for n in 1 2 3 4 5 6 7 8 9; do echo "    in the function of frame $n"; done'
echo "echo 'cannot write'; $frames; seq 100; echo 'the lease is over'; exit 1" >client.sh
simulate 125 --put 'sh client.sh PORT KEY VALUE' --get 'false PORT KEY'
has 'no write succeeded: .*cannot write 1 2 .* 100 the lease is over'

# An IPv4 address on an IPv6 socket is given to the client as IPv4.
node start 'struct sockaddr_in6 a = {AF_INET6, htons(port)}; inet_pton(AF_INET6, "::ffff:127.0.0.1", &a.sin6_addr);
    int s = socket(AF_INET6, SOCK_STREAM, 0); bind(s, (void *)&a, sizeof a); listen(s, 1); pause();'
simulate 125 --put 'echo to HOST PORT KEY VALUE; false' --get 'false PORT KEY'
has "and 'to 127.0.0.1 5000"

# A server that exits at each start of its restart loop is down, and its last line is the reason.
node start 'if (!remember("lock", "yes")) { fputs("the lock is taken\n", stderr); return 1; }'
echo 'n1: while :; do ./node $PORT; sleep 3; done' >Procfile
http 1
expect 1 "$drd" explain
has 'n1 exited [0-9]* times with status 1.*: the lock is taken'
lacks 'restarted with'
leave
