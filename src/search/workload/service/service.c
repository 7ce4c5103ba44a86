/* drd_workload service [OPTION]... PROCFILE: the phases of a run, and its clients. */
#include "workload/service/service.h"

#include <signal.h>
#include <stdlib.h>
#include <unistd.h>

#include "trace/spool.h"
#include "util/args.h"
#include "util/text.h"
#include "workload/service/operate.h"

#define PAUSE (350 * MILLISECOND) /* A leader that is cut off may step down within half a second. */
#define COMMAND_PAUSES 2          /* A process costs as much as dozens of requests. */
#define REPLACES_EVERY 4
#define ELECTION (4 * SECOND)
#define PARALLEL_EVERY 8 /* runs */

static struct service service;
static int64_t seconds, ignored;
static struct args_list addresses;

static const struct args_option options[] = {
    {ARGS_STRING, 0, "put", "REQUEST", "write with this request", &service.put},
    {ARGS_STRING, 0, "get", "REQUEST", "read with this request", &service.get},
    {ARGS_STRING, 0, "client", "COMMAND", "give the requests to this program, one per line", &service.client},
    {ARGS_LIST, 0, "address", "NODE=PORT", "send this node's requests there", &addresses},
    {ARGS_FLAG, 0, "linearizable", NULL, "check reads during the faults too", &service.is_linearizable},
    {ARGS_FLAG, 0, "script", NULL, "take the last word as the command of a start script", &service.has_script},
    {ARGS_SECONDS, 0, "for", "SECONDS", "expect faults for this time", &seconds},
    {ARGS_INT, 0, "version", "N", "ignored; the stored commands of earlier releases have it", &ignored},
    {0},
};

/* The latest write that is known to have taken effect, and that `replaces` another or can be replaced. */
static struct write *known_find(const struct service *s, bool replaces)
{
    for (size_t i = s->writes; i-- > s->first_checked;) {
        struct write *w = s->write[i];
        if (w->is_filler)
            continue;
        if (replaces ? w->known && w->replaces : !w->replaced_by && write_is_acknowledged(w))
            return w;
    }
    return NULL;
}

/* Each node has its own writer, so none needs to find the leader. Faults aim at the writes that may succeed. */
static void writer_step(void *context, struct chance *c)
{
    struct node *n = context;
    const struct service *s = n->service;
    if (n->is_held)
        return;
    target_renew(n);
    if (!n->target.number && !n->last)
        return;
    const bool replaces = s->can_replace && !chance_below(c, s->is_linearizable ? 2 : REPLACES_EVERY);
    const bool is_action = s->is_simulated && (!n->last || n->last->known);
    if (is_action)
        workload_log("DRD action write node=%s", n->line->name);
    n->last = service_put(n, replaces ? known_find(s, false) : NULL);
    if (is_action && n->last->known)
        workload_log("DRD done write");
    else if (is_action)
        workload_log("DRD failed write: %s", exchange_words(n->last->put, (char[WORDS_SIZE]){0}));
}

static void reader_step(void *context, struct chance *c)
{
    (void)c;
    struct node *n = context;
    struct write *known = known_find(n->service, true);
    if (!known || !n->target.number)
        return;
    struct write *shown = service_get(n, known)->shown;
    if (shown && !shown->known)
        shown->known = workload_now();
    if (shown)
        stale_reads_check(n->service, known);
}

static void clients_run(struct service *s, struct chance *c)
{
    for (size_t i = 0; i + 1 < sizeof s->tag; i++)
        s->tag[i] = (char)('g' + chance_below(c, 'z' - 'g' + 1)); /* no hexadecimal digit: see copies/similar.h */
    s->put_kind = s->client ? REQUEST_LINE : request_kind_of(s->put);
    s->get_kind = s->client ? REQUEST_LINE : request_kind_of(s->get);
    targets_name(s, &addresses);
    service_learn(s);

    workload_ready();
    s->faults_began = s->moment;
    const uint64_t end = s->is_simulated ? UINT64_MAX : workload_now() + (uint64_t)seconds * SECOND + AFTER_FAULTS;
    const uint64_t pause = s->put_kind == REQUEST_COMMAND ? COMMAND_PAUSES * PAUSE : PAUSE;
    for (struct node *n = s->node; n < s->node + s->nodes; n++) {
        const bool may_listen = n->target.number || !n->is_named;
        if (may_listen)
            workload_loop(c, end, pause, writer_step, n);
        if (may_listen && s->is_linearizable)
            workload_loop(c, end, pause / 2, reader_step, n);
    }
    if (s->is_simulated) {
        service_operate(s, (uint64_t)seconds * SECOND);
        workload_loops_end();
    }
    workload_join();
    s->faults_ended = s->moment;
    service_check(s);
    workload_log("All promises were kept.");
}

/* A real run lasts until it is stopped, as under foreman. */
static void idle(struct service *s)
{
    while (!s->is_simulated && nodes_tend(s))
        workload_sleep(SECOND);
    if (!s->is_simulated)
        return;

    workload_sleep(ELECTION / 2);
    if (!nodes_tend(s))
        workload_unchecked("all lines have ended; each must keep its server in the foreground");
    workload_ready();
    service_operate(s, (uint64_t)seconds * SECOND);
    workload_sleep(ELECTION);
    membership_check(s);
}

/* Each goroutine that wakes another wakes a thread too, unless Go has only one processor. But a goroutine that polls
 * would hold that processor, and some failures need a second. */
static void processors_choose(struct chance *c)
{
    const bool is_drawn = !chance_below(c, PARALLEL_EVERY);
    const bool polls = cluster_ask("polls", (char[CONTROL_LINE]){0}, CONTROL_LINE, NULL);
    setenv("GOMAXPROCS", is_drawn || polls ? "4" : "1", 0);
}

static void service_stop(void)
{
    nodes_stop(&service);
}

static void signal_end(int number)
{
    service_stop();
    signal(number, SIG_DFL);
    raise(number);
}

void service_workload(int argc, char **argv, struct chance *c)
{
    struct service *s = &service;
    struct drd_error e = {.message = "expected a Procfile, and both requests or none"};
    const bool is_parsed = args_parse((const struct args_option *const[]){options, NULL}, true, &argc, &argv, &e);
    if (!is_parsed || argc != 1 || !s->put != !s->get)
        workload_unchecked("%s", e.message);
    if (!s->has_script && !procfile_open(&s->procfile, *argv, NULL, &e))
        workload_unchecked("%s", e.message);

    s->is_simulated = !access(SPOOL_WORLD SPOOL_CONTROL, F_OK);
    if (!s->is_simulated) { /* The simulator ends all processes itself. */
        workload_at_end = service_stop;
        for (const int *number = (const int[]){SIGINT, SIGTERM, SIGHUP, SIGPIPE, 0}; *number; number++)
            signal(*number, signal_end);
    }
    s->operations = procfile_operations_take(&s->procfile.lines);
    if (s->is_simulated)
        processors_choose(c);
    if (s->has_script)
        script_run(s, *argv);
    nodes_start(s);
    if (s->put)
        clients_run(s, c);
    else
        idle(s);
}
