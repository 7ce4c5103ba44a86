#include "record/finish.h"

#include <sqlite3.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <time.h>

#include "record/cut.h"
#include "record/ends.h"
#include "record/identity.h"
#include "store/mask.h"
#include "util/monotonic.h"
#include "util/text.h"
#include "util/units.h"

bool finish_fact_time_at(struct store *s, const char *key, int64_t ms, struct drd_error *e)
{
    char text[64], whole[80];
    const time_t seconds = ms / 1000;
    struct tm parts;
    gmtime_r(&seconds, &parts);
    strftime(text, sizeof text, "%Y-%m-%dT%H:%M:%S", &parts);
    snprintf(whole, sizeof whole, "%s.%03dZ", text, (int)(ms % 1000));
    return store_fact_set(s, key, whole, e);
}

bool finish_fact_time(struct store *s, const char *key, struct drd_error *e)
{
    return finish_fact_time_at(s, key, (int64_t)(clock_ns(CLOCK_REALTIME) / MILLISECOND), e);
}

static void miss(struct lanes *l, uint32_t process, enum spool_reason reason)
{
    const struct spool_process *slot = spool_slot(l->spool, process);
    char program[SPOOL_NAME + 1], node[SPOOL_NAME + 1];
    snprintf(program, sizeof program, "%.*s", SPOOL_NAME, slot->name);
    snprintf(node, sizeof node, "%.*s", SPOOL_NAME, slot->node < SPOOL_NODES ? l->spool->run->node[slot->node] : "");
    missing_add(&l->missing, program, node, reason);
    pid_t pid = identity_find(slot);
    if (pid)
        strangers_watch(&l->strangers, pid);
    l->strangers.has_orphans |= !pid;
}

/* execve(2) has had time to fail. */
#define EXPECTED_TIME 100000000u /* ns */

/* A program that was executed has not reported. If the reason is known it will not; else it may need a while. */
static void look_at_expected(struct lanes *l, uint32_t process)
{
    struct spool_process *slot = spool_slot(l->spool, process);
    struct lane *lane = &l->lane[process];
    uint32_t expected = SPOOL_EXPECTED;
    bool is_over = !identity_find(slot);
    bool is_known = slot->reason && (is_over || monotonic_ns() - slot->reported > EXPECTED_TIME);
    if (!is_over && !is_known)
        return;
    if (!__atomic_compare_exchange_n(&slot->state, &expected, SPOOL_UNRECORDED, false, __ATOMIC_ACQ_REL, __ATOMIC_RELAXED))
        return; /* it reported just now, or execve(2) has failed */
    lane->phase = LANE_SKIPPED;
    lane->is_missed = !slot->reason;
    if (slot->reason)
        miss(l, process, slot->reason);
}

/* How a program that never reported ended, by its parent's wait; -1: nobody has told. The wait may have been read before the program
 * was looked at. */
static int status_of_missed(const struct lanes *l, uint32_t process)
{
    const struct spool_process *slot = spool_slot(l->spool, process);
    int status = l->lane[process].row.status;
    for (size_t i = 0; i < LANE_TELLS && status == -1; i++)
        if (l->told[i].pid && l->told[i].pid == (int)slot->pid && l->told[i].pid_namespace == slot->pid_namespace)
            status = l->told[i].status;
    return status;
}

/* Of those that were over without a word: who was killed at once, or lacked a library, did nothing that is missing (ld.so(8) exits
 * with 127). */
static void judge_missed(struct lanes *l)
{
    for (uint32_t i = 1; i < l->count; i++) {
        struct lane *lane = &l->lane[i];
        int status = status_of_missed(l, i);
        bool never_ran = status != -1 && (WIFSIGNALED(status) || WEXITSTATUS(status) == 127);
        if (lane->phase == LANE_WAITING && spool_state(l->spool, i) == SPOOL_EXPECTED)
            lane->is_missed = true;
        if (lane->is_missed && !never_ran && !(spool_slot(l->spool, i)->killed & SPOOL_KILL_SENT))
            miss(l, i, spool_slot(l->spool, i)->reason ? spool_slot(l->spool, i)->reason : SPOOL_REASON_UNREPORTED);
    }
    uint32_t claimed = l->spool->run->next_process;
    if (claimed > SPOOL_PROCESSES)
        missing_add(&l->missing, "the rest", "", SPOOL_REASON_NUMBERS);
    if (l->spool->run->lacks_slots)
        missing_add(&l->missing, "at least one process", "", l->spool->run->lacks_slots);
}

/* A program of the recorder's may have told of itself as well. */
static bool was_missed(const struct lanes *l, uint32_t process)
{
    const struct spool_process *slot = spool_slot(l->spool, process);
    for (uint32_t i = 1; i < l->count; i++) {
        const struct spool_process *other = spool_slot(l->spool, i);
        if (i != process && l->lane[i].phase == LANE_SKIPPED && spool_state(l->spool, i) == SPOOL_UNRECORDED &&
            other->pid == slot->pid && other->pid_namespace == slot->pid_namespace && !strncmp(other->name, slot->name, SPOOL_NAME))
            return true;
    }
    return false;
}

bool finish_adopt(struct lanes *l, uint32_t process, struct drd_error *e)
{
    struct lane *lane = &l->lane[process];
    switch (spool_state(l->spool, process)) {
    case SPOOL_FREE:
    case SPOOL_STARTING:
        return true;
    case SPOOL_EXPECTED:
        look_at_expected(l, process);
        return true;
    case SPOOL_DISMISSED:
        lane->phase = LANE_SKIPPED;
        return true;
    case SPOOL_UNRECORDED:
        lane->phase = LANE_SKIPPED;
        if (!was_missed(l, process))
            miss(l, process, spool_slot(l->spool, process)->reason);
        return true;
    default:
        return lane_adopt(l, process, e);
    }
}

static void count_process(const struct store_process *p, struct run_summary *out)
{
    out->processes++;
    if (p->number && !p->event_base && p->incarnation == 1) /* the first process of its node */
        ++*(store_process_is_helper(p) ? &out->helpers : &out->nodes);
    out->events += p->events;
    out->bytes += p->bytes;
    if (p->complete || !out->complete)
        return;
    out->complete = false;
    snprintf(out->incomplete, sizeof out->incomplete, "%s@%llu: %s", p->node,
             (unsigned long long)(p->event_base + (p->events ? p->events - 1 : 0)),
             p->incomplete_reason ? p->incomplete_reason : "its recording ends early");
}

static void summarize(const struct lanes *l, struct run_summary *out)
{
    *out = (struct run_summary){.complete = true};
    for (uint32_t i = 0; i < l->count; i++)
        if (l->lane[i].row.node)
            count_process(&l->lane[i].row, out);
}

/* The same as one text, for `drd replay` and for SQL. */
static bool put_missing(struct lanes *l, struct drd_error *e)
{
    char all[1024] = "", text[512];
    for (size_t i = 0; i < l->missing.count; i++) {
        missing_text(&l->missing.item[i], text, sizeof text);
        text_appendf(all, sizeof all, "%s%s", *all ? "\n" : "", text);
    }
    return missing_write(l->store, &l->missing, e) && (!*all || store_fact_set(l->store, "unrecorded", all, e));
}

static bool close_facts(struct lanes *l, struct run_summary *out, struct drd_error *e)
{
    struct store *s = l->store;
    cut_forget(s);
    summarize(l, out);
    judge_missed(l);
    strangers_look(&l->strangers, l->spool, &l->missing, true);
    executed_join(&l->executed, &l->libraries);
    if (!credentials_finish(&l->credentials, e))
        return false;
    if (mask_remember_learned(s) && !executed_withhold(&l->executed, s, e))
        return false;
    if (!put_missing(l, e) || !ends_keep(l, e) || !executed_keep(&l->executed, s, e))
        return false;
    return (out->complete || store_fact_set(s, "incomplete", out->incomplete, e)) && finish_fact_time(s, "ended", e) &&
           store_fact_set(s, "spool", "", e) && store_fact_set(s, "state", out->complete ? "complete" : "incomplete", e);
}

bool finish_run(struct lanes *l, bool (*alive)(const struct lanes *l, uint32_t process), const char *reason,
                struct run_summary *out, struct drd_error *e)
{
    __atomic_store_n(&l->spool->run->stopped, 1, __ATOMIC_RELEASE);
    if (!lanes_extend(l, e))
        return false;
    for (uint32_t i = 0; i < l->count; i++) {
        if (l->lane[i].phase == LANE_WAITING && !finish_adopt(l, i, e))
            return false;
        if (l->lane[i].phase != LANE_ACTIVE)
            continue;
        enum spool_state state = spool_state(l->spool, i);
        /* A process notices a killed recorder by itself, when it needs more room. */
        const bool has_noticed = state == SPOOL_INCOMPLETE && spool_slot(l->spool, i)->reason == SPOOL_REASON_STOPPED;
        bool goes_on = has_noticed || (i && state == SPOOL_RUNNING && alive(l, i));
        if (!lane_finish(l, i, goes_on ? reason : NULL, e))
            return false;
    }
    return lanes_close(l, e) && close_facts(l, out, e);
}

/* Processes that the transaction just lost was to bring: they are in the run, known up to their first event. What it had
 * taken of the disk is free again. */
static void put_unwritten(struct lanes *l)
{
    struct store_process *list = NULL;
    size_t count = 0, known = 0;
    if (!store_processes_load(l->store, &list, &count, NULL))
        return;
    for (uint32_t i = 0; i < l->count; i++) {
        struct store_process row = l->lane[i].row;
        while (known < count && list[known].number < i)
            known++;
        if (!row.node || !row.exe || (known < count && list[known].number == i))
            continue;
        row.events = row.bytes = row.draft = 0;
        row.complete = false;
        store_process_put(l->store, &row, NULL);
    }
    store_processes_free(list, count);
}

/* Without space for a journal: changes in place, to a value that is no longer than the one before. */
void finish_broken(struct lanes *l, const char *why, struct run_summary *out)
{
    struct store *s = l->store;
    sqlite3 *db = store_database(s);
    struct store_process *list = NULL;
    size_t count = 0;
    if (!sqlite3_get_autocommit(db))
        sqlite3_exec(db, "ROLLBACK", NULL, NULL, NULL);
    sqlite3_exec(db, "PRAGMA journal_mode=MEMORY", NULL, NULL, NULL);
    store_fact_set(s, "state", "incomplete", NULL);
    store_fact_set(s, "incomplete", "no space left", NULL);
    store_fact_set(s, "spool", "", NULL);
    put_unwritten(l);
    store_processes_load(s, &list, &count, NULL);
    *out = (struct run_summary){.complete = true};
    for (size_t i = 0; i < count; i++) {
        if (!list[i].complete && !list[i].incomplete_reason && (list[i].incomplete_reason = strdup("no space left")))
            store_process_put(s, &list[i], NULL);
        count_process(&list[i], out);
        store_process_fini(&list[i]);
    }
    free(list);
    out->complete = false;
    snprintf(out->incomplete, sizeof out->incomplete, "%.280s", why);
}
