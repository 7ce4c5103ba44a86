/* The probe engine inside a replayed process. It is built from inspect/probe and inspect/values, and this file is its
 * tracer: a hit is a function call, and memory is read in place. Whatever goes wrong, the process gives up. */
#include <string.h>

#include "hook/hook.h"
#include "probe/resident.h"
#include "protocol/entry_names.h"
#include "resident/heap.h"
#include "sources/facts.h"
#include "util/alloc.h"

#define START ((const struct resident_start *)RESIDENT_START)
#define XMM_AT 160

/* The indices of the points at one address, ascending. */
struct sharers {
    size_t *point;
    size_t count;
};

struct tracer {
    struct tracer_object program;
    struct map sharers; /* by address */
    size_t points;
    const struct hook_frame *frame;
    size_t turn; /* the index of the latest switch */
};

static struct tracer tracer;
static struct session *session;

/* ---- what a session needs of tracer/tracer.h ---- */

size_t tracer_objects(struct tracer *t, const struct tracer_object **objects)
{
    *objects = &t->program;
    return 1;
}

bool tracer_set_points(struct tracer *t, const struct tracer_point *points, size_t count, struct drd_error *e)
{
    (void)e;
    hook_drd_call(HOOK_SET_POINTS, (uintptr_t)points, count);
    for (; t->points < count; t->points++) {
        const uint64_t address = points[t->points].address;
        struct sharers *s = map_get(&t->sharers, address);
        if (!s) {
            s = xcalloc(1, sizeof *s);
            map_put(&t->sharers, address, s);
        }
        *ARRAY_ADD(s->point, s->count) = t->points;
    }
    return true;
}

/* A hit that nobody awaits costs little here. */
void tracer_mute(struct tracer *t, uint64_t address, bool is_muted)
{
    (void)t;
    (void)address;
    (void)is_muted;
}

bool tracer_float_registers(struct tracer *t, uint32_t tid, uint8_t out[TRACER_FLOAT_BYTES])
{
    (void)tid;
    memcpy(out + XMM_AT, t->frame->xmm, sizeof t->frame->xmm);
    return true;
}

/* ---- what sources/facts.c needs ---- */

/* A fact gets its protocol when drd stores it. */
const char *protocol_name(const char *name)
{
    (void)name;
    return "";
}

/* ---- what protocol/entry.c needs ---- */

/* Only drd searches entries for names. */
void entry_names_see(uint64_t digest, const void *content, size_t length)
{
    (void)digest;
    (void)content;
    (void)length;
}

/* ---- what the hooks call ---- */

static const char *text_take(const char **at)
{
    const char *text = *at;
    *at += strlen(text) + 1;
    return text;
}

void resident_begin(void)
{
    static struct store_process process;
    static struct probe_run run = {.process = &process, .processes = 1};
    static struct session_client client;
    const struct resident_request *request = (const void *)(START->switched + START->switches);
    struct resident_result *result = heap_begin(sizeof *result);

    const char *text = request->text;
    process.number = request->number;
    process.events = request->events;
    process.node = xstrdup(text_take(&text));
    process.exe = xstrdup(text_take(&text));
    run.sought = text_take(&text);
    for (size_t i = 0; i < request->files; i++) {
        const char *name = text_take(&text);
        result->file[i] = probe_file_parse(name, text_take(&text), NULL);
    }

    tracer.program = (struct tracer_object){process.exe, START->program, .base = START->base};
    result->nodes = (struct nodes){&run, result->file, request->files, .mode = &request->mode};
    if (request->fills_table) {
        result->nodes.sampled = table_add;
        result->nodes.context = &result->table;
        result->table.bytes_enough = request->bytes_enough;
    }
    result->origins.wanted = request->origins;
    result->nodes.origins = request->origins.until ? &result->origins : NULL;
    client = nodes_client(&result->nodes);
    session = session_enter(&run, &client, &tracer);
    if (!session)
        hook_give_up();
}

void resident_hit(const struct hook_frame *frame, uint64_t site)
{
    const struct sharers *s = map_get(&tracer.sharers, site);
    struct tracer_stop stop = {TRACER_HIT, *(const uint64_t *)(uintptr_t)START->events, .hit = s->point, s->count};
    while (tracer.turn + 1 < START->switches && START->switched[tracer.turn + 1].first_event <= stop.event)
        tracer.turn++;
    stop.thread = START->switched[tracer.turn].thread;
    hook_registers_export(frame, site, stop.registers.value);
    tracer.frame = frame;
    const enum session_next next = session_step(session, &stop);
    if (next == SESSION_LEAVE)
        hook_drd_call(HOOK_LEAVE, 0, 0);
    if (next != SESSION_GO_ON)
        hook_give_up();
}
