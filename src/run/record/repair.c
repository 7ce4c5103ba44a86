#include "record/repair.h"

#include <errno.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "record/cut.h"
#include "record/identity.h"
#include "store/live.h"

/* One that ended and that nobody waits for, as in a container without an init, has ended: its pidfd says so. */
static bool pid_alive(const struct lanes *l, uint32_t process)
{
    pid_t pid;
    struct pollfd watch = {.fd = identity_open(spool_slot(l->spool, process), &pid), .events = POLLIN};
    if (watch.fd < 0)
        return pid > 0;
    poll(&watch, 1, 0);
    close(watch.fd);
    return !(watch.revents & POLLIN);
}

/* Decoding goes on where the last stored piece ends. */
static bool resume_state(struct lanes *l, struct lane *lane, struct drd_error *e)
{
    struct trace_event event;
    struct stream *st = stream_open(l->store, lane->row.number, e);
    if (!st)
        return false;
    bool ok = stream_seek(st, lane->row.events - 1, e) == 1 && stream_next(st, &event, e) == 1;
    if (ok)
        lane->state = *stream_state(st);
    stream_close(st);
    return ok;
}

/* Where in the stream the first record stands that the run file lacks. The run holds more bytes than the stream where it told
 * records by what differs. */
static uint64_t resume_offset(const struct lanes *l, const struct store_process *row)
{
    const struct spool_process *slot = spool_slot(l->spool, row->number);
    for (int i = 0; i < 2; i++)
        if (row->events && slot->written[i].events == row->events)
            return slot->written[i].offset;
    return row->bytes - row->draft;
}

/* Put a lane where the last commit left it. Its row becomes the lane's. */
static bool resume_lane(struct lanes *l, struct store_process *row, struct drd_error *e)
{
    if (row->number >= l->count)
        return error_set(e, DRD_EXIT_CANNOT, "%s: has more processes than its recording buffer", store_path(l->store));
    struct lane *lane = &l->lane[row->number];
    if (!lane_adopt(l, row->number, e)) /* also counts its name */
        return false;
    store_process_fini(&lane->row);
    lane->row = *row;
    memset(row, 0, sizeof *row);
    lane->offset = resume_offset(l, &lane->row);
    if (lane->row.complete || lane->row.incomplete_reason)
        lane->phase = LANE_DONE;
    return !lane->row.events || resume_state(l, lane, e);
}

static bool resume(struct lanes *l, struct drd_error *e)
{
    struct store_process *list;
    size_t count;
    if (!store_processes_load(l->store, &list, &count, e))
        return false;
    bool ok = true;
    for (size_t i = 0; i < count; i++) {
        ok = ok && resume_lane(l, &list[i], e);
        store_process_fini(&list[i]);
    }
    free(list);
    return ok;
}

static bool repair_from_spool(struct store *s, struct spool *spool, struct repair_report *report, struct drd_error *e)
{
    struct lanes lanes;
    bool ok = lanes_init(&lanes, s, spool, e) && resume(&lanes, e) && store_begin(s, e) &&
              finish_run(&lanes, pid_alive, "it kept running after its recorder was killed", &report->summary, e) &&
              finish_fact_time(s, "repaired", e) && store_commit(s, e);
    report->recovered = lanes.drained;
    lanes_fini(&lanes);
    return ok;
}

bool repair_close(struct store *s, const char *why, struct run_summary *summary, struct drd_error *e)
{
    struct store_process *list;
    size_t count;
    if (!store_processes_load(s, &list, &count, e))
        return false;
    struct store_process **row = calloc(count + 1, sizeof *row);
    bool ok = row || error_set(e, DRD_EXIT_CANNOT, "out of memory");
    for (size_t i = 0; ok && i < count; i++)
        row[i] = &list[i];
    if (ok)
        naming_close(row, count);
    free(row);

    for (size_t i = 0; ok && i < count; i++) {
        if (!list[i].complete && !list[i].incomplete_reason)
            list[i].incomplete_reason = strdup(why);
        ok = store_process_put(s, &list[i], e);
        summary->events += list[i].events;
        summary->processes++;
    }
    store_processes_free(list, count);
    cut_forget(s);
    return ok && store_fact_set(s, "incomplete", why, e) && store_fact_set(s, "state", "incomplete", e) &&
           store_fact_set(s, "spool", "", e);
}

/* The spool is lost (the machine was restarted): what the run file holds is all there is. */
static bool repair_without_spool(struct store *s, struct repair_report *report, struct drd_error *e)
{
    return store_begin(s, e) && repair_close(s, "the recorder was killed and its recording buffer was lost", &report->summary, e) &&
           finish_fact_time(s, "repaired", e) && store_commit(s, e);
}

static bool is_unfinished(struct store *s)
{
    char state[32] = "";
    store_fact(s, "state", state, sizeof state);
    return strcmp(state, "complete") && strcmp(state, "incomplete");
}

static bool repair_open(struct store *s, struct repair_report *report, struct drd_error *e)
{
    struct spool spool;
    struct drd_error why = {0};
    char dir[512] = "";
    store_fact(s, "spool", dir, sizeof dir);
    const bool has_spool = *dir && spool_await(&spool, dir, &why);
    const bool is_lost = !*dir || (!has_spool && errno == ENOENT);

    report->needed = is_unfinished(s); /* Another drd may have finished it meanwhile. */
    if (!report->needed) {
        if (has_spool)
            spool_close(&spool);
        return true;
    }
    if (is_lost)
        return repair_without_spool(s, report, e);
    if (!has_spool) {
        *e = why;
        return error_wrap(e, "%s", store_path(s));
    }

    report->spool_found = true;
    bool ok = repair_from_spool(s, &spool, report, e);
    if (ok)
        spool_remove(&spool);
    else
        spool_close(&spool);
    return ok;
}

bool record_repair(const char *run_path, struct repair_report *report, struct drd_error *e)
{
    memset(report, 0, sizeof *report);
    struct store *s = store_open(run_path, STORE_WRITE, e);
    if (!s)
        return false;
    bool ok = !is_unfinished(s) || repair_open(s, report, e);
    if (ok)
        live_unshare(run_path);
    store_close(s);
    return ok;
}
