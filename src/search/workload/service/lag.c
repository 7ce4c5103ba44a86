/* The action `lag`: one member is down while the others get enough writes for a snapshot. */
#include "workload/service/operate.h"

#include <stdlib.h>
#include <sys/param.h>

#include "store/workload_line.h"

#define TIME_MOST (40 * SECOND)
#define WRITE_EVENTS 200         /* The budget for each write, which is about a millisecond of a processor. */
#define BEAT (120 * MILLISECOND) /* A library may look at its threshold only once in a second. */
#define IDLE (30 * MILLISECOND)
#define LAST_LOOK (2 * SECOND)
#define LATE_BATCHES 4 /* for the other members, once one has compacted */

/* A batch is a prime, so that a log with a small threshold has another length at each look. */
static const struct pace {
    size_t batch, writers;
} paces[] = {
    [REQUEST_HTTP] = {61, 16},
    [REQUEST_REDIS] = {61, 16},
    [REQUEST_COMMAND] = {23, 4},
    [REQUEST_LINE] = {23, 1},
};

struct burst {
    struct node *lagging;
    size_t batch;
    size_t writes_left;
    uint64_t deadline, work_most;
    unsigned compacted; /* a bit for each node */
    size_t late_batches;
    bool is_over;

    /* of the current batch */
    size_t unsent, unanswered, acknowledged;
    size_t first, first_before; /* in the service's writes */
    uint64_t began;
};

static uint64_t work_so_far(void)
{
    return strtoull(operator_ask("work") ?: "0", NULL, 10);
}

/* Reading all writes back would cost several times as much as writing them. Those near a snapshot matter most. */
static void recent_writes_check(const struct burst *b)
{
    struct service *s = b->lagging->service;
    for (size_t i = b->first_before; i < s->writes; i++)
        s->write[i]->is_skipped = false;
}

/* `writes` came since the last look; 0: this is the first. Returns how many members have not compacted yet. */
static size_t files_look(struct burst *b, size_t writes)
{
    struct service *s = b->lagging->service;
    size_t waiting = 0;
    for (size_t i = 0; i < s->nodes; i++) {
        const struct node *n = &s->node[i];
        if (!node_is_server(n) || n->is_held || b->compacted & 1U << i)
            continue;
        if (operator_ask("compacted %s %zu", n->line->name, writes)) {
            workload_log("DRD done " WORKLOAD_COMPACTION " node=%s", n->line->name);
            b->compacted |= 1U << i;
            recent_writes_check(b);
        } else {
            waiting += node_is_member(n);
        }
    }
    return waiting;
}

static void batch_begin(struct burst *b)
{
    b->unsent = b->unanswered = MIN(b->batch, b->writes_left);
    b->writes_left -= b->unsent;
    b->acknowledged = 0;
    b->first_before = b->first;
    b->first = b->lagging->service->writes;
    b->began = workload_now();
}

static bool has_budget(const struct burst *b)
{
    return b->writes_left && workload_now() < b->deadline && work_so_far() < b->work_most;
}

static void batch_end(struct burst *b)
{
    const uint64_t took = workload_now() - b->began;
    workload_sleep(took + IDLE < BEAT ? BEAT - took : IDLE);
    const size_t waiting = files_look(b, b->acknowledged ?: b->batch);
    b->late_batches += b->compacted != 0;
    b->is_over = !waiting || b->late_batches > LATE_BATCHES || !has_budget(b);
    if (!b->is_over && !b->acknowledged) /* Another member may lead now. */
        b->is_over = !member_await(b->lagging, NULL);
    if (!b->is_over)
        batch_begin(b);
}

static void writer_run(void *context)
{
    struct burst *b = context;
    while (!b->is_over) {
        if (!b->unsent) {
            workload_sleep(IDLE);
            continue;
        }
        const bool is_last = --b->unsent == 0;
        struct write *w = service_put(b->lagging->service->writer, NULL);
        w->is_filler = true;
        w->is_skipped = !is_last;
        b->acknowledged += write_is_acknowledged(w);
        if (--b->unanswered == 0)
            batch_end(b);
    }
}

static void burst_write(struct node *lagging, size_t writes)
{
    const struct pace *pace = &paces[lagging->service->put_kind];
    struct burst b = {.lagging = lagging,
                      .batch = pace->batch,
                      .writes_left = writes,
                      .deadline = workload_now() + TIME_MOST,
                      .work_most = work_so_far() + writes * WRITE_EVENTS};
    files_look(&b, 0);
    batch_begin(&b);
    workload_parallel(pace->writers, writer_run, &b);
    if (!b.compacted) {
        workload_sleep(LAST_LOOK);
        files_look(&b, b.batch);
    }
    workload_log("The operator sent %zu writes.", writes - b.writes_left);
}

/* Some servers keep compacted entries in memory, and others take a snapshot only when they stop. A restart without a
 * majority may fail for good reasons, so its result does not count. */
static void others_restart(struct node *lagging)
{
    for (struct node *n = node_after(lagging); n != lagging; n = node_after(n)) {
        if (node_is_member(n) && !member_restart(n, NULL))
            return;
    }
}

bool member_lag(struct node *n, size_t writes, struct drd_error *e)
{
    struct service *s = n->service;
    const bool may_stop = members_count(s) >= MEMBERS_TO_SPARE_ONE;
    const bool can_write = (!may_stop || member_stop(n, e)) && member_await(n, e);
    if (can_write) {
        burst_write(n, writes);
        others_restart(n);
    }
    faults_extend(s, s->period);
    if (!n->is_held)
        return can_write && member_restart(n, e);
    member_start(n);
    return can_write && member_await(n, e);
}
