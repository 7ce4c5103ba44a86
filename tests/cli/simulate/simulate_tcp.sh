#!/bin/sh
# Power failures, kills and cuts end TCP connections when and how tcp(7) says.
# needs: silent_peer
. "$(dirname "$0")/../lib.sh"
peer=$1/tests/nodes/silent_peer
timeout='Connection timed out' reset='Connection reset by peer' refused='Connection refused'

# The clients connect at about 1 s, and print the seconds since then.
scene() {
    printf '%s\n' "$@" >plan
    expect 0 "$drd" simulate --plan plan -o run.drd -- sh -c "DRD_NODE=a '$peer' serve & sleep 1; DRD_NODE=b '$peer' watch"
}

prints() {
    printf '%s\n' "$@" | sort >wanted
    sort out | diff wanted - || wrong "with the plan: $(cat plan)"
}

# An idle connection never notices. Keepalive ends after 10 + 9 * 3 s, a connect after 127 s, and a send after 924.6 s.
scene 'at 2 crash a'
prints "keepalive 37 $timeout" "keepalive-limit 16 $timeout" "send 926 $timeout" "send-limit 7 $timeout" \
    "blocked 925 $timeout" "connect 129 $timeout" "connect-limit 7 $timeout"
expect 0 "$drd" replay run.drd

# The next probe or retransmission finds the machine again. A send is repeated after 0.2, 0.6, 1.4, 3, 6.2 and 12.6 s.
scene 'at 2 crash a' 'at 12 restart a'
prints "keepalive 13 $reset" "keepalive-limit 13 $reset" "send 14 $reset" "send-limit 7 $timeout" \
    "blocked 13 $reset" "connect 17 returns 0" "connect-limit 7 $timeout"

# The kernel closes the sockets of a killed process, and resets those with unread data.
scene 'at 2 kill a'
prints "idle 1 returns 0" "keepalive 1 returns 0" "keepalive-limit 1 returns 0" "send 2 returns 0" \
    "send-limit 2 returns 0" "blocked 1 $reset" "connect 2 $refused" "connect-limit 2 $refused"

# The kernel of a paused process still answers.
scene 'at 2 pause a'
prints "connect 2 returns 0" "connect-limit 2 returns 0"

# A cut in either direction stops the acknowledgements. Connections that outlast it go on.
for way in 'a b' 'b a'; do
    scene "at 2 cut-one-way $way" 'at 21 heal'
    prints "keepalive-limit 16 $timeout" "send-limit 7 $timeout" "connect 33 returns 0" "connect-limit 7 $timeout"
done

# Neither a close nor a reset passes a cut.
scene 'at 2 cut-one-way a b' 'at 2.5 kill a' 'at 5 heal'
grep -q "^idle 4 returns 0" out || wrong "the close did not wait for the repair"
grep -q "^blocked 4 $reset" out || wrong "the reset did not wait for the repair"

# The power fails while the first packet of a connect is on its way.
scene 'at 0 delay 400ms 401ms' 'at 1.2 crash a'
grep -q "^idle 127 $timeout" out || wrong "a dead machine accepted a connection"

expect 0 "$drd" simulate -o run.drd -- "$peer" limits
prints "overflow 2 $timeout" "backlog 2 returns 201" "read 5 Resource temporarily unavailable" \
    "unread 5 returns 2097152" "whole 5 returns 8388608"
leave
