/* control SEED              prints the seed's freedoms, the options for DRD and the lines of the Procfile
 * control SEED NODE READY   runs that node, with its files in the current directory. Its ports are fixed: simulate it.
 * control SEED leave|join NAME VIA   changes the members through VIA, which is a port or a name, by the seed
 * READY is the time of day at which DRD's set-up ends, in milliseconds. With 0, the seed's bug never starts. */
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/random.h>
#include <time.h>

#include "control.h"

enum { LATE_LEAST_MS = 2000, LATE_MOST_MS = 8000, STOP_MOST_MS = 8000 };

static volatile sig_atomic_t is_stopping;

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

/* FNV-1a */
uint32_t hash(const void *bytes, size_t size)
{
    uint32_t sum = 0x811c9dc5;
    for (size_t i = 0; i < size; i++)
        sum = (sum ^ ((const uint8_t *)bytes)[i]) * 0x1000193;
    return sum;
}

bool is_upgraded(void)
{
    return getenv("CONTROL_UPGRADED");
}

static void stop_note(int number)
{
    is_stopping = number;
}

/* Returns the exit status. */
static int stop(void)
{
    fputs("error: terminated\n", stderr);
    if (ready && takes(STOP_RUINS_FILES)) {
        saved.is_ruined = true;
        disk_save_state();
    }
    if (!takes(STOPS_SLOWLY))
        return takes(STOPS_WITH_1);
    network_stop_clients();
    for (const uint64_t end = now() + seeded(STOPS_SLOWLY, STOP_MOST_MS); now() < end;)
        network_serve(replica_tick());
    return 128 + SIGTERM;
}

static bool wants_clients(uint64_t started)
{
    if (takes(ONE_OPENS_LATE) && self == late_node())
        return now() >= started + LATE_LEAST_MS + seeded(OPENS_WITH_LEADER, LATE_MOST_MS - LATE_LEAST_MS);
    return leader || !takes(OPENS_WITH_LEADER);
}

int main(int argc, char **argv)
{
    if (argc != 2 && argc != 4 && argc != 5) {
        fputs("usage: control SEED [NODE READY | leave|join NAME VIA]\n", stderr);
        return 2;
    }
    freedoms_choose(strtoull(argv[1], NULL, 10));
    if (argc == 2) {
        freedoms_print(argv[0]);
        return 0;
    }
    signal(SIGPIPE, SIG_IGN);
    if (argc == 5)
        return command_run(argv[2], argv[3], argv[4]);

    self = (unsigned)strtoul(argv[2], NULL, 10);
    ready = strtoull(argv[3], NULL, 10);
    if (!takes(SIGTERM_KILLS))
        signal(SIGTERM, takes(SIGTERM_IGNORED) ? SIG_IGN : stop_note);
    const uint64_t started = now();
    fprintf(stderr, "started at %" PRIu64 "\n", started);
    replica_start();
    need(!saved.is_ruined, "injected by the last stop");
    network_listen(true);
    while (!is_stopping) {
        if (store_suffers(ALL_CLOSE_PORT))
            network_stop_clients();
        else if (wants_clients(started))
            network_listen(false);
        clients_expire();
        network_serve(replica_tick());
    }
    return stop();
}
