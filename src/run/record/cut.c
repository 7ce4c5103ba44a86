#include "record/cut.h"

#include <inttypes.h>
#include <sqlite3.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "record/finish.h"
#include "store/live.h"
#include "store/mask.h"
#include "util/alloc.h"
#include "util/digits.h"
#include "util/monotonic.h"
#include "util/units.h"

#define LOOKS_MOST 20
#define FORK_TIME (SECOND / 50) /* A child may have events before its parent has recorded the fork. */

/* ---- the recorder ---- */

static bool is_open(const struct lane *lane)
{
    return lane->phase == LANE_WAITING || lane->phase == LANE_ACTIVE;
}

/* Returns whether the heads are those of the look before, and nothing is in flight. Two equal looks show one instant.
 */
static bool heads_look(const struct lanes *l, uint64_t *head, uint64_t now)
{
    bool is_calm = true;
    for (uint32_t i = 0; i < l->count; i++) {
        if (!is_open(&l->lane[i]))
            continue;
        const struct spool_process *slot = spool_slot(l->spool, i);
        const bool is_sending = __atomic_load_n(&slot->draft, __ATOMIC_ACQUIRE);
        const uint64_t latest = spool_head(l->spool, i);
        is_calm = is_calm && latest == head[i] && !is_sending && slot->start + FORK_TIME < now;
        head[i] = latest;
    }
    return is_calm && spool_count(l->spool) == l->count;
}

static bool lanes_drain_to(struct lanes *l, const uint64_t *head, struct drd_error *e)
{
    for (uint32_t i = 0; i < l->count; i++) {
        if (l->lane[i].phase == LANE_WAITING && head[i] && !finish_adopt(l, i, e))
            return false;
        if (!lane_drain_to(l, i, head[i], e))
            return false;
    }
    return true;
}

/* The call in which a process is blocked cannot go into its stream yet, because the stream will get the whole record.
 */
static void draft_note(struct lanes *l, uint32_t process, FILE *out)
{
    const struct trace_state *state = &l->lane[process].state;
    const size_t size = lane_peek_draft(l, process);
    mask_bytes(l->store, l->buffer, size);
    if (size)
        fprintf(out, " :%" PRIu64 " %" PRIu64 " %" PRIu64 " %" PRIu32 " ", state->clock, state->stamp, state->time,
                state->thread);
    hex_print(l->buffer, size, out);
}

/* "WALL TIME PROCESSES", and "NUMBER EVENTS BYTES" for each process that has not ended. If the process is in a call,
 * " :CLOCK STAMP TIME THREAD RECORD" follows, with the record in hex. */
static bool cut_note(struct lanes *l, int64_t wall, uint64_t time, struct drd_error *e)
{
    char *text = NULL;
    size_t size = 0;
    FILE *out = open_memstream(&text, &size);
    if (!out)
        return error_set(e, DRD_EXIT_CANNOT, "out of memory");

    fprintf(out, "%" PRId64 " %" PRIu64 " %" PRIu32, wall, time, l->count);
    for (uint32_t i = 0; i < l->count; i++) {
        if (!is_open(&l->lane[i]))
            continue;
        fprintf(out, "\n%" PRIu32 " %" PRIu64 " %" PRIu64, i, l->lane[i].row.events, l->lane[i].row.bytes);
        draft_note(l, i, out);
    }
    const bool ok =
        fclose(out) ? error_set(e, DRD_EXIT_CANNOT, "out of memory") : store_fact_set(l->store, LIVE_CUT_FACT, text, e);
    free(text);
    return ok;
}

enum cut_result cut_make(struct lanes *l, bool insists, struct drd_error *e)
{
    uint64_t *head = calloc(l->count + 1, sizeof *head);
    if (!head)
        return CUT_LATER;

    bool is_calm = false;
    for (int i = 0; !is_calm && i < LOOKS_MOST; i++)
        is_calm = heads_look(l, head, monotonic_ns());
    const uint64_t time = monotonic_ns();
    const int64_t wall_ms = (int64_t)(clock_ns(CLOCK_REALTIME) / MILLISECOND);

    enum cut_result result = CUT_LATER;
    if (is_calm || insists) {
        const bool ok = lanes_drain_to(l, head, e) && cut_note(l, wall_ms, time, e) &&
                        (!l->missing.count || missing_write(l->store, &l->missing, e));
        result = ok ? CUT_MADE : CUT_FAILED;
    }
    free(head);
    return result;
}

void cut_forget(struct store *s)
{
    sqlite3_exec(store_database(s), "DELETE FROM fact WHERE key = '" LIVE_CUT_FACT "'", NULL, NULL, NULL);
}

/* ---- a reader ---- */

/* Takes `sql`, which is from sqlite3_mprintf. */
static bool sql_run(struct store *s, char *sql, struct drd_error *e)
{
    const bool ok = sql && sqlite3_exec(store_database(s), sql, NULL, NULL, NULL) == SQLITE_OK;
    sqlite3_free(sql);
    return ok || error_set(e, DRD_EXIT_FATAL, "%s: cannot prepare its temporary copy: %s", store_path(s),
                           sqlite3_errmsg(store_database(s)));
}

/* A process that was running is known up to the cut, even if its last event is older. Process 0 has only the faults. */
static bool stream_shorten(struct store *s, const long long line[3], long long time, struct drd_error *e)
{
    const long long number = line[0], events = line[1], bytes = line[2];
    return sql_run(s,
                   sqlite3_mprintf("DELETE FROM chunk WHERE process = %lld AND first >= %lld;"
                                   "UPDATE process SET events = %lld, bytes = %lld, draft = 0, status = -1,"
                                   " end_time = iif(number, %lld, min(end_time, %lld)), complete = (number = 0),"
                                   " incomplete_reason = NULL WHERE number = %lld;"
                                   "DELETE FROM process WHERE number = %lld AND number AND NOT events",
                                   number, events, events, bytes, time, time, number, number),
                   e);
}

static bool line_read(char **at, long long number[3])
{
    for (int i = 0; i < 3; i++) {
        const char *from = *at;
        number[i] = strtoll(from, at, 10);
        if (*at == from)
            return false;
    }
    return true;
}

/* Appends the call that draft_note has written at *at, if there is one. */
static bool draft_append(struct store *s, const long long line[3], char **at, struct drd_error *e)
{
    long long clocks[3];
    if (strncmp(*at, " :", 2) != 0)
        return true;
    *at += 2;
    if (!line_read(at, clocks))
        return true;
    const struct trace_state state = {(uint64_t)line[1], (uint64_t)clocks[0], (uint64_t)clocks[1], (uint64_t)clocks[2],
                                      (uint32_t)strtoul(*at, at, 10)};
    *at += **at == ' ';

    const size_t size = strspn(*at, "0123456789abcdef") / 2;
    uint8_t *record = xmalloc(size + 1);
    *at += 2 * hex_read(*at, record, size);

    struct trace_state after = state;
    struct trace_event event;
    bool ok = true;
    if (size && trace_decode(record, record + size, &after, &event) == record + size) {
        ok = store_chunk_append(s, (uint32_t)line[0], &state, record, size, 1, e) &&
             sql_run(s,
                     sqlite3_mprintf("UPDATE process SET events = events + 1, bytes = bytes + %lld, draft = %lld"
                                     " WHERE number = %lld",
                                     (long long)size, (long long)size, line[0]),
                     e);
    }
    free(record);
    return ok;
}

bool cut_apply(struct store *s, int64_t *wall, struct drd_error *e)
{
    char *text = store_fact_text(s, LIVE_CUT_FACT), *at = text;
    long long first[3] = {0}, line[3];
    bool ok =
        line_read(&at, first) ||
        error_set(e, DRD_EXIT_FATAL, "%s: being recorded, and no events are stored yet; try again", store_path(s));
    *wall = first[0];
    ok = ok &&
         sql_run(s,
                 sqlite3_mprintf("DELETE FROM chunk WHERE process >= %lld; DELETE FROM process WHERE number >= %lld",
                                 first[2], first[2]),
                 e);
    while (ok && line_read(&at, line))
        ok = stream_shorten(s, line, first[1], e) && draft_append(s, line, &at, e);
    free(text);
    return ok;
}
