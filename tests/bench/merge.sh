#!/bin/sh
# Time and memory of drd merge. Each of 5 and of 50 programs has its own recorder and a connection to each other program.
# Each sends and receives about MESSAGES messages of 128 bytes (default: 10,000).
#   merge.sh BUILD
. "$(dirname "$0")/lib.sh"
set -eu
cd "$scratch"
cat >mesh.c <<'END'
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>
#include <unistd.h>

int main(int argc, char **argv)
{
    int self = atoi(argv[1]), hosts = atoi(argv[2]), rounds = atoi(argv[3]) / (hosts - 1), peer[64], peers = 0, on = 1;
    struct sockaddr_in address = {AF_INET, htons(9000 + self), {htonl(INADDR_LOOPBACK)}};
    int listener = socket(AF_INET, SOCK_STREAM, 0);
    setsockopt(listener, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
    if (bind(listener, (void *)&address, sizeof address) || listen(listener, 64))
        return 1;
    while (peers < self) {
        address.sin_port = htons(9000 + peers);
        peer[peers] = socket(AF_INET, SOCK_STREAM, 0);
        if (connect(peer[peers], (void *)&address, sizeof address))
            close(peer[peers]), usleep(100000);
        else
            peers++;
    }
    while (peers < hosts - 1)
        peer[peers++] = accept(listener, NULL, NULL);

    for (int round = 0; round < rounds; round++) {
        char message[128] = "";
        struct timespec now;
        for (int i = 0; i < peers; i++) {
            clock_gettime(CLOCK_MONOTONIC, &now);
            snprintf(message, sizeof message, "host %d, round %d, at %ld", self, round, now.tv_nsec);
            send(peer[i], message, sizeof message, 0);
        }
        for (int i = 0; i < peers; i++)
            recv(peer[i], message, sizeof message, MSG_WAITALL);
    }
    return 0;
}
END
cc -O2 -o mesh mesh.c

machine
for hosts in 5 50; do
    mkdir $hosts
    unshare --map-root-user --net sh -c 'ip link set lo up
        for i in $(seq 0 $(($1 - 1))); do DRD_NODE=n$i "$0" record -o $1/n$i.drd -- ./mesh $i $1 $2 2>/dev/null & done
        wait' "$drd" $hosts "${MESSAGES:-10000}"
    python3 - "$drd" merge --json -o $hosts.drd $hosts/*.drd <<'END'
import json, os, subprocess, sys
merge = subprocess.Popen(sys.argv[1:], stdout=subprocess.PIPE)
result = json.load(merge.stdout)
usage = os.wait4(merge.pid, 0)[2]
run = json.loads(subprocess.check_output([sys.argv[1], "show", "--json", result["file"]]))
print(f"{len(result['hosts'])} hosts, {result['matched']} connections, {run['events']} events:",
      f"{usage.ru_utime + usage.ru_stime:.2f} s of processor time, at most {usage.ru_maxrss / 1024:.0f} MiB")
END
done
