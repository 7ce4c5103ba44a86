#!/bin/sh
# Names do not make a program a Raft, and running side by side does not make nodes one cluster.
# long: it makes a run, and mostly a guess, for each of many cases
source=$(cd "$(dirname "$0")" && pwd)/lookalikes/cluster.c
[ "$(uname -m)" = x86_64 ] || exit 77
. "$(dirname "$0")/../lib.sh"
cc -g -o cluster "$source"

# answers SCENE CONDITION: explains a run of the shell command SCENE.
answers() {
    rm -f run.drd
    "$drd" simulate --seed 1 -o run.drd -- sh -c "$1; wait" >out 2>err || true
    "$drd" explain --no-source --json run.drd >out 2>err || true
    jq -e "$2" out >/dev/null || wrong "$1: not $2: $(jq -c .verdict out)"
}

violated='.verdict.status == "violated" and .verdict.index == 3 and .cause.class == "T04"'
two='(.clusters | length) == 2'

answers './cluster raft' '.verdict.status == "none"'
answers './cluster careless' "$violated"

# Each of these breaks a rule of Raft, and is correct.
for protocol in paxos views zab chain backup bully; do
    answers "./cluster $protocol" '.verdict.status != "violated" and (.clusters | length) == 1'
    expect 0 "$drd" triage run.drd
done

answers './cluster raft 1 10 & ./cluster raft 4 20' ".verdict.status == \"none\" and $two"
answers './cluster raft 1 10 & ./cluster careless 4 10' "$violated and $two"

# With equal ids and equal commands, only the traffic tells the clusters apart.
for setting in GUESSED=1 PRINTS=1; do
    answers "export $setting; ./cluster raft & ./cluster raft" ".verdict.status == \"none\" and $two"
    answers "export $setting; ./cluster raft & ./cluster careless" "$violated and $two"
done

# cluster.sh COMMAND...: each command is a test with the ids 1 to 3. The third node stores `wrong` as `other`.
cat >cluster.sh <<'END'
say() { echo "DRD state id=$*"; sleep 0.01; }
for command; do
    for id in 1 2 3; do say $id term=0 role=F commit=0 log=; done
    say 1 term=1 role=C vote=1
    for id in 2 3; do say $id term=1 role=F vote=1; done
    say 1 term=1 role=L log=1:$command
    say 2 term=1 log=1:$command
    [ $command = wrong ] && say 3 term=1 log=1:other || say 3 term=1 log=1:$command
    for id in 1 2 3; do say $id term=1 commit=1; done
done
END
answers 'sh cluster.sh a b' ".verdict.status == \"none\" and $two"
answers 'sh cluster.sh wrong b' ".verdict.status == \"violated\" and $two"
answers 'sh cluster.sh a wrong' ".verdict.status == \"violated\" and $two"

# close WAY PAUSE: node 1 leads, and node 2 votes PAUSE microseconds later. Only a pipe or a long pause shows that order.
cat >close.c <<'END'
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>
#define SAY(id, state) dprintf(1, "DRD state id=%d members=1,2 " state "\n", id)
int main(int argc, char **argv)
{
    int way[2];
    char byte;
    if (argc < 3 || pipe(way))
        return 1;
    const int id = fork() ? 1 : 2;
    SAY(id, "term=1 role=follower");
    usleep(100000);
    if (id == 1) {
        SAY(id, "term=2 role=candidate vote=1");
        SAY(id, "term=2 role=leader vote=1");
        return write(way[1], "x", 1) != 1 || sleep(1);
    }
    if (*argv[1] == 'p' && read(way[0], &byte, 1) != 1)
        return 1;
    usleep(atoi(argv[2]));
    SAY(id, "term=1 role=follower");
    SAY(id, "term=2 role=follower vote=1");
}
END
cc -o close close.c
rules='[.cause.class // empty, .rule_breaks[].class]'
answers './close pipe 10' "$rules == [\"T02\"]"
answers './close file 5000' "$rules == [\"T02\"]"
answers './close file 10' "$rules == [] and any(.not_seen[]; contains(\"left out 1 step\"))"
leave
