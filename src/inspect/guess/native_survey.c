/* Replays the start of a few processes, and reads each shape whenever a thread sends or waits. One process is followed
 * to its end in leaps, because only the first snapshot shows how the entries are numbered after it. If a leap has
 * passed that snapshot, the process is replayed again. */
#include "guess/native_survey.h"

#include <stdlib.h>
#include <sys/param.h>

#include "probe/libc_calls.h"
#include "tracer/queue.h"
#include "util/alloc.h"

#define CHANGES_ENOUGH 120 /* of commit indexes and lists: 60 entries or more */
#define CHANGES_AFTER_SNAPSHOT 30
#define READINGS_MOST 4000 /* in a row without such a change */
#define ROWS_MOST 12000
#define LEAPS 32       /* through the rest of a long process */
#define NODES_ENOUGH 8 /* processes with a term: five nodes, and some restarts */
#define PROCESSES_MOST 64
#define OBJECTS_MOST 24 /* of one shape in one process */
#define CALLS_ENOUGH 50 /* of an entrance, since the last new object */

#define CLUSTER_LEAST 3
#define STEP_HITS_MOST 100000 /* about 4 s */

struct point {
    struct watched *watched;
    size_t entrance;
    struct expr *node;
    struct sites sites;
    size_t idle_calls;
    bool is_retired;
};

struct survey {
    struct watched *watched;
    size_t count, run;
    size_t processes;
    struct row **row; /* of all shapes, process by process */
    size_t rows;
    struct map nodes; /* the processes that had a term */
    bool has_commits, has_snapshot;
    const struct store_process *followed;
    const struct store_process *missed_in; /* A leap from the event `missed_after` has passed its first snapshot. */
    uint64_t missed_after;
    struct point *point;
    size_t points;
    struct store *store;
    struct read_words words;

    struct surveyed_process {
        const struct store_process *process;
        struct libc_calls libc;
        size_t first_object[SHAPES_MOST], first_row;
        size_t changes, idle_readings;
        uint64_t leap_start, leap_end; /* events */
        uint64_t first_write; /* its event, since the last wait; 0: none. It may send the change through a pipe. */
        bool has_term, has_queue, has_sent;
        size_t step_hits;
    } now;
};

/* ---- entrances ---- */

static void point_mute(const struct point *p, struct tracer *t, bool is_muted)
{
    for (size_t i = 0; i < p->sites.count; i++)
        tracer_mute(t, p->sites.site[i].address, is_muted);
}

static struct object *object_get(struct survey *s, struct watched *w, const struct hit *h, struct value node)
{
    const size_t first = s->now.first_object[w - s->watched];
    for (size_t i = first; i < w->objects; i++) {
        if (w->object[i]->address == node.address && !w->object[i]->is_destroyed)
            return w->object[i];
    }
    if (w->objects - first == OBJECTS_MOST) {
        w->is_made_up = true;
        return NULL;
    }

    for (struct point *p = s->point; p && p < s->point + s->points; p++) {
        if (p->watched != w)
            continue;
        if (p->idle_calls >= CALLS_ENOUGH)
            point_mute(p, h->machine.tracer, false);
        p->idle_calls = 0;
    }
    tracer_queue_while(h->machine.tracer, NULL, 0);
    return object_add(w, (struct object){s->run, h->process->number, node.address, .type = node.type});
}

static void entrance_hit(struct survey *s, struct point *p, struct hit *h)
{
    struct value node;
    if (!p->watched->is_stepped && ++p->idle_calls == CALLS_ENOUGH)
        point_mute(p, h->machine.tracer, true);
    if (!expr_eval(p->node, h->reader, &(struct expr_scope){hit_find, .context = h}, &node) ||
        !value_deref(h->reader, node, &node))
        return;
    struct object *o = object_get(s, p->watched, h, node);
    if (!o)
        return;

    struct entrance_use *use = &o->use[p->entrance];
    const struct entrance *entrance = &p->watched->shape->entrance[p->entrance];
    if (!use->calls)
        *use = (struct entrance_use){.rows = o->rows, .order = o->uses++};
    use->calls++;
    o->is_destroyed = strchr(entrance->function, '~') != NULL;
    if (p->watched->is_stepped && !entrance->is_end && h->site->can_return)
        step_see(p->watched, o, p->entrance, h);
    else
        use->was_nested = true; /* An inlined copy may be anywhere. */
}

/* A probe file needs the node in each function of that name. */
static bool point_fits(const struct point *p, struct program *program, bool is_after)
{
    struct reader *r = xcalloc(1, sizeof *r);
    bool fits = p->node != NULL;
    uint64_t size = 0;
    r->types = &program->types;
    for (size_t i = 0; fits && i < p->sites.count; i++) {
        struct hit h = {.reader = r, .program = program, .site = &p->sites.site[i], .is_after = is_after};
        struct value v;
        fits =
            expr_eval(p->node, r, &(struct expr_scope){hit_find, .context = &h}, &v) && value_deref(r, v, &v) && v.type;
        fits = fits && (!i || v.type->size == size) && (!is_after || h.site->can_return);
        size = fits ? v.type->size : 0;
    }
    reader_reset(r);
    free(r);
    return fits;
}

/* The session keeps a program open while its processes have the same files, and so the sites stay valid. */
static void points_resolve(struct survey *s, struct program *program)
{
    if (map_get(&program->types.known, (uintptr_t)s))
        return;
    map_put(&program->types.known, (uintptr_t)s, &type_opaque);
    for (struct point *p = s->point; p && p < s->point + s->points; p++) {
        const struct entrance *entrance = &p->watched->shape->entrance[p->entrance];
        sites_fini(&p->sites);
        resolve_place(program, entrance->function, NULL, NULL, &p->sites);
        if (!point_fits(p, program, entrance->is_after))
            sites_fini(&p->sites);
    }
}

/* ---- readings ---- */

static bool has_risen(const struct watched *w, const struct object *o, enum meaning m)
{
    for (const struct layout_field *f = NULL; o->rows > 1 && (f = layout_next(&w->shape->layout, m, f));) {
        const int64_t before = row_value(w, o->row[o->rows - 2], f);
        const int64_t now = row_value(w, o->row[o->rows - 1], f);
        if (before >= -1 && now > before && now > 0 && now < TERM_MOST)
            return true;
    }
    return false;
}

/* Whether a list has lost entries from its start. */
static bool is_compacted(const struct watched *w, const struct object *o)
{
    for (size_t i = 0; o->rows > 1 && i < w->extents; i++) {
        const struct extent *x = &w->extent[i];
        const struct view *before = row_view(w, o->row[o->rows - 2], x);
        const struct view *now = row_view(w, o->row[o->rows - 1], x);
        if (x->fits > 2 * x->misses && before->length > 2 && now->front != before->front)
            return true;
    }
    return false;
}

/* Returns whether a node has taken a snapshot. */
static bool objects_read(struct survey *s, const struct hit *h)
{
    bool has_new_term = false;
    bool has_new_commit = false;
    bool has_new_entry = false;
    bool has_snapshot = false;
    s->words.count = 0;
    s->words.is_incomplete = false;
    for (struct watched *w = s->watched; w < s->watched + s->count; w++) {
        for (size_t i = s->now.first_object[w - s->watched]; i < w->objects; i++) {
            struct object *o = w->object[i];
            struct row *row = o->is_destroyed ? NULL : row_read(w, o, h, &s->words);
            if (!row)
                continue;
            row->event = s->now.first_write ?: h->event;
            *ARRAY_ADD(s->row, s->rows) = row;
            has_new_term |= has_risen(w, o, MEANS_TERM);
            has_new_commit |= has_risen(w, o, MEANS_COMMIT);
            has_new_entry |= has_risen(w, o, MEANS_LOG) || has_risen(w, o, MEANS_LAST);
            has_snapshot |= is_compacted(w, o);
            if (has_new_term || has_new_commit || has_new_entry)
                memset(o->idle_changes, 0, sizeof o->idle_changes);
        }
    }
    s->has_commits |= has_new_commit;
    s->now.has_term |= has_new_term || has_new_commit;
    s->now.changes += has_new_commit || has_new_entry;
    s->now.idle_readings = has_new_term || has_new_commit || has_new_entry ? 0 : s->now.idle_readings + 1;
    return has_snapshot;
}

/* An idle node makes most of the calls, and need not stop at them. */
static void queue_set(struct survey *s, struct tracer *t)
{
    for (size_t i = 0; !s->now.has_queue && i < s->now.libc.sites.count; i++)
        tracer_queue_allow(t, s->now.libc.sites.site[i].address);
    s->now.has_queue = true;
    const bool may_queue = s->now.idle_readings && !s->words.is_incomplete;
    tracer_queue_while(t, may_queue ? s->words.word : NULL, s->words.count);
}

static enum session_next leap(struct survey *s, const struct hit *h, uint64_t event)
{
    s->now.leap_start = h->event;
    s->now.leap_end = event;
    tracer_queue_while(h->machine.tracer, NULL, 0);
    session_mute_until(h->session, s, event);
    return event < h->process->events ? SESSION_GO_ON : SESSION_LEAVE;
}

/* Decides after a reading whether to read on, to leap, or to leave the process. */
static enum session_next course_choose(struct survey *s, const struct hit *h, bool has_snapshot)
{
    struct surveyed_process *p = &s->now;
    const uint64_t stride = MIN(h->process->events / LEAPS, (h->process->events - h->event) / 2);
    const bool has_leapt = p->leap_end != 0;
    p->leap_end = 0;
    if (has_snapshot && !s->has_snapshot && has_leapt && !s->missed_in) {
        s->missed_in = h->process;
        s->missed_after = p->leap_start;
        return SESSION_LEAVE;
    }
    if (has_snapshot && !s->has_snapshot) {
        s->has_snapshot = true;
        p->changes = MIN(p->changes, CHANGES_ENOUGH - CHANGES_AFTER_SNAPSHOT);
    }

    const bool has_enough = p->changes >= CHANGES_ENOUGH;
    if (!has_enough && p->idle_readings < READINGS_MOST)
        return SESSION_GO_ON;
    if (s->missed_in == h->process && !s->has_snapshot)
        return h->event < s->missed_after ? leap(s, h, s->missed_after) : SESSION_GO_ON;
    if (has_enough && !s->followed)
        s->followed = h->process;
    if (has_enough && (s->has_snapshot || s->followed != h->process))
        return SESSION_LEAVE;
    return leap(s, h, h->event + stride + 1);
}

static enum session_next hit(void *context, void *cookie, struct hit *h, struct drd_error *e)
{
    struct survey *s = context;
    struct surveyed_process *p = &s->now;
    (void)e;
    if (p->process->forked && map_get(&s->nodes, p->process->parent)) /* It has only a copy of a node. */
        return SESSION_LEAVE;
    if (cookie != s) {
        entrance_hit(s, cookie, h);
        return s->watched->is_stepped && ++p->step_hits > STEP_HITS_MOST ? SESSION_LEAVE : SESSION_GO_ON;
    }

    if (h->event < p->leap_end || tracer_hit_was_queued(h->machine.tracer))
        return SESSION_GO_ON;

    libc_calls_advance(&p->libc, h);
    const enum libc_call call = libc_call_at(&p->libc, h);
    p->has_sent |= call == LIBC_SENDS;
    if (call == LIBC_EXITS || s->rows - p->first_row > ROWS_MOST)
        return SESSION_LEAVE;
    if (call < LIBC_SLEEPS) {
        p->first_write = p->first_write ?: h->event;
        return SESSION_GO_ON;
    }
    const bool has_snapshot = objects_read(s, h);
    p->first_write = 0;
    queue_set(s, h->machine.tracer);
    return course_choose(s, h, has_snapshot);
}

/* ---- processes ---- */

static void steps_add(const struct survey *s, struct session *session)
{
    s->watched->highest_term = 0;
    for (struct point *p = s->point; p && p < s->point + s->points; p++) {
        const struct entrance *entrance = &p->watched->shape->entrance[p->entrance];
        for (size_t i = 0; !entrance->is_after && i < p->sites.count; i++) {
            session_add(session, &p->sites.site[i], false, p);
            if (p->sites.site[i].can_return && !entrance->is_end)
                session_add(session, &p->sites.site[i], true, p);
        }
    }
}

static bool begin(void *context, struct session *session, struct program *program, const struct store_process *process,
                  struct drd_error *e)
{
    struct survey *s = context;
    (void)e;
    s->now = (struct surveyed_process){process, .first_row = s->rows};
    s->processes++;
    const bool has_enough = (s->nodes.count >= NODES_ENOUGH && s->has_commits) || s->processes > PROCESSES_MOST;
    if (has_enough && process != s->missed_in)
        return true;

    program_read_dwarf(program);
    for (size_t i = 0; i < s->count; i++) {
        s->now.first_object[i] = s->watched[i].objects;
        if (s->watched[i].shape->is_global)
            object_add(&s->watched[i], (struct object){s->run, .process = process->number});
    }
    points_resolve(s, program);
    session_await_libraries(session);
    if (s->watched->is_stepped) {
        steps_add(s, session);
        return true;
    }
    for (struct point *p = s->point; p && p < s->point + s->points; p++) {
        p->idle_calls = 0;
        for (size_t i = 0; !p->is_retired && i < p->sites.count; i++)
            session_add(session, &p->sites.site[i], p->watched->shape->entrance[p->entrance].is_after, p);
    }
    libc_calls_init(&s->now.libc, program, s->store, process->number);
    session_add_all(session, &s->now.libc.sites, false, s);
    return true;
}

/* Whether the latest object had a term, and passed an entrance only once, and at its start. */
static bool has_rare_entrance(const struct watched *w)
{
    const struct object *o = w->objects ? w->object[w->objects - 1] : NULL;
    for (size_t i = 0; o && o->term_address && i < w->shape->entrances; i++) {
        if (o->use[i].calls == 1 && !o->use[i].rows)
            return true;
    }
    return false;
}

/* Even a muted site may cost a trap at each call. So later processes go without the frequent entrances. */
static void end(void *context)
{
    struct survey *s = context;
    if (s->now.has_term)
        map_put(&s->nodes, s->now.process->number, s);
    bool is_node_found = false; /* by the point's shape, or by a better one */
    for (size_t i = 0; s->now.has_term && i < s->points; i++) {
        is_node_found = is_node_found || has_rare_entrance(s->point[i].watched);
        s->point[i].is_retired |= is_node_found && s->point[i].idle_calls >= CALLS_ENOUGH;
    }
    const bool is_closed = s->now.libc.sites.count && !s->now.has_sent && !s->now.libc.has_threads;
    for (size_t i = 0; is_closed && i < s->count; i++)
        s->watched[i].needs_steps |= s->watched[i].objects - s->now.first_object[i] >= CLUSTER_LEAST;
    libc_calls_fini(&s->now.libc);
}

static bool process_repeat(struct survey *s, const struct probe_run *run, const struct session_client *client,
                           struct drd_error *e)
{
    size_t kept = 0;
    for (size_t i = 0; i < s->rows; i++) {
        struct object *o = s->row[i]->object;
        o->is_read_again = o->process == s->missed_in->number;
        if (!o->is_read_again)
            s->row[kept++] = s->row[i];
    }
    s->rows = kept;
    s->has_snapshot = false;
    return session_run_one(run, s->missed_in, client, e);
}

/* Time stamps lag, so only the timeline shows which node had a term first. It is read until one process is left. */
static void rows_order(const struct survey *s)
{
    struct map pending = {0}; /* by process: its next place in s->row */
    for (size_t i = s->rows; i-- > 0;) {
        s->row[i]->order = s->rows + i;
        map_put(&pending, s->row[i]->object->process, &s->row[i]);
    }

    struct timeline *t = timeline_open(s->store, NULL);
    struct trace_event event;
    for (size_t order = 0; t && pending.count > 1 && timeline_next(t, &event, NULL) > 0;) {
        for (struct row **at; (at = map_get(&pending, event.process)) && (*at)->event <= event.sequence + 1;) {
            (*at++)->order = order++;
            if (at < s->row + s->rows && (*at)->object->process == event.process)
                map_put(&pending, event.process, at);
            else
                map_remove(&pending, event.process);
        }
    }
    timeline_close(t);
    map_fini(&pending);
}

bool native_survey(struct watched *watched, size_t count, const struct probe_request *r, size_t run, const bool *wanted,
                   struct drd_error *e)
{
    struct survey s = {watched, count, run, .store = r->store};
    for (struct watched *w = watched; w < watched + count; w++) {
        for (size_t i = 0; i < w->shape->entrances; i++) {
            struct expr *node = expr_parse(&(const char *){w->shape->entrance[i].node}, NULL);
            *ARRAY_ADD(s.point, s.points) = (struct point){w, i, .node = node};
        }
    }

    const struct probe_run replay = {r->store, r->process, r->processes, .is_implicit = r->is_implicit};
    const struct session_client client = {&s, begin, hit, .end = end};
    const bool has_run =
        session_run(&replay, wanted, &client, e) && (!s.missed_in || process_repeat(&s, &replay, &client, e));
    for (size_t i = 0; i < s.points; i++) {
        expr_free(s.point[i].node);
        sites_fini(&s.point[i].sites);
    }
    rows_order(&s);
    free(s.row);
    free(s.point);
    map_fini(&s.nodes);
    return has_run;
}
