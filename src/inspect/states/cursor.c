#include "states/cursor.h"

#include <signal.h>
#include <stdlib.h>
#include <string.h>

#include "util/alloc.h"
#include "util/text.h"

#define PAGE 4096
#define PAGES 16384

struct page {
    uint64_t address, age;
    uint8_t byte[PAGE];
};

/* A probe file comes first, so that it can narrow the state of an application on hashicorp/raft. */
static const struct driver *const drivers[] = {&driver_file, &driver_hashicorp};

static const struct driver *driver_of(const struct probe_file *file, struct program *p)
{
    for (size_t i = 0; i < sizeof drivers / sizeof *drivers; i++) {
        if (drivers[i]->fits(file, p))
            return drivers[i];
    }
    return NULL;
}

/* A walk jumps between many pages, and the reader's own cache is small. */
static size_t memory_read(void *context, uint64_t address, void *to, size_t size)
{
    struct cursor *c = context;
    const uint64_t start = address - address % PAGE;
    struct page *p = &c->page[start / PAGE % PAGES];
    if (size > PAGE - (address - start))
        return tracer_read(c->in->tracer, address, to, size);
    if (p->address != start || p->age != c->age) {
        p->address = start;
        p->age = tracer_read(c->in->tracer, start, p->byte, PAGE) == PAGE ? c->age : 0;
    }
    memcpy(to, p->byte + (address - start), size);
    return p->age ? size : 0;
}

static struct binary *binary_get(struct cursor *c)
{
    struct check *check = c->check;
    struct binary *b = map_get(&check->binary_of, c->process->number);
    const struct tracer_object *file;
    if (b)
        return b;

    const size_t files = tracer_objects(c->in->tracer, &file);
    const uint64_t key = files ? map_text_key(file->path) + file->base + build_id_key(&file->id) : 0;
    for (size_t i = 0; i < check->binaries; i++)
        b = check->binary[i]->key == key ? check->binary[i] : b;
    if (!b) {
        b = xcalloc(1, sizeof *b);
        *b = (struct binary){program_open(file, files), .key = key};
        b->driver = driver_of(check->file, b->program);
        *ARRAY_ADD(check->binary, check->binaries) = b;
    }
    map_put(&check->binary_of, c->process->number, b);
    return b;
}

static bool is_late(struct check *check, const struct inspector *in)
{
    const uint64_t reading = in ? allowance_used_by(tracer_pid(in->tracer)) : 0;
    if (check->is_interrupted || !allowance_is_spent(&check->allowance, reading))
        return check->is_interrupted;
    check_gap(check, STATES_TOO_SLOW, check->allowance.limit / 1000000000, "");
    check->is_cut_short = true;
    return true;
}

static void failure_note(struct cursor *c, const char *why)
{
    char detail[STATES_PATH];
    snprintf(detail, sizeof detail, "%.40s: %.190s", c->process->node, why);
    if (!is_late(c->check, c->in))
        check_gap(c->check, STATES_NO_REPLAY, 0, detail);
    c->check->is_cut_short = true;
}

/* A signal ends all replays, and not only this one. */
static void interruption_note(struct cursor *c, const struct drd_error *e)
{
    const int signal = (int)e->exit_code - 128;
    if (signal != SIGINT && signal != SIGTERM && signal != SIGQUIT)
        return;
    failure_note(c, e->message);
    c->check->is_interrupted = true;
}

static void progress_pass(void *context, uint64_t events)
{
    const struct cursor *c = context;
    if (c->check->request->run.progress)
        c->check->request->run.progress(events, c->process->events);
}

struct cursor *cursor_open(struct check *check, const struct store_process *process, bool goes_back)
{
    const struct probe_request *run = &check->request->run;
    struct drd_error e = {0};
    if (is_late(check, NULL))
        return NULL;

    struct cursor *c = xcalloc(1, sizeof *c);
    const struct tracer_options options = {.process = process->number,
                                           .is_implicit = run->is_implicit,
                                           .goes_back = goes_back,
                                           .stops_often = true,
                                           .allowance = check->allowance,
                                           .progress = progress_pass,
                                           .context = c};
    *c = (struct cursor){check, process, .page = xcalloc(PAGES, sizeof *c->page), .age = 1};
    c->in = inspector_open(run_of(run->store, NULL), &options, &e);
    if (!c->in) {
        failure_note(c, e.message);
        interruption_note(c, &e);
        cursor_close(c);
        return NULL;
    }
    c->binary = binary_get(c);
    c->reader = (struct reader){&c->binary->program->types, memory_read, c, .store = run->store};
    for (size_t i = 0; i < check->replicas; i++)
        check->replica[i]->now = (struct replica_position){0};
    if (c->binary->driver)
        c->binary->driver->bind(c);
    return c;
}

void cursor_close(struct cursor *c)
{
    if (!c)
        return;
    inspector_close(c->in);
    reader_reset(&c->reader);
    free(c->page);
    free(c->replica);
    free(c);
}

/* ---- moves ---- */

static void memory_forget(struct cursor *c)
{
    c->age++;
    reader_reset(&c->reader);
}

static void move_end(struct cursor *c)
{
    c->has_failed = c->in->has_failed;
    memory_forget(c);
    if (c->has_failed)
        interruption_note(c, &c->in->error);
}

bool cursor_move(struct cursor *c)
{
    struct inspector *in = c->in;
    if (c->has_failed || is_late(c->check, c->in))
        return false;

    const bool may_diverge = inspector_arm(in) && in->is_altered;
    const bool is_hit = inspector_next_hit(in, TRACER_NO_EVENT);
    move_end(c);
    if (inspector_is_lost(in) && !may_diverge)
        failure_note(c, in->has_failed ? in->error.message : in->stop->what);
    return is_hit;
}

bool cursor_return(struct cursor *c, size_t bookmark)
{
    c->has_failed = is_late(c->check, c->in);
    if (c->has_failed)
        return false;
    inspector_return(c->in, bookmark);
    move_end(c);
    return !c->has_failed;
}

bool cursor_goto(struct cursor *c, uint64_t event)
{
    struct inspector *in = c->in;
    if (c->has_failed || is_late(c->check, in))
        return false;

    /* Only the first move can gain from a checkpoint of an earlier replay. Each further one would leave new ones. */
    inspector_keep_points(in, 0);
    if (in->stop->reason == TRACER_BEGIN)
        inspector_goto(in, event);
    else
        inspector_next_hit(in, event);
    move_end(c);
    if (inspector_is_lost(in))
        failure_note(c, in->has_failed ? in->error.message : in->stop->what);
    return !inspector_is_lost(in);
}

/* Returns the replica that has reached a moment at this hit, if any. */
static struct replica *hit_handle(struct cursor *c)
{
    if (c->check->is_listing)
        waypoint_note(c);
    if (c->observe)
        c->observe(c->context, c);
    struct replica *r = inspector_is_at_breakpoint(c->in) ? c->binary->driver->hit(c) : NULL;
    if (!r || (!c->check->is_listing && r->now.reached == r->moments))
        return NULL;

    struct moment *m = r->now.is_before_apply ? &r->now.before : &r->now.next;
    m->event = c->in->stop->event;
    m->pc = inspector_pc(c->in);
    m->task = inspector_task(c->in);
    if (c->check->is_listing)
        *ARRAY_ADD(r->moment, r->moments) = *m;
    r->now.is_before_apply = false;
    r->now.reached++;
    return r;
}

struct replica *cursor_advance(struct cursor *c)
{
    struct replica *r = NULL;
    while (!r && c->in->points && cursor_move(c))
        r = hit_handle(c);
    return r;
}

bool cursor_seek_apply(struct cursor *c, const struct replica *r)
{
    while (!r->now.is_inside && !r->now.is_always_inside) {
        if (!cursor_move(c))
            return false;
        hit_handle(c);
    }
    return true;
}

bool cursor_seek(struct cursor *c, const struct replica *r, size_t moment)
{
    if (r->now.reached <= moment && moment < r->moments)
        waypoint_skip(c, r->moment[moment].event);
    while (r->now.reached <= moment) {
        if (!cursor_advance(c))
            return false;
    }
    return true;
}

struct image *cursor_image(struct cursor *c, struct replica *r)
{
    struct image_root root[CURSOR_ROOTS];
    const size_t roots = r->driver->roots(c, r, root);
    if (!roots || (r->too_large_from && r->now.reached >= r->too_large_from))
        return NULL;

    struct image *image = cursor_image_with_files(c, root, roots);
    reader_reset(&c->reader);
    if (!image) {
        check_gap(c->check, STATES_TOO_LARGE, 0, r->name);
        r->too_large_from = r->now.reached;
        return NULL;
    }
    if (image->lacks_database)
        check_gap(c->check, STATES_DATABASE, 0, r->name);
    states_skips_add(c->check->report, image);
    r->values = image->cost > r->values ? image->cost : r->values;
    return image;
}

/* ---- the stopped process ---- */

size_t cursor_watchpoint(struct cursor *c, enum tracer_point_kind kind, uint64_t address, unsigned length)
{
    return inspector_point(c->in, (struct tracer_point){kind, length, length ? address - address % length : address},
                           0);
}

void cursor_write(struct cursor *c, uint64_t address, const void *from, size_t size)
{
    inspector_write(c->in, address, from, size);
    memory_forget(c);
}

/* A line in a library of containers or ids says nothing about the application. */
static bool is_application(const struct cursor *c, const struct stack_frame *f)
{
    static const char *const libraries[] = {
        "radix",         "go-memdb",   "uuid",     "/ulid",           "/xid",     "/btree", "bolt.",
        "golang.org/x/", "go-metrics", "go-hclog", "go.uber.org/zap", "protobuf", NULL};
    const char *function = f->frame.function;
    if (!c->in->go)
        return stack_frame_is_own(f) && !function_runs_tasks(function);
    if (f->owner != CODE_PROJECT && text_has_any(function, libraries))
        return false;
    return f->owner != CODE_RUNTIME && !f->carries;
}

bool cursor_line(struct cursor *c, bool is_after, struct states_line *out)
{
    const struct stack_frame *frame;
    const size_t frames = inspector_frames(c->in, is_after, &frame);
    *out = (struct states_line){0};
    for (size_t i = 0; i < frames && !out->line; i++) {
        if (!is_application(c, &frame[i]))
            continue;
        text_copy(frame[i].frame.function, out->function, sizeof out->function);
        text_copy(frame[i].frame.file, out->file, sizeof out->file);
        out->line = frame[i].frame.line;
    }
    return out->line != 0;
}

/* ---- for drivers ---- */

struct replica *cursor_replica_begin(struct cursor *c, const struct driver *driver, uint64_t object)
{
    struct check *check = c->check;
    struct replica *r = NULL;
    for (size_t i = 0, seen = 0; !r && i < check->replicas; i++) {
        if (check->replica[i]->process == c->process && seen++ == c->replicas)
            r = check->replica[i];
    }
    if (!r) {
        r = xcalloc(1, sizeof *r);
        *r = (struct replica){.type = "", .process = c->process, .driver = driver};
        text_copy(c->process->node, r->name, sizeof r->name);
        *ARRAY_ADD(check->replica, check->replicas) = r;
    }
    r->now = (struct replica_position){.object = object};
    *ARRAY_ADD(c->replica, c->replicas) = r;
    return r;
}

void replica_entry_add(struct cursor *c, struct replica *r, struct applied_entry entry)
{
    if (!r->now.next.first)
        r->now.next.first = entry.index;
    r->now.next.index = entry.index;
    if (c->check->is_listing && (!r->entries || r->entry[r->entries - 1].index < entry.index))
        *ARRAY_ADD(r->entry, r->entries) = entry;
}
