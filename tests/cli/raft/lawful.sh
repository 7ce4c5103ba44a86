#!/bin/sh
# A correct Raft gets no warning, whatever freedoms it takes. tests/bench/lawful.sh tries more seeds.
# long: it simulates 60 clusters under faults
# needs: lawful
sources=$(cd "$(dirname "$0")/../../nodes/lawful" && pwd)
. "$(dirname "$0")/../lib.sh"
# These seeds had false alarms:
#   891320           a node gets an older snapshot than its own, and keeps its log
#   893051           a restarted leader shows an old configuration, and not its latest one
#   534639, 534951, 535598   from the first thousand runs with moved and emptied members
#   535500           a node is removed before it has shown its id
#   606712           a former leader copies two equal entries to a new file
#   607199           an emptied member votes again in a term
#   1257832          a node takes a snapshot at the index of one that it was sent
python3 "$sources/check.py" "$1" 0 50 891320:1 893051:1 534639:2 534951:2 535598:2 535500:2 606712:2 607199:2 1257832:2
leave
