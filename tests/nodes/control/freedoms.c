/* What a seed chooses. All nodes make the same choices. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "control.h"

enum { PROCFILE_PORT = 5000, OTHER_PORT = 7040, PORT_STEP = 100 };

static const struct {
    const char *group, *name;
    unsigned weight;
} freedom[] = {
#define FREEDOM(group, name, weight) {#group, #name, weight},
#include "freedoms.def"
};

unsigned self, nodes;
static uint64_t seed;
static bool is_taken[FREEDOMS];

bool takes(enum freedom f)
{
    return is_taken[f];
}

/* The finalizer of splitmix64. A question is the number of a freedom. */
unsigned seeded(unsigned question, unsigned below)
{
    uint64_t x = (seed * FREEDOMS + question + 1) * 0x9e3779b97f4a7c15;
    x = (x ^ x >> 30) * 0xbf58476d1ce4e5b9;
    x = (x ^ x >> 27) * 0x94d049bb133111eb;
    return (unsigned)((x ^ x >> 31) % below);
}

bool some_nodes_forget(void)
{
    return takes(ONE_FORGETS_KEY) || takes(JOINER_FORGETS_KEY) || takes(SNAPSHOT_OMITS_KEY) ||
           takes(UPGRADE_FORGETS_KEY);
}

/* A freedom may depend only on those of earlier groups. */
static unsigned weight_of(enum freedom f)
{
    const bool needs_local_reads = some_nodes_forget() || takes(ONE_STAYS_BEHIND);
    bool is_possible = true;
    switch (f) {
    case READS_AT_LEADER: is_possible = !needs_local_reads && !takes(ONE_HANGS); break;
    case READS_FORWARDED: is_possible = !needs_local_reads; break;
    case CLAIMS_LINEARIZABLE: is_possible = !takes(READS_LOCAL); break;
    case STATUS_204: is_possible = takes(EMPTY_ACKNOWLEDGEMENT); break;
    case NAMES_POSITION:
    case ECHOES_WRITE: is_possible = !takes(EMPTY_ACKNOWLEDGEMENT); break;
    case JSON_WITH_FLAG:
    case JSON_WITH_CODE:
    case EMPTY_ACKNOWLEDGEMENT:
    case STATUS_201:
    case MISSING_IS_404:
    case CHUNKED:
    case ENDS_BY_CLOSING:
    case INTERIM_100:
    case INTERIM_102:
    case INTERIM_103: is_possible = !takes(REDIS); break;
    case FIXED_MEMBERS: is_possible = !takes(JOINER_FORGETS_KEY) && !takes(REMOVAL_CRASHES); break;
    case NO_UPGRADE: is_possible = !takes(UPGRADE_FORGETS_KEY); break;
    case SIGTERM_KILLS:
    case SIGTERM_IGNORED: is_possible = !takes(STOP_RUINS_FILES); break;
    case ONE_LOG:
    case SEGMENTS_ROTATE: is_possible = !takes(SNAPSHOT_OMITS_KEY); break;
    default: break;
    }
    return is_possible ? freedom[f].weight : 0;
}

void freedoms_choose(uint64_t given)
{
    seed = given;
    for (unsigned first = 0, end = 0; first < FREEDOMS; first = end) {
        unsigned sum = 0;
        for (; end < FREEDOMS && !strcmp(freedom[end].group, freedom[first].group); end++)
            sum += weight_of(end);
        unsigned f = first;
        for (unsigned rest = seeded(first, sum); rest >= weight_of(f); f++)
            rest -= weight_of(f);
        is_taken[f] = true;
    }
    nodes = takes(FIVE_NODES) ? 5 : 3;
}

unsigned client_port(unsigned node)
{
    return (takes(OWN_PORT) ? OTHER_PORT : PROCFILE_PORT) + PORT_STEP * (node - 1 + takes(WORKER_FIRST));
}

unsigned peer_port(unsigned node)
{
    return takes(PEER_PORT_BELOW) ? client_port(node) - 1 : client_port(node) + 1;
}

unsigned late_node(void)
{
    return 1 + seeded(ONE_OPENS_LATE, nodes);
}

/* A node that hangs before it has ever answered would look like one that serves no clients. */
unsigned faulty_node(void)
{
    return takes(ONE_HANGS) ? 1 + late_node() % nodes : 1 + seeded(ONE_FORGETS_KEY, nodes);
}

void freedoms_print(const char *program)
{
    static const char worker[] = "line worker: sleep 100000";
    for (unsigned f = 0; f < FREEDOMS; f++) {
        if (takes(f))
            printf("freedom %s\n", freedom[f].name);
    }
    printf("option --put=%s\noption --get=%s\n", requests_chosen()->put, requests_chosen()->get);
    if (takes(CLAIMS_LINEARIZABLE))
        puts("option --linearizable");

    if (takes(WORKER_FIRST))
        puts(worker);
    for (unsigned node = 1; node <= nodes; node++)
        printf("line n%u: %s %" PRIu64 " %u READY\n", node, program, seed, node);
    if (takes(WORKER_LAST))
        puts(worker);

    const char *via = takes(OWN_PORT) ? "$VIA" : "$VIA_PORT";
    if (!takes(FIXED_MEMBERS)) {
        printf("line leave: %s %" PRIu64 " leave $NODE %s\n", program, seed, via);
        printf("line join: %s %" PRIu64 " join $NODE %s\n", program, seed, via);
    }
    if (!takes(NO_UPGRADE))
        puts("line upgrade: CONTROL_UPGRADED=1");
}
