#!/bin/sh
# A run beside a changed copy of it: which message drd whatif has dropped, their shared beginning, and long commands.
#   diff_changed_run.sh BUILD SCRATCH
. "$(dirname "$0")/../lib.sh"
[ "$(uname -m)" = x86_64 ] || exit 77
export DRD_STORE="$scratch/store" DEBUGINFOD_URLS=''

# The three messages are equal, so only the plan tells which one was lost.
cat >talk.c <<'END'
#include <arpa/inet.h>
#include <unistd.h>
int main(void)
{
    char text[16];
    struct sockaddr_in at = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    const int server = socket(AF_INET, SOCK_STREAM, 0);
    if (bind(server, (void *)&at, sizeof at) || listen(server, 1) || getsockname(server, (void *)&at, &(socklen_t){sizeof at}))
        return 1;
    if (fork()) {
        for (const int peer = accept(server, NULL, NULL); read(peer, text, sizeof text) > 0;)
            continue;
        return 0;
    }
    const int client = socket(AF_INET, SOCK_STREAM, 0);
    connect(client, (void *)&at, sizeof at);
    for (int i = 0; i < 3; i++)
        usleep(write(client, "ping\n", 5) * 10000);
}
END
cc -o talk talk.c
events() { "$drd" sql --json "$1" "SELECT event FROM message $2" | jq -r '.rows[].event'; }

for how in simulate record; do
    expect 0 "$drd" $how -o $how.drd -- ./talk
    first=$(events $how.drd 'ORDER BY time LIMIT 1')
    expect 0 "$drd" whatif $how.drd --drop "$first" -o $how
    [ "$(events $how/changed-0.drd 'WHERE received_event IS NULL')" = "$first" ] || wrong "$how: another message is lost"
    "$drd" diff $how.drd $how/changed-0.drd >out 2>err || true
    lacks 'by chance'
done
says 'same beginning'
expect 0 "$drd" record -o other.drd -- ./talk
"$drd" diff other.drd record/changed-0.drd >out 2>err || true
says 'differs by chance'
expect 0 "$drd" whatif simulate.drd --drop "$(events simulate.drd 'LIMIT 1')" --seeds 1 -o seeds
"$drd" diff simulate.drd seeds/changed-1.drd >out 2>err || true
says 'The seed is the same'

cat >nodes.sh <<'END'
say() { echo "DRD state id=$1 members=1,2,3 $2"; sleep 0.01; }
for i in 1 2 3; do say $i 'term=0 role=follower commit=0 log='; done
say 1 'term=1 vote=1 role=candidate'
for i in 2 3; do say $i 'term=1 vote=1'; done
say 1 role=leader
for i in 1 2 3; do say $i "log=1:$(printf put_%0200d 0)$END"; done
END
for end in A B; do END=$end "$drd" simulate --seed 1 -o $end.drd -- sh nodes.sh >out 2>err; done
expect 1 "$drd" diff A.drd B.drd
says "logs part at index 1: .* ends differently"
expect 0 "$drd" diff A.drd A.drd
leave
