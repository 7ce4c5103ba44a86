#include "states/cursor.h"

#include <signal.h>
#include <stdlib.h>
#include <string.h>

#include "replay/stack.h"
#include "util/alloc.h"
#include "util/monotonic.h"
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
        return tracer_read(c->tracer, address, to, size);
    if (p->address != start || p->age != c->age) {
        p->address = start;
        p->age = tracer_read(c->tracer, start, p->byte, PAGE) == PAGE ? c->age : 0;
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

    const size_t files = tracer_objects(c->tracer, &file);
    const uint64_t key =
        files ? map_key(file->path, strlen(file->path)) + file->base + map_key(file->id.byte, file->id.length) : 0;
    for (size_t i = 0; i < check->binaries; i++)
        b = check->binary[i]->key == key ? check->binary[i] : b;
    if (!b) {
        struct pclntab_function f;
        b = xcalloc(1, sizeof *b);
        *b = (struct binary){program_open(file, files), .key = key};
        b->has_registers = b->program->go && pclntab_lookup(&b->program->go->table, "runtime.spillArgs", &f);
        b->has_registers |= b->program->go && b->program->go->table.version >= PCLNTAB_1_18;
        b->driver = driver_of(check->file, b->program);
        *ARRAY_ADD(check->binary, check->binaries) = b;
    }
    map_put(&check->binary_of, c->process->number, b);
    return b;
}

static bool is_late(struct check *check)
{
    if (check->is_interrupted || monotonic_ns() < check->deadline)
        return check->is_interrupted;
    check_gap(check, STATES_TOO_SLOW, check->request->seconds, "");
    check->is_cut_short = true;
    return true;
}

static void failure_note(struct cursor *c, const char *why)
{
    char detail[STATES_PATH];
    snprintf(detail, sizeof detail, "%.40s: %.190s", c->process->node, why);
    if (!is_late(c->check))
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
    if (is_late(check))
        return NULL;

    struct cursor *c = xcalloc(1, sizeof *c);
    const unsigned left = (unsigned)((check->deadline - monotonic_ns()) / 1000000000) + 2;
    const struct tracer_options options = {process->number, run->is_implicit,          .goes_back = goes_back,
                                           .longest = left, .progress = progress_pass, .context = c};
    *c = (struct cursor){check, process, .page = xcalloc(PAGES, sizeof *c->page), .age = 1};
    c->tracer = tracer_open(run->store, run->process, run->processes, &options, &e);
    if (!c->tracer) {
        failure_note(c, e.message);
        interruption_note(c, &e);
        cursor_close(c);
        return NULL;
    }
    c->stop = tracer_stopped(c->tracer);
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
    unwinder_destroy(c->unwinder);
    tracer_close(c->tracer);
    reader_reset(&c->reader);
    free(c->page);
    free(c->point);
    free(c->replica);
    free(c);
}

/* ---- points ---- */

size_t cursor_point(struct cursor *c, enum tracer_point_kind kind, uint64_t address, unsigned length)
{
    const struct tracer_point point = {kind, length, length ? address - address % length : address};
    for (size_t i = 0; kind == TRACER_BREAK && i < c->points; i++) {
        if (c->point[i].kind == TRACER_BREAK && c->point[i].address == address)
            return i;
    }
    ARRAY_GROW(c->point, c->points + 1, c->point_room);
    c->point[c->points] = point;
    c->has_new_points = true;
    return c->points++;
}

void cursor_break(struct cursor *c, uint64_t address)
{
    if (address)
        cursor_point(c, TRACER_BREAK, address, 0);
}

void cursor_keep_points(struct cursor *c, size_t count)
{
    c->has_new_points |= count != c->points;
    c->points = count;
}

bool cursor_is_at_breakpoint(const struct cursor *c)
{
    for (size_t i = 0; i < c->stop->hits; i++) {
        if (c->point[c->stop->hit[i]].kind == TRACER_BREAK)
            return true;
    }
    return false;
}

bool cursor_has_hit(const struct cursor *c, size_t point)
{
    for (size_t i = 0; i < c->stop->hits; i++) {
        if (c->stop->hit[i] == point)
            return true;
    }
    return false;
}

/* ---- moves ---- */

bool cursor_move(struct cursor *c)
{
    struct drd_error e = {0};
    if (!c->stop || is_late(c->check))
        return false;

    const bool has_points = !c->has_new_points || tracer_set_points(c->tracer, c->point, c->points, &e);
    c->has_new_points = false;
    c->stop = has_points ? tracer_continue(c->tracer, TRACER_NO_EVENT, &e) : NULL;
    c->age++;
    reader_reset(&c->reader);
    interruption_note(c, &e);
    if (!has_points || (!c->is_altered && (!c->stop || c->stop->reason == TRACER_DIVERGED)))
        failure_note(c, c->stop ? c->stop->what : e.message);
    return c->stop && c->stop->reason == TRACER_HIT;
}

bool cursor_return(struct cursor *c, size_t bookmark)
{
    struct drd_error e = {0};
    c->stop = is_late(c->check) ? NULL : tracer_return(c->tracer, bookmark, &e);
    interruption_note(c, &e);
    c->age++;
    c->is_altered = false;
    reader_reset(&c->reader);
    return c->stop != NULL;
}

/* Returns the replica that has reached a moment at this hit, if any. */
static struct replica *hit_handle(struct cursor *c)
{
    if (c->observe)
        c->observe(c->context, c);
    struct replica *r = cursor_is_at_breakpoint(c) ? c->binary->driver->hit(c) : NULL;
    if (!r || (!c->check->is_listing && r->now.reached == r->moments))
        return NULL;

    struct moment *m = r->now.is_before_apply ? &r->now.before : &r->now.next;
    m->event = c->stop->event;
    m->pc = cursor_pc(c);
    m->task = cursor_task(c);
    if (c->check->is_listing)
        *ARRAY_ADD(r->moment, r->moments) = *m;
    r->now.is_before_apply = false;
    r->now.reached++;
    return r;
}

struct replica *cursor_advance(struct cursor *c)
{
    struct replica *r = NULL;
    while (!r && c->points && cursor_move(c))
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
