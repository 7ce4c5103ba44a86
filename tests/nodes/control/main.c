/* control SEED              prints the seed's freedoms, the options for DRD and the lines of the Procfile
 * control SEED NODE READY   runs that node, with its files in the current directory. Its ports are fixed: simulate it.
 * READY is the time of day at which DRD's set-up ends, in milliseconds. With 0, the seed's bug never starts. */
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/random.h>
#include <time.h>

#include "control.h"

enum { LATE_LEAST_MS = 2000, LATE_MOST_MS = 8000 };

void need(bool condition, const char *what)
{
    if (condition)
        return;
    perror(what);
    abort();
}

uint64_t now(void)
{
    struct timespec t;
    clock_gettime(CLOCK_REALTIME, &t);
    return (uint64_t)t.tv_sec * 1000 + (uint64_t)t.tv_nsec / 1000000;
}

uint64_t draw(void)
{
    uint64_t number;
    need(getrandom(&number, sizeof number, 0) == sizeof number, "getrandom");
    return number;
}

static bool wants_clients(uint64_t started)
{
    if (takes(ONE_OPENS_LATE) && self == late_node())
        return now() >= started + LATE_LEAST_MS + seeded(OPENS_WITH_LEADER, LATE_MOST_MS - LATE_LEAST_MS);
    return leader || !takes(OPENS_WITH_LEADER);
}

int main(int argc, char **argv)
{
    if (argc != 2 && argc != 4) {
        fputs("usage: control SEED [NODE READY]\n", stderr);
        return 2;
    }
    freedoms_choose(strtoull(argv[1], NULL, 10));
    if (argc == 2) {
        freedoms_print(argv[0]);
        return 0;
    }

    self = (unsigned)strtoul(argv[2], NULL, 10);
    ready = strtoull(argv[3], NULL, 10);
    signal(SIGPIPE, SIG_IGN);
    const uint64_t started = now();
    fprintf(stderr, "started at %" PRIu64 "\n", started);
    replica_start();
    network_listen(true);
    for (;;) {
        if (store_suffers(ALL_CLOSE_PORT))
            network_stop_clients();
        else if (wants_clients(started))
            network_listen(false);
        clients_expire();
        network_serve(replica_tick());
    }
}
