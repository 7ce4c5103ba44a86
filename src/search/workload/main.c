/* drd_workload etcd|nats-server --server PROGRAM [OPTION]... [-- FLAG...]
 * drd_workload service [OPTION]... PROCFILE */
#include "workload/workload.h"

#include <stdio.h>
#include <sys/random.h>

#include "record/inside.h"
#include "util/args.h"
#include "util/text.h"

static const char *server, *profile = "process", *actions;
static int64_t nodes;

static const struct args_option options[] = {
    {ARGS_STRING, 0, "server", "PROGRAM", "start this program as each node", &server},
    {ARGS_INT, 0, "nodes", "N", "start N nodes (default: 1, 3 or 5 at random)", &nodes},
    {ARGS_CHOICE, 0, "profile", "process|power|damage", "check the promises that hold under these faults", &profile},
    {ARGS_STRING, 0, "actions", "NAME,...", "do only these actions (default: a random half)", &actions},
    {ARGS_FLAG, 0, "keepalive", NULL, "let clients notice that a server has lost power", &tcp_keeps_alive},
    {0},
};

static int usage(const char *problem)
{
    fprintf(stderr, "drd_workload: %s\nusage: drd_workload etcd|nats-server [OPTION]... [-- FLAG...]\n", problem);
    args_help(options, stderr);
    return DRD_EXIT_USAGE;
}

static enum workload_profile profile_of(const char *word)
{
    if (text_is(word, "power"))
        return PROFILE_POWER;
    return text_is(word, "damage") ? PROFILE_DAMAGE : PROFILE_PROCESS;
}

/* Five nodes cost twice as much as three. A single node has no second copy of a damaged file. */
static int nodes_draw(struct chance *c, enum workload_profile p)
{
    static const int choice[] = {1, 3, 3, 3, 5};
    const int drawn = choice[chance_below(c, sizeof choice / sizeof *choice)];
    return drawn == 1 && p == PROFILE_DAMAGE ? 3 : drawn;
}

static struct chance chance_of_run(void)
{
    uint64_t seed = 0;
    if (getrandom(&seed, sizeof seed, 0) != sizeof seed)
        workload_unchecked("cannot get random numbers");
    struct chance c;
    chance_init(&c, seed, 0);
    return c;
}

int main(int argc, char **argv)
{
    setvbuf(stdout, NULL, _IOLBF, 0);
    if (argc == 3 && text_is(argv[1], "--node"))
        return cluster_node_main(argv[2]);
    if (argc > 1 && text_is(argv[1], "service")) {
        struct chance c = chance_of_run();
        workload_begin();
        service_workload(argc - 1, argv + 1, &c);
        workload_end(DRD_EXIT_OK);
    }
    if (argc < 2 || !(text_is(argv[1], "etcd") || text_is(argv[1], "nats-server")))
        return usage("expected etcd or nats-server");

    void (*const workload)(const struct workload_options *, struct chance *) =
        text_is(argv[1], "etcd") ? etcd_workload : nats_workload;
    struct drd_error e = {0};
    argc--;
    argv++;
    if (!args_parse((const struct args_option *const[]){options, NULL}, true, &argc, &argv, &e))
        return usage(e.message);
    if (!server)
        return usage("--server is missing");
    if (nodes < 0 || nodes > WORKLOAD_NODES)
        return usage("--nodes expects a number from 1 to 7");
    if (!inside_control((char[PATH_MAX]){0}))
        return usage("this program runs only in the simulator; use drd explore --server");

    struct chance c = chance_of_run();
    struct workload_options o = {.server = server, .profile = profile_of(profile), .flags = argv, .actions = actions};
    o.nodes = nodes_draw(&c, o.profile);
    if (nodes)
        o.nodes = (int)nodes;

    workload_begin();
    workload(&o, &c);
    workload_log("All promises were kept.");
    return DRD_EXIT_OK;
}
