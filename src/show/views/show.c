#include "views/show.h"

#include <sqlite3.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>

#include "steps/step_words.h"
#include "trace/preemption.h"
#include "util/alloc.h"
#include "util/term.h"
#include "util/text.h"
#include "views/sql_steps.h"

static void count_interruption(const struct trace_event *e, struct census *out)
{
    if (e->fields >= INTERRUPTED_FIELDS)
        out->unverified += (e->field[INTERRUPTED_FLAGS] & PREEMPTION_UNVERIFIED) != 0;
    else if (e->fields <= INTERRUPTED_ARRIVALS)
        out->timed += !e->field[INTERRUPTED_STEPS];
    else
        out->polling += e->field[INTERRUPTED_WAITS] != 0;
}

static bool count_events(struct run_view *v, struct census *out, struct drd_error *e)
{
    struct progress progress = { .what = "reading" };
    uint64_t total = 0;
    int more = 0;
    for (size_t i = 0; i < v->count; i++)
        total += v->process[i].events;
    for (size_t i = 0; i < v->count && more >= 0; i++) {
        struct trace_event event;
        struct stream *st = stream_open(v->store, v->process[i].number, e);
        more = -1;
        while (st && (more = stream_next(st, &event, e)) > 0) {
            if (event.code >= TRACE_CODE_MIN && event.code < CALL_MAX)
                out->code[event.code - TRACE_CODE_MIN]++;
            if (trace_unhandled(&event) && event.call >= 0 && event.call < CALL_MAX)
                out->call[event.call]++;
            if (event.code == TRACE_INTERRUPTED)
                count_interruption(&event, out);
            if (++out->events % 65536 == 0)
                progress_step(&progress, out->events, total);
        }
        stream_close(st);
    }
    progress_finish(&progress);
    return more >= 0;
}

static int larger_first(const void *a, const void *b)
{
    const struct tally *x = a, *y = b;
    return x->count != y->count ? (x->count < y->count ? 1 : -1) : strcmp(x->name, y->name);
}

static void sort_kinds(struct census *c)
{
    for (int i = 0; i < SHOW_KINDS; i++)
        if (c->code[i])
            c->kind[c->kinds++] = (struct tally){ trace_code_name(i + TRACE_CODE_MIN), c->code[i] };
    qsort(c->kind, c->kinds, sizeof *c->kind, larger_first);
}

static void sort_unhandled(struct census *c)
{
    for (int i = 0; i < CALL_MAX && c->unhandleds < SHOW_UNHANDLED; i++) {
        char *name = c->name[c->unhandleds];
        if (!c->call[i])
            continue;
        snprintf(name, sizeof c->name[0], "system call %d", i);
        c->unhandled[c->unhandleds++] = (struct tally){ name, c->call[i] };
    }
    qsort(c->unhandled, c->unhandleds, sizeof *c->unhandled, larger_first);
}

bool census_take(struct run_view *v, struct census *out, struct drd_error *e)
{
    memset(out, 0, sizeof *out);
    if (!count_events(v, out, e))
        return false;
    sort_kinds(out);
    sort_unhandled(out);
    return true;
}

#define TYPES_MAX 4096 /* words in a run: a few dozen */

/* Counted here: GROUP BY over a view would sort all messages, in memory. False: an error of SQLite. */
static bool count_types(sqlite3 *db, uint64_t count[TYPES_MAX])
{
    sqlite3_stmt *statement;
    if (sqlite3_prepare_v2(db, "SELECT name FROM message_row", -1, &statement, NULL))
        return true; /* not indexed: no message is known */
    int step;
    while ((step = sqlite3_step(statement)) == SQLITE_ROW) {
        sqlite3_int64 name = sqlite3_column_int64(statement, 0);
        if (name >= 0 && name < TYPES_MAX)
            count[name]++;
    }
    sqlite3_finalize(statement);
    return step == SQLITE_DONE;
}

/* One word may have several numbers: of a request, of its answer, and of what goes before them on the wire. */
static void type_add(struct tally *type, size_t *types, const char *name, uint64_t count)
{
    size_t i = 0;
    while (i < *types && strcmp(type[i].name, name))
        i++;
    if (i == *types)
        type[(*types)++] = (struct tally){ xstrdup(name), 0 };
    type[i].count += count;
}

/* The messages that are on no connection, such as those of probes. A run whose probes fail is still summarized. */
static void probed_types_add(struct run_view *v, struct tally *type, size_t *types, uint64_t *raft)
{
    static const char query[] = "SELECT ifnull(name, type), type FROM probed_message";
    struct drd_error ignored = {0};
    sqlite3_stmt *statement;
    if (!sql_steps_add(v, query, &ignored) || sqlite3_prepare_v2(store_database(v->store), query, -1, &statement, NULL))
        return;
    while (sqlite3_step(statement) == SQLITE_ROW && *types < TYPES_MAX) {
        type_add(type, types, (const char *)sqlite3_column_text(statement, 0) ?: "not recognized", 1);
        *raft += step_type_is_raft((const char *)sqlite3_column_text(statement, 1));
    }
    sqlite3_finalize(statement);
}

/* The words that were counted, with their counts; to free with their names. False: an error of SQLite. */
static bool name_types(sqlite3 *db, const uint64_t count[TYPES_MAX], struct tally *type, size_t *types, uint64_t *raft)
{
    sqlite3_stmt *statement;
    if (sqlite3_prepare_v2(db, "SELECT id, text, ifnull(type, text) FROM name ORDER BY id", -1, &statement, NULL))
        return true;
    int step;
    while ((step = sqlite3_step(statement)) == SQLITE_ROW && *types < TYPES_MAX) {
        sqlite3_int64 id = sqlite3_column_int64(statement, 0);
        const char *text = (const char *)sqlite3_column_text(statement, 1);
        if (id < 0 || id >= TYPES_MAX || !count[id])
            continue;
        type_add(type, types, text && *text ? text : "not recognized", count[id]);
        *raft += step_type_is_raft((const char *)sqlite3_column_text(statement, 2)) ? count[id] : 0;
    }
    sqlite3_finalize(statement);
    return step == SQLITE_DONE;
}

bool show_message_types(struct run_view *v, void (*each)(void *, const char *, uint64_t), void *context, uint64_t *raft,
                        struct drd_error *e)
{
    sqlite3 *db = store_database(v->store);
    uint64_t *count = xcalloc(TYPES_MAX, sizeof *count);
    struct tally *type = xcalloc(TYPES_MAX, sizeof *type);
    size_t types = 0;
    *raft = 0;
    bool ok = count_types(db, count) && name_types(db, count, type, &types, raft);
    if (ok)
        probed_types_add(v, type, &types, raft);
    else
        error_set(e, DRD_EXIT_FATAL, "cannot read the messages of %s: %s", v->path, sqlite3_errmsg(db));
    if (types)
        qsort(type, types, sizeof *type, larger_first);
    for (size_t i = 0; i < types; i++) {
        if (ok)
            each(context, type[i].name, type[i].count);
        free((char *)type[i].name);
    }
    free(count);
    free(type);
    return ok;
}

/* A direction of a connection counts as a whole where any message of it was recognised. Bytes that nobody received, as the other end was
 * gone, were no message; unless none of the receivers is recorded. */
/* Bytes with which programs greet each other before their Raft begins. Rows of a direction stand in its order. */
static uint64_t greetings(struct run_view *v)
{
    static const char query[] =
        "WITH data(id) AS (SELECT id FROM name WHERE text = 'data'),"
        " way(c, s, first) AS (SELECT connection, sender, min(message_row.rowid) FROM message_row, data"
        " WHERE name <> id GROUP BY connection, sender)"
        " SELECT ifnull(sum(length), 0) FROM message_row m, data JOIN way ON c = connection AND s = sender"
        " WHERE name = id AND received IS NOT NULL AND m.rowid < first";
    sqlite3_stmt *statement;
    uint64_t bytes = 0;
    if (sqlite3_prepare_v2(store_database(v->store), query, -1, &statement, NULL))
        return 0;
    if (sqlite3_step(statement) == SQLITE_ROW)
        bytes = (uint64_t)sqlite3_column_int64(statement, 0);
    sqlite3_finalize(statement);
    return bytes;
}

void show_understood(struct run_view *v, uint64_t *read, uint64_t *all)
{
    static const char query[] = /* one pass: a run may have millions of messages */
        "WITH data(id) AS (SELECT ifnull((SELECT id FROM name WHERE text = 'data'), -1)),"
        " ends(known) AS (SELECT EXISTS (SELECT 1 FROM message_row WHERE received IS NOT NULL)),"
        " way(read, whole) AS (SELECT sum(length * (name <> id)),"
        " sum(length * (name <> id OR received IS NOT NULL OR NOT known))"
        " FROM message_row, data, ends GROUP BY connection, sender HAVING max(name <> id))"
        " SELECT ifnull(sum(read), 0), ifnull(sum(whole), 0) FROM way";
    sqlite3_stmt *statement;
    *read = *all = 0;
    if (sqlite3_prepare_v2(store_database(v->store), query, -1, &statement, NULL))
        return; /* not indexed: no message is known */
    if (sqlite3_step(statement) == SQLITE_ROW) {
        *read = (uint64_t)sqlite3_column_int64(statement, 0);
        *all = (uint64_t)sqlite3_column_int64(statement, 1);
    }
    sqlite3_finalize(statement);
    if (*read && *read < *all)
        *all -= greetings(v);
}

/* The process that this one became by execve, NULL if it did not. */
const struct store_process *show_successor(const struct run_view *v, const struct store_process *p)
{
    for (size_t i = 0; i < v->count; i++)
        if (v->process[i].parent == p->number && v->process[i].same_pid)
            return &v->process[i];
    return NULL;
}

bool show_is_killed(const struct run_view *v, const struct store_process *p)
{
    static const char query[] = "SELECT 1 FROM fault WHERE fault IN ('kill', 'crash') AND peer = ?"
                                " AND time * 1e9 + 1000 BETWEEN ? AND ?"; /* The rows have whole microseconds. */
    if (p->status >= 0 || !p->end || !p->complete || store_process_is_helper(p) || show_successor(v, p))
        return false;

    uint64_t restart = INT64_MAX;
    for (const struct store_process *q = v->process; q < v->process + v->count; q++) {
        if (!text_is(q->node, p->node) || q->end <= p->end)
            continue;
        if (q->incarnation == p->incarnation) /* The node outlived the process's last event. */
            return false;
        restart = q->start < restart ? q->start : restart;
    }
    sqlite3_stmt *statement;
    if (sqlite3_prepare_v2(store_database(v->store), query, -1, &statement, NULL))
        return false;
    sqlite3_bind_text(statement, 1, p->node, -1, SQLITE_STATIC);
    sqlite3_bind_int64(statement, 2, (int64_t)run_view_since(v, p->end));
    sqlite3_bind_int64(statement, 3, (int64_t)run_view_since(v, restart));
    const bool is_killed = sqlite3_step(statement) == SQLITE_ROW;
    sqlite3_finalize(statement);
    return is_killed;
}

const char *show_status(const struct run_view *v, const struct store_process *p, char out[SHOW_STATUS])
{
    char signal[TEXT_MAX];
    const struct store_process *next = show_successor(v, p);
    if (!p->number)
        snprintf(out, SHOW_STATUS, "the recorder");
    else if (next)
        snprintf(out, SHOW_STATUS, "became %s", text_base_name(next->exe));
    else if (p->status < 0)
        snprintf(out, SHOW_STATUS, "unknown");
    else if (WIFSIGNALED(p->status))
        snprintf(out, SHOW_STATUS, "killed by %s", text_signal(WTERMSIG(p->status), signal, sizeof signal));
    else
        snprintf(out, SHOW_STATUS, "exit %d", WEXITSTATUS(p->status));
    return out;
}

uint64_t show_file_size(const char *path)
{
    struct stat st;
    return stat(path, &st) ? 0 : (uint64_t)st.st_size;
}
