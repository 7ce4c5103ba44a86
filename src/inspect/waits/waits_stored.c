/* Table `waits` of a run: docs/dev/trace-format.md. */
#include <jansson.h>
#include <sqlite3.h>
#include <stdlib.h>

#include "replay/improve.h"
#include "store/derived.h"
#include "util/json_read.h"
#include "waits/waits.h"
#include "util/alloc.h"
#include "util/json.h"

#define NAME_SIZE 32
#define COLUMNS "(process INTEGER PRIMARY KEY, json TEXT NOT NULL)"

static void frame_write(struct json_writer *j, const struct replay_frame *f)
{
    jw_put_string(j, "function", f->function);
    jw_put_string(j, "file", f->file);
    jw_put_uint(j, "line", f->line);
    jw_put_string(j, "object", f->object);
    jw_put_uint(j, "offset", f->offset);
}

void waits_frames_write(struct json_writer *j, const struct replay_frame *frame, size_t count)
{
    jw_put_array(j, "frames");
    for (size_t i = 0; i < count; i++) {
        jw_object(j);
        frame_write(j, &frame[i]);
        jw_end(j);
    }
    jw_end(j);
}

static void waiter_write(struct json_writer *j, const struct waiter *w)
{
    jw_object(j);
    jw_put_uint(j, "unit", w->unit);
    jw_put_uint(j, "id", w->id);
    if (*w->name)
        jw_put_string(j, "name", w->name);
    jw_put_uint(j, "count", w->count);
    jw_put_uint(j, "kind", w->kind);
    jw_put_bool(j, "timed", w->is_timed);
    jw_put_bool(j, "handed_over", w->is_handed_over);
    jw_put_uint(j, "test", w->test);
    jw_put_uint(j, "since", w->since);
    jw_put_uint(j, "since_time", w->since_time);
    jw_put_bool(j, "at_least", w->is_at_least);
    jw_put_bool(j, "at_most", w->is_at_most);
    if (w->is_leaked) {
        jw_put_bool(j, "no_waker", w->has_no_waker);
        jw_put_object(j, "started");
        frame_write(j, &w->started);
        jw_end(j);
    }
    waits_frames_write(j, w->frame, w->frames);
    jw_put_object(j, "callers");
    waits_frames_write(j, w->caller, w->callers);
    jw_end(j);
    jw_put_array(j, "links");
    for (size_t i = 0; i < w->links; i++) {
        jw_object(j);
        jw_put_uint(j, "who", w->link[i].who);
        jw_put_uint(j, "role", w->link[i].role);
        jw_put_bool(j, "ended", w->link[i].has_ended);
        frame_write(j, &w->link[i].frame);
        waits_frames_write(j, &w->link[i].caller, w->link[i].caller.line != 0);
        jw_end(j);
    }
    jw_end(j);
    jw_end(j);
}

static bool row_write(struct store *s, const char *, const void *context)
{
    const struct waits *w = context;
    struct derived_json json;
    struct json_writer *j = derived_json_begin(&json, "");
    jw_object(j);
    jw_put_uint(j, "event", w->event);
    jw_put_uint(j, "time", w->time);
    jw_put_bool(j, "go", w->is_go);
    jw_put_bool(j, "all_blocked", w->is_all_blocked);
    jw_put_bool(j, "rust", w->is_rust);
    jw_put_bool(j, "leak", w->is_leak);
    jw_put_bool(j, "unwatched", w->has_unwatched);
    jw_put_string(j, "note", w->note);
    jw_put_array(j, "waiters");
    for (size_t i = 0; i < w->waiters; i++)
        waiter_write(j, &w->waiter[i]);
    jw_end(j);
    jw_end(j);
    char *text = derived_json_end(&json);

    char *sql = sqlite3_mprintf("INSERT OR REPLACE INTO waits VALUES(%u, %Q)", w->process, text);
    bool ok = sql && sqlite3_exec(store_database(s), sql, NULL, NULL, NULL) == SQLITE_OK;
    sqlite3_free(sql);
    free(text);
    return ok;
}

static const char *name_of(uint32_t process, char out[NAME_SIZE])
{
    snprintf(out, NAME_SIZE, "waits_%u", process);
    return out;
}

void waits_store(const struct waits *w, struct store *s)
{
    char name[NAME_SIZE];
    const struct derived_result result = {name_of(w->process, name), .rows_write = row_write, .context = w, "waits",
                                          COLUMNS};
    derived_store(s, &result, NULL);
}

bool waits_can_improve(struct store *s, uint32_t process)
{
    char name[NAME_SIZE];
    return result_can_improve(s, name_of(process, name), NULL);
}

static void frame_read(struct replay_frame *f, const json_t *object)
{
    jr_text_copy(object, "function", f->function, sizeof f->function);
    jr_text_copy(object, "file", f->file, sizeof f->file);
    jr_text_copy(object, "object", f->object, sizeof f->object);
    f->line = (unsigned)jr_wide_uint(object, "line");
    f->offset = jr_wide_uint(object, "offset");
}

size_t waits_frames_read(const json_t *object, struct replay_frame *frame, size_t most)
{
    const json_t *frames = json_object_get(object, "frames");
    size_t count = 0;
    for (; count < most && count < json_array_size(frames); count++)
        frame_read(&frame[count], json_array_get(frames, count));
    return count;
}

static void waiter_read(struct waiter *w, const json_t *object)
{
    uint64_t kind = jr_wide_uint(object, "kind");
    *w = (struct waiter){.id = jr_wide_uint(object, "id"),
                         .count = jr_wide_uint(object, "count"),
                         .kind = kind < WAIT_KINDS ? (enum wait_kind)kind : WAIT_OTHER,
                         .is_timed = jr_bool(object, "timed"),
                         .is_handed_over = jr_bool(object, "handed_over"),
                         .since = jr_wide_uint(object, "since"),
                         .since_time = jr_wide_uint(object, "since_time"),
                         .is_at_least = jr_bool(object, "at_least"),
                         .is_at_most = jr_bool(object, "at_most")};
    jr_text_copy(object, "name", w->name, sizeof w->name);
    const uint64_t test = jr_wide_uint(object, "test");
    w->test = test <= TEST_AWAITS_OTHERS ? test : TEST_NONE;
    w->is_leaked = json_object_get(object, "started") != NULL;
    w->has_no_waker = jr_bool(object, "no_waker");
    frame_read(&w->started, json_object_get(object, "started"));
    w->unit = (enum wait_unit)(jr_wide_uint(object, "unit") % WAIT_UNITS);
    w->frames = waits_frames_read(object, w->frame, WAIT_FRAMES);
    w->callers = waits_frames_read(json_object_get(object, "callers"), w->caller, WAIT_CALLERS);
    const json_t *links = json_object_get(object, "links");
    for (size_t i = 0; i < WAIT_LINKS && i < json_array_size(links); i++) {
        const json_t *link = json_array_get(links, i);
        if (jr_wide_uint(link, "role") >= WAIT_ROLES)
            continue;
        w->link[w->links] = (struct wait_link){.who = jr_wide_uint(link, "who"),
                                               .role = (enum wait_role)jr_wide_uint(link, "role"),
                                               .has_ended = jr_bool(link, "ended")};
        waits_frames_read(link, &w->link[w->links].caller, 1);
        frame_read(&w->link[w->links++].frame, link);
    }
}

bool waits_load(struct waits *w, struct store *s, uint32_t process)
{
    sqlite3_stmt *st = NULL;
    json_t *all = NULL;
    if (sqlite3_prepare_v2(store_database(s), "SELECT json FROM waits WHERE process = ?", -1, &st, NULL) == SQLITE_OK &&
        sqlite3_bind_int64(st, 1, process) == SQLITE_OK && sqlite3_step(st) == SQLITE_ROW)
        all = json_loads((const char *)sqlite3_column_text(st, 0), 0, NULL);
    sqlite3_finalize(st);
    if (!all)
        return false;

    *w = (struct waits){.process = process,
                        .event = jr_wide_uint(all, "event"),
                        .time = jr_wide_uint(all, "time"),
                        .is_rust = jr_bool(all, "rust"),
                        .is_leak = jr_bool(all, "leak"),
                        .has_unwatched = jr_bool(all, "unwatched"),
                        .is_go = jr_bool(all, "go"),
                        .is_all_blocked = jr_bool(all, "all_blocked")};
    jr_text_copy(all, "note", w->note, sizeof w->note);
    const json_t *waiters = json_object_get(all, "waiters");
    for (size_t i = 0; i < json_array_size(waiters); i++)
        waiter_read(ARRAY_ADD(w->waiter, w->waiters), json_array_get(waiters, i));
    json_decref(all);
    return true;
}

bool waits_copy(struct store *s, struct drd_error *e)
{
    sqlite3 *db = store_database(s);
    if (sqlite3_table_column_metadata(db, "source", "waits", NULL, NULL, NULL, NULL, NULL, NULL) != SQLITE_OK)
        return true;

    /* A note may name a path of the recording machine. */
    const char *sql = "CREATE TABLE IF NOT EXISTS waits" COLUMNS
                      "; INSERT INTO main.waits SELECT process, iif(json_extract(json, '$.note') = '', json,"
                      " json_set(json, '$.note', 'not all holders of its locks were found')) FROM source.waits";
    return sqlite3_exec(db, sql, NULL, NULL, NULL) == SQLITE_OK ||
           error_set(e, DRD_EXIT_FATAL, "%s: %s", store_path(s), sqlite3_errmsg(db));
}
