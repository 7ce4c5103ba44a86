#!/bin/sh
# Three raftkv servers without a bug, whose election timers never expire. STALL says what happens; the status is STATUS (0).
#   leaderless  the leader is restarted, and nobody stands for 12 s
#   recovers    the same, but n2 is elected after 7 s
#   isolated    all nodes stay partitioned, with an entry that waits
#   idle        a follower is partitioned and healed; then nobody asks anything for 12 s
#   slow        each sync takes 2 s, and the last command is still waiting at the end
#   replaced    the leader is partitioned, n2 is elected, and the partition heals
#   frozen      the same, but a frozen disk silences the leader for 3 s; the test goes on for 8 s
#   shrunk      n3 is removed and killed, n2 is killed, and the test ends before that shows as a stall
# With MESSAGE the test prints that as its failure.
BUG=none
HEARTBEAT=200
. "$(dirname "$0")/../raftkv/moves.sh"

team 1
put 1 x A
case $STALL in
leaderless | recovers)
    crash 1
    restart 1
    sleep 7
    [ "$STALL" = leaderless ] || lead 2
    sleep 5
    ;;
isolated)
    part
    put_late 1 y B
    sleep 12
    ;;
replaced)
    part 1 2
    part 1 3
    sleep 1
    lead 2
    join 1 2 3
    put 2 y B
    sleep 1
    ;;
frozen)
    "$drd" fault disk n1 stall
    put_late 1 y B
    sleep 3
    lead 2
    "$drd" fault disk n1 well
    sleep 8
    ;;
shrunk)
    ask 1 REMOVE 3 || cannot "n3 is not removed: $answer"
    crash 3
    sleep 3
    crash 2
    sleep 0.3
    ;;
idle)
    part 1 2
    sleep 1
    join 1 2
    sleep 12
    ;;
slow)
    for i in $numbers; do "$drd" fault disk "n$i" slow 2000; done
    within=20000
    for value in B C D; do put 1 x $value; done
    put_late 1 y E
    sleep 1.5
    ;;
esac
[ -z "${MESSAGE:-}" ] || echo "FAIL: $MESSAGE"
exit "${STATUS:-0}"
