/* The functions and structures are those of Rust's library/std/src/panicking.rs. */
#include "waits/panics.h"

#include <elfutils/libdwfl.h>
#include <jansson.h>
#include <stdlib.h>
#include <string.h>

#include "replay/improve.h"
#include "store/derived.h"
#include "util/json_read.h"
#include "waits/waits.h"
#include "trace/numbers.h"
#include "util/alloc.h"
#include "util/json.h"
#include "util/text.h"

#define PANICS_MOST 256
#define PAYLOAD_WORDS 5
#define MESSAGE_MOST 65536

enum { RDX = 1, RCX = 2, RSI = 4, RDI = 5, R8 = 8 };
enum { POINT_HOOK, POINT_UNWIND, POINTS };

/* ---- breakpoints ---- */

/* In both of Rust's manglings, a name follows its length. */
static bool is_hook(const char *symbol)
{
    const char *name =
        strstr(symbol, "9panicking15panic_with_hook") ?: strstr(symbol, "9panicking20rust_panic_with_hook");
    return name && !strstr(name, "closure") && strncmp(symbol, "_RNC", 4) != 0;
}

static bool is_unwind(const char *symbol)
{
    const char *name = strstr(symbol, "10rust_panic");
    return !strcmp(symbol, "rust_panic") || (name && !name[strlen("10rust_panic")]);
}

static int module_search(Dwfl_Module *module, void **mine, const char *name, Dwarf_Addr start, void *argument)
{
    struct tracer_point *point = argument;
    (void)mine, (void)name, (void)start;
    for (int i = 1, count = dwfl_module_getsymtab(module); i < count; i++) {
        GElf_Sym symbol;
        GElf_Addr address;
        const char *function = dwfl_module_getsym_info(module, i, &symbol, &address, NULL, NULL, NULL);
        if (!function || symbol.st_shndx == SHN_UNDEF || GELF_ST_TYPE(symbol.st_info) != STT_FUNC)
            continue;
        if (is_hook(function))
            point[POINT_HOOK].address = address;
        else if (is_unwind(function))
            point[POINT_UNWIND].address = address;
    }
    return point[POINT_HOOK].address ? DWARF_CB_ABORT : DWARF_CB_OK;
}

/* Returns how many there are: 0 unless it is a Rust program. */
static size_t points_find(struct tracer *t, struct unwinder *unwinder, struct tracer_point point[POINTS])
{
    memset(point, 0, POINTS * sizeof *point);
    if (unwinder && !unwinder_go(unwinder) && tracer_hides_shim(t))
        dwfl_getmodules(unwinder_dwfl(unwinder), module_search, point, 0);
    return point[POINT_HOOK].address ? 1 + (point[POINT_UNWIND].address != 0) : 0;
}

/* ---- arguments ---- */

/* Reads as much of the text as fits. False if it is none. */
static bool text_read(struct tracer *t, uint64_t address, uint64_t length, char *out, size_t size)
{
    const size_t wanted = length < size ? length : size - 1;
    bool is_text = length && length < MESSAGE_MOST && tracer_read(t, address, out, wanted) == wanted;
    for (size_t i = 0; is_text && i < wanted; i++) {
        if (out[i] == '\n' || out[i] == '\t')
            out[i] = ' ';
        is_text = (unsigned char)out[i] >= ' ';
    }
    out[is_text ? wanted : 0] = '\0';
    return is_text;
}

/* The position of the Location among the hook's arguments depends on the version. */
static struct rust_panic panic_begin(struct tracer *t, const struct tracer_stop *stop)
{
    static const int arguments[] = {RDX, RCX, RSI, RDI, R8};
    struct rust_panic panic = {.event = stop->event, .thread = stop->thread, .tid = stop->tid};
    for (size_t i = 0; i < sizeof arguments / sizeof *arguments && !panic.line; i++) {
        struct {
            uint64_t file, length;
            uint32_t line, column;
        } location;
        if (tracer_read(t, stop->registers.value[arguments[i]], &location, sizeof location) == sizeof location &&
            text_read(t, location.file, location.length, panic.file, sizeof panic.file) && strstr(panic.file, ".rs"))
            panic.line = location.line;
    }
    return panic;
}

/* The hook has formatted the message. The payload is a &str, or has a String whose length may follow its capacity. */
static void message_read(struct tracer *t, const struct tracer_stop *stop, struct rust_panic *panic)
{
    uint64_t word[PAYLOAD_WORDS] = {0};
    tracer_read(t, stop->registers.value[RDI], word, sizeof word);
    for (size_t i = 0; i + 2 < PAYLOAD_WORDS; i++) {
        const bool has_capacity = i && word[i + 2] && word[i + 2] < word[i + 1] && word[i - 1] >= MESSAGE_MOST;
        if (text_read(t, word[i], word[i + 1 + has_capacity], panic->message, sizeof panic->message))
            return;
    }
}

const struct tracer_stop *panics_run_to(struct tracer *t, uint64_t until,
                                        bool (*is_wanted)(const void *context, const struct rust_panic *panic),
                                        const void *context, struct drd_error *e)
{
    struct tracer_point point[POINTS];
    struct unwinder *unwinder = tracer_unwinder(t);
    const size_t points = points_find(t, unwinder, point);
    unwinder_destroy(unwinder);
    if (!tracer_set_points(t, point, points > 0, e))
        return NULL;

    const struct tracer_stop *stop;
    while ((stop = tracer_continue(t, until, e)) && stop->reason == TRACER_HIT) {
        const struct rust_panic panic = panic_begin(t, stop);
        if (is_wanted(context, &panic))
            break;
    }
    return stop && tracer_set_points(t, NULL, 0, e) ? stop : NULL;
}

/* ---- all panics of a process ---- */

static void hit_take(struct panics *all, struct tracer *t, struct unwinder *unwinder, const struct tracer_stop *stop)
{
    if (stop->hit[0] == POINT_UNWIND) {
        size_t i = all->count;
        while (i && all->item[i - 1].thread != stop->thread)
            i--;
        if (i && !*all->item[i - 1].message)
            message_read(t, stop, &all->item[i - 1]);
        return;
    }

    struct stack_trace trace;
    const struct stack_frame *frame;
    struct rust_panic *panic = ARRAY_ADD(all->item, all->count);
    *panic = panic_begin(t, stop);
    unwinder_trace(unwinder, tracer_memory(t), stop->registers.value, &trace);
    const size_t frames = unwinder_name(unwinder, &trace, &frame);
    for (size_t i = 0; i < frames && panic->frames < PANIC_FRAMES; i++)
        if (stack_frame_is_own(&frame[i]) && !function_runs_tasks(frame[i].frame.function))
            panic->frame[panic->frames++] = frame[i].frame;
}

/* False if the replay did not get to the end. */
static bool panics_trace(struct panics *all, struct tracer *t)
{
    struct tracer_point point[POINTS];
    struct unwinder *unwinder = tracer_unwinder(t);
    const size_t points = points_find(t, unwinder, point);
    const struct tracer_stop *stop = NULL;
    if (points && tracer_set_points(t, point, points, NULL)) {
        while ((stop = tracer_continue(t, TRACER_NO_EVENT, NULL)) && stop->reason == TRACER_HIT &&
               all->count < PANICS_MOST)
            hit_take(all, t, unwinder, stop);
    }
    unwinder_destroy(unwinder);
    return !points || (stop && stop->reason != TRACER_DIVERGED);
}

static void panics_store(const struct panics *all, struct store *s, const char *key)
{
    struct derived_json json;
    struct json_writer *j = derived_json_begin(&json, "");
    jw_array(j);
    for (const struct rust_panic *p = all->item; p < all->item + all->count; p++) {
        jw_object(j);
        jw_put_uint(j, "event", p->event);
        jw_put_uint(j, "thread", p->thread);
        jw_put_uint(j, "tid", p->tid);
        jw_put_string(j, "file", p->file);
        jw_put_uint(j, "line", p->line);
        jw_put_string(j, "message", p->message);
        waits_frames_write(j, p->frame, p->frames);
        jw_end(j);
    }
    jw_end(j);
    derived_json_store(&json, s, key);
}

static bool panics_load(struct panics *all, struct store *s, const char *key)
{
    char *text = store_fact(s, key, NULL, 0) ? store_fact_text(s, key) : NULL;
    json_t *list = text ? json_loads(text, 0, NULL) : NULL;
    free(text);
    for (size_t i = 0; i < json_array_size(list) && i < PANICS_MOST; i++) {
        const json_t *object = json_array_get(list, i);
        struct rust_panic *p = ARRAY_ADD(all->item, all->count);
        *p = (struct rust_panic){.event = jr_uint(object, "event"),
                                 .thread = (uint32_t)jr_uint(object, "thread"),
                                 .tid = (uint32_t)jr_uint(object, "tid"),
                                 .line = (unsigned)jr_uint(object, "line")};
        jr_text_copy(object, "file", p->file, sizeof p->file);
        jr_text_copy(object, "message", p->message, sizeof p->message);
        p->frames = waits_frames_read(object, p->frame, PANIC_FRAMES);
    }
    json_decref(list);
    return list != NULL;
}

/* If a sleep has the time at which it began, the next record with a later time shows when it ended. */
static void times_read(const struct panics *all, struct store *s, uint32_t process)
{
    struct stream *st = all->count ? stream_open(s, process, NULL) : NULL;
    struct trace_event event;
    size_t reached = 0, dated = 0;
    uint64_t time = 0;
    const bool is_end_unknown = !store_times_sleeps(s);
    bool has_slept = false;
    while (st && dated < all->count && stream_next(st, &event, NULL) == 1) {
        has_slept &= event.time == time;
        time = event.time;
        while (reached < all->count && all->item[reached].event <= event.sequence)
            reached++;
        for (; !has_slept && dated < reached; dated++)
            all->item[dated].time = time;
        has_slept |= is_end_unknown && (event.code == SYS_clock_nanosleep || event.code == SYS_nanosleep);
    }
    for (; dated < all->count; dated++)
        all->item[dated].time = time;
    stream_close(st);
}

struct panics panics_read(const struct run *run, uint32_t process, bool may_replay)
{
    struct panics all = {0};
    char key[32];
    snprintf(key, sizeof key, "panics_%u", process);
    const bool is_stored = panics_load(&all, run->store, key);
    if (may_replay && (!is_stored || result_can_improve(run->store, key, NULL))) {
        struct panics fresh = {};
        const struct tracer_options options = {.process = process,
                                               .is_implicit = true,
                                               .allowance =
                                                   allowance_begin("the panics", run->process, run->processes)};
        struct drd_error ignored = {0};
        struct tracer *t = tracer_open(run, &options, &ignored);
        const bool is_complete = t && panics_trace(&fresh, t);
        tracer_close(t);
        if (is_complete)
            panics_store(&fresh, run->store, key);
        const bool is_better = is_complete || !is_stored;
        free(is_better ? all.item : fresh.item);
        all = is_better ? fresh : all;
    }

    times_read(&all, run->store, process);
    return all;
}
