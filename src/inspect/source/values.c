#include "program/test_names.h"
#include "source/values.h"

#include <assert.h>
#include <stdlib.h>

#include "failure/failure.h"
#include "source/syntax.h"
#include "source/variables.h"
#include "util/alloc.h"
#include "util/text.h"

#define HITS_MOST 1000 /* of one excerpt's lines; then the replay skips most of the way that is left */
#define PAUSES_MOST 6
#define COPIES_MOST 64 /* of a line in an inlined function */
#define TASKS_KEPT 32
#define STEPS_MOST 3000 /* instructions of a line, with its calls; appending to a vector takes some hundreds at -O0 */

/* What one task saw at its latest visits. */
struct sighting {
    uint64_t task;
    struct excerpt_line guard[EXCERPT_LINES]; /* at the conditions, which it may have passed again since */
    struct excerpt_line line[EXCERPT_LINES];
    struct value read[EXCERPT_VALUES]; /* the values of the place's line */
};

struct request {
    struct excerpt *excerpt;
    struct sites sites; /* those of the place's line, then those of the conditions above it */
    size_t main_sites;
    size_t main;                     /* an index into the excerpt's lines */
    size_t sites_end[EXCERPT_LINES]; /* for each line above it */
    struct sighting *sighting;       /* the most recent first */
    size_t sightings;
    unsigned hits, pauses;
    unsigned failures; /* calls of Fail from the line */
    struct sighting *first_failure;
    size_t anchor_hits;
    unsigned late_visits; /* since the anchor was set */
    uint64_t anchor_task; /* Its sighting is frozen, since it has hit an anchor that names no task. */
    uint64_t resumes;     /* Its points are off until this event. */
    bool is_done;
};

/* A point of the tracer belongs to a site of a request, or else to its anchor. */
struct owner {
    struct request *request;
    struct site *site;
};

struct pass {
    struct inspector *in;
    struct program *program;
    struct variables variables;
    struct request *request;
    size_t requests;
    struct owner *owner; /* by the tag of a point */
    size_t owners;
    uint64_t go_fail, go_panic; /* addresses; 0 in other languages */
    bool needs_arming;
    struct request *decided; /* The task is at the instruction of its decision. */
};

/* ---- tasks and their visits ---- */

/* The event at which the anchor is set. */
static uint64_t anchor_event(const struct excerpt_visit *visit)
{
    return (visit->anchor_from ? visit->anchor_from : visit->event) - 1;
}

static struct sighting *sighting_find(const struct request *q, uint64_t task)
{
    for (size_t i = 0; i < q->sightings; i++)
        if (q->sighting[i].task == task)
            return &q->sighting[i];
    return NULL;
}

/* Moves the task's sighting to the front. A new one takes the place of the oldest. */
static struct sighting *sighting_renew(struct request *q, uint64_t task)
{
    const struct sighting *known = sighting_find(q, task);
    const struct sighting moved = known ? *known : (struct sighting){.task = task};
    q->sightings += !known && q->sightings < TASKS_KEPT;
    const size_t newer = known ? (size_t)(known - q->sighting) : q->sightings - 1;
    memmove(q->sighting + 1, q->sighting, newer * sizeof *q->sighting);
    *q->sighting = moved;
    return q->sighting;
}

static void visit_read(struct pass *p, struct request *q, struct site *site, uint64_t task)
{
    const struct excerpt *x = q->excerpt;
    struct sighting *seen = sighting_renew(q, task);
    if (site >= q->sites.site + q->main_sites) {
        size_t guard = 0;
        while (site >= q->sites.site + q->sites_end[guard])
            guard++;
        assert(guard < q->main);
        seen->guard[guard] = x->line[guard];
        variables_read(&p->variables, site, x->line[guard].number, &seen->guard[guard]);
        return;
    }

    const unsigned line = x->line[q->main].number;
    q->late_visits += p->in->stop->event > anchor_event(&x->visit);
    memcpy(seen->line, seen->guard, q->main * sizeof *seen->line);
    for (size_t i = 0; i < q->main; i++) { /* The condition of a loop is read in its body. */
        if (syntax_is_loop(x->line[i].text) && *x->line[q->main].text == ' ') {
            seen->line[i] = x->line[i];
            variables_read(&p->variables, site, line, &seen->line[i]);
        }
    }
    for (size_t i = q->main; i < x->lines; i++) { /* The later lines continue its statement. */
        seen->line[i] = x->line[i];
        variables_read(&p->variables, site, line, &seen->line[i]);
        if (i == q->main)
            memcpy(seen->read, p->variables.read, sizeof seen->read);
    }
}

/* The line must not be the excerpt's last. */
static bool encloses_next(const struct excerpt_line *line)
{
    return strspn(line[1].text, " ") > strspn(line->text, " ");
}

/* A full screen drops such a guard before the lines below it. */
static bool leaves_early(const struct request *q, const struct excerpt_line *line)
{
    return line < q->excerpt->line + q->main && !encloses_next(line);
}

/* Takes the values of a visit, which may be NULL. A value that the line above has already shown is left out. */
static void request_finish(struct pass *p, struct request *q, const struct sighting *seen)
{
    struct excerpt *x = q->excerpt;
    q->is_done = p->needs_arming = true;
    for (size_t i = 0; seen && i < x->lines; i++) {
        for (const struct excerpt_value *v = seen->line[i].value; v < seen->line[i].value + seen->line[i].values; v++) {
            bool is_repeat = false;
            for (const struct excerpt_line *above = x->line; above < x->line + i; above++)
                for (size_t k = 0; k < above->values && !leaves_early(q, above); k++)
                    is_repeat |= !strcmp(above->value[k].name, v->name) && !strcmp(above->value[k].text, v->text);
            if (!is_repeat || *v->written)
                x->line[i].value[x->line[i].values++] = *v;
        }
    }
}

/* ---- where the running task is ---- */

static bool is_users(const struct stack_frame *f)
{
    return f->frame.line && stack_frame_is_own(f) && !owner_is_library(f->owner);
}

/* `f` is the frame of the failure. */
static void test_find(struct excerpt *x, const struct stack_frame *f, const struct stack_frame *end)
{
    const char *test = x->visit.report ? x->visit.report->test : "";
    while (f < end && !(is_users(f) && function_is_test(f->frame.function, test)))
        f++;
    x->test = f < end ? f->frame : (struct replay_frame){0};
}

/* Whether the running task's stack has the excerpt's line. If so, the excerpt learns what the stack says about it. */
static bool stack_match(struct pass *p, struct excerpt *x)
{
    const struct stack_frame *f;
    const size_t frames = inspector_frames(p->in, false, &f);
    const struct stack_frame *end = f + frames;
    while (f < end && (f->frame.line != x->place.line ||
                       strcmp(text_base_name(f->frame.file), text_base_name(x->place.file)) != 0))
        f++;
    if (f == end)
        return false;

    x->place = f->frame;
    if (x->role == EXCERPT_FAILURE)
        test_find(x, f, end);
    do
        f++;
    while (f < end && !is_users(f));
    if (f < end && !inspector_is_harness(&f->frame, &x->place) && x->role == EXCERPT_FAILURE)
        x->caller = f->frame;
    return true;
}

/* A field of the testing.T whose method Fail has just been called; NULL if it cannot be read. */
static const char *test_text(struct pass *p, const char *field)
{
    struct type *common = type_of_go_name(&p->program->types, "common", "testing");
    struct value v = value_at(common, inspector_argument(p->in, 0));
    const char *text;
    size_t length;
    reader_reset(&p->variables.reader);
    return common && value_field(&p->variables.reader, v, field, &v) &&
                   value_bytes(&p->variables.reader, v, &text, &length)
               ? text
               : NULL;
}

/* Several tests of a table can fail at one line, and one test can fail there several times. The right call is the first
 * after which the test's output has the message. */
static void fail_see(struct pass *p, struct request *q, uint64_t task)
{
    const struct failure_item *report = q->excerpt->visit.report;
    const char *name = report ? test_text(p, "name") : NULL;
    if ((name && strncmp(name, report->test, strlen(report->test)) != 0) || !stack_match(p, q->excerpt))
        return;

    const char *output = report ? test_text(p, "output") : NULL;
    const struct sighting *seen = sighting_find(q, task);
    if (output && strstr(output, report->message))
        request_finish(p, q, seen);
    else if (!q->failures++ && seen)
        q->first_failure = xmemdup(seen, sizeof *seen);
}

/* Several nodes of one process may pass the same instruction between two events. */
static void anchor_count(struct pass *p, struct request *q, uint64_t task)
{
    if (q->anchor_task)
        request_finish(p, q, NULL);
    q->anchor_task = task;
}

static void anchor_see(struct pass *p, struct request *q, uint64_t task)
{
    const struct excerpt_visit *visit = &q->excerpt->visit;
    const bool is_fail = inspector_pc(p->in) == p->go_fail;
    if (!visit->anchor.address) {
        if (is_fail)
            fail_see(p, q, task);
        else if (stack_match(p, q->excerpt)) /* a panic */
            request_finish(p, q, sighting_find(q, task));
    } else if (visit->anchor_number) {
        q->anchor_hits += inspector_pc(p->in) == visit->anchor_pc;
        if (q->anchor_hits == visit->anchor_number && !p->decided && sighting_find(q, task))
            p->decided = q;
        else if (q->anchor_hits == visit->anchor_number)
            request_finish(p, q, sighting_find(q, task));
    } else if (!visit->task) {
        anchor_count(p, q, task);
    } else if (task == visit->task && (!visit->anchor_from || q->late_visits)) {
        request_finish(p, q, sighting_find(q, task));
    }
}

/* ---- the pass ---- */

static void point_add(struct pass *p, struct tracer_point point, struct request *q, struct site *site)
{
    inspector_point(p->in, point, p->owners);
    *ARRAY_ADD(p->owner, p->owners) = (struct owner){q, site};
}

/* Go's test runner prints a failure long after the call that reported it. */
static void points_add(struct pass *p, struct request *q, uint64_t now)
{
    const struct excerpt *x = q->excerpt;
    for (size_t i = 0; i < q->sites.count && now >= q->resumes; i++)
        point_add(p, (struct tracer_point){.address = q->sites.site[i].address}, q, &q->sites.site[i]);
    if (x->visit.anchor.address && now >= anchor_event(&x->visit))
        point_add(p, x->visit.anchor, q, NULL);
    if (x->role != EXCERPT_FAILURE || x->visit.task)
        return;
    point_add(p, (struct tracer_point){.address = p->go_fail}, q, NULL);
    point_add(p, (struct tracer_point){.address = p->go_panic}, q, NULL);
}

/* Sets the points, and returns the next event at which they change. TRACER_NO_EVENT: all requests are done. */
static uint64_t pass_arm(struct pass *p, uint64_t now)
{
    uint64_t next = TRACER_NO_EVENT;
    p->owners = 0;
    inspector_keep_points(p->in, 0);
    for (struct request *q = p->request; q < p->request + p->requests; q++) {
        const struct excerpt_visit *visit = &q->excerpt->visit;
        const bool awaits_anchor = visit->anchor.address && now < anchor_event(visit);
        const uint64_t due = awaits_anchor ? anchor_event(visit) : visit->event;
        if (q->is_done)
            continue;
        if (!visit->is_here)
            points_add(p, q, now);
        if (due < next)
            next = due;
        if (q->resumes > now && q->resumes < next)
            next = q->resumes;
    }
    p->needs_arming = false;
    return next;
}

/* A visit during the pause would be missed, so what was seen before it no longer counts. */
static void request_pause(struct pass *p, struct request *q, uint64_t now)
{
    const uint64_t left = q->excerpt->visit.event - now;
    q->sightings = q->hits = 0;
    q->resumes = left > 1 && ++q->pauses < PAUSES_MOST ? now + left - left / 8 - 1 : TRACER_NO_EVENT;
    p->needs_arming = true;
}

/* An instruction without a line may belong to any statement. */
static bool is_in_statement(struct pass *p, const struct request *q)
{
    const struct excerpt *x = q->excerpt;
    const struct stack_frame *f;
    const size_t frames = inspector_frames(p->in, false, &f);
    for (size_t i = 0; i < frames; i++) {
        const bool is_near = f[i].frame.line >= x->place.line && f[i].frame.line <= x->line[x->lines - 1].number;
        if (is_near && text_is(text_base_name(f[i].frame.file), text_base_name(x->place.file)))
            return true;
    }
    return !frames || !f->frame.line;
}

/* A value may take several writes, so it is read after the whole statement. Another thread could run at an event. */
static bool statement_finish(struct pass *p, const struct request *q)
{
    const uint64_t event = p->in->stop->event, stack = inspector_register(p->in, TRACER_SP);
    inspector_keep_points(p->in, 0);
    for (unsigned i = 0; i < STEPS_MOST && inspector_step(p->in) && p->in->stop->event == event; i++) {
        const bool is_in_callee = inspector_register(p->in, TRACER_SP) < stack;
        if (!is_in_callee && !is_in_statement(p, q))
            return true;
    }
    return false;
}

static void decision_finish(struct pass *p, struct request *q, struct sighting *seen)
{
    assert(seen && !q->is_done);
    if (seen->line[q->main].values && statement_finish(p, q))
        variables_read_written(&p->variables, seen->read, &seen->line[q->main]);
    request_finish(p, q, seen);
    p->decided = NULL;
}

static void hits_handle(struct pass *p, const struct tracer_stop *stop)
{
    const uint64_t task = inspector_task(p->in);
    for (size_t i = 0; i < stop->hits && task; i++) {
        const struct owner owner = p->owner[inspector_hit_tag(p->in, i)];
        struct request *q = owner.request;
        const uint64_t wanted = q->excerpt->visit.task;
        if (q->is_done || q == p->decided)
            continue;
        if (!owner.site)
            anchor_see(p, q, task);
        else if (++q->hits > HITS_MOST)
            request_pause(p, q, stop->event);
        else if (!q->anchor_task && (!wanted || wanted == task))
            visit_read(p, q, owner.site, task);
    }
    if (p->decided)
        decision_finish(p, p->decided, sighting_find(p->decided, task));
}

static void here_read(struct pass *p, struct request *q, const struct tracer_stop *stop, uint64_t task)
{
    const struct excerpt *x = q->excerpt;
    resolve_dwarf_address(p->program, stop->registers.value[TRACER_PC], &q->sites);
    q->main_sites = q->sites.count;
    if (!q->sites.count)
        return;
    variables_add_globals(&p->variables, q->sites.site, x->line[q->main].text);
    visit_read(p, q, q->sites.site, task);
}

static void event_handle(struct pass *p, const struct tracer_stop *stop, bool is_end)
{
    const uint64_t running = inspector_task(p->in);
    for (struct request *q = p->request; q < p->request + p->requests; q++) {
        const struct excerpt_visit *visit = &q->excerpt->visit;
        if (q->is_done || (visit->event > stop->event && !is_end))
            continue;
        if (visit->is_here && running == visit->task)
            here_read(p, q, stop, running);

        const bool has_single_visit = visit->anchor_from && q->late_visits == 1;
        uint64_t task = visit->anchor.address && !has_single_visit ? q->anchor_task : visit->task;
        const bool needs_stack = !visit->task || (q->excerpt->role == EXCERPT_FAILURE && running == visit->task);
        if (needs_stack && !visit->anchor.address && stack_match(p, q->excerpt))
            task = running;

        /* Assertion libraries reformat their messages, so fail_see may not have found the message. */
        const bool has_failed_once = !task && q->failures == 1;
        request_finish(p, q, has_failed_once ? q->first_failure : sighting_find(q, task));
    }
    p->needs_arming = true;
}

static void pass_run(struct pass *p)
{
    const struct tracer_stop *stop = p->in->stop;
    uint64_t until = 0;
    p->needs_arming = true;
    inspector_goto(p->in, 0);
    while (!inspector_is_lost(p->in)) {
        if (p->needs_arming && (until = pass_arm(p, stop->event)) == TRACER_NO_EVENT)
            return;
        if (inspector_next_hit(p->in, until))
            hits_handle(p, stop);
        else if (!inspector_is_lost(p->in))
            event_handle(p, stop, stop->reason == TRACER_END);
    }
}

/* ---- setting up ---- */

/* A line of Go that only calls an inlined function, such as Lock, has a mark in Go's table but no statement in DWARF.
 */
static void marks_add(struct pass *p, const char *file, unsigned line, struct sites *out)
{
    uint64_t address[COPIES_MOST];
    const size_t count = pclntab_addresses(&p->program->go->table, file, line, address, COPIES_MOST);
    for (size_t i = 0; i < count && i < COPIES_MOST; i++)
        resolve_dwarf_address(p->program, address[i], out);
}

static void sites_add(struct pass *p, struct request *q, size_t first, size_t end)
{
    const struct excerpt *x = q->excerpt;
    const size_t before = q->sites.count;
    resolve_dwarf_line(p->program, text_base_name(x->place.file), x->line[first].number, &q->sites);
    if (q->sites.count == before && p->program->go)
        marks_add(p, text_base_name(x->place.file), x->line[first].number, &q->sites);
    for (size_t i = before; i < q->sites.count; i++)
        for (size_t k = 0; k < end; k++)
            if (k >= first || syntax_is_loop(x->line[k].text))
                variables_add_globals(&p->variables, &q->sites.site[i], x->line[k].text);
}

/* Whether each way to the place passes this condition, which may be Rust's `let ... else` or `?`. A way may go past an
 * `else if`, unless it ends in its body. */
static bool is_passed_condition(const struct excerpt_line *line)
{
    const char *text = line->text + strspn(line->text, " ");
    if (syntax_is_condition(text))
        return encloses_next(line) || text_starts(text, "if");
    return text_starts(text, "let ") ? strstr(text, " else {") != NULL : text_ends(text, "?;");
}

/* The start of a loop's line is passed only before the first round, so its values would be out of date. */
static void request_init(struct pass *p, struct request *q, struct excerpt *x)
{
    *q = (struct request){x, .sighting = xcalloc(TASKS_KEPT, sizeof *q->sighting)};
    while (q->main + 1 < x->lines && x->line[q->main].number != x->place.line)
        q->main++;
    if (x->visit.is_here || syntax_is_loop(x->line[q->main].text))
        return;

    sites_add(p, q, q->main, x->lines);
    q->main_sites = q->sites.count;
    for (size_t i = 0; i < q->main; i++) {
        if (is_passed_condition(&x->line[i]))
            sites_add(p, q, i, i + 1);
        q->sites_end[i] = q->sites.count;
    }
    q->is_done = !q->main_sites && x->role != EXCERPT_FAILURE;
}

bool values_read(struct excerpt **x, size_t count, struct inspector *in)
{
    const struct tracer_object *object;
    if (!inspector_knows_tasks(in))
        return true;

    const size_t objects = tracer_objects(in->tracer, &object);
    struct pass *p = xmalloc(sizeof *p);
    *p = (struct pass){in, program_open(object, objects), .request = xcalloc(count, sizeof *p->request)};
    variables_init(&p->variables, p->program, in->tracer, in->store);
    program_read_dwarf(p->program);
    p->go_fail = inspector_go_function(in, "testing.(*common).Fail");
    p->go_panic = inspector_go_function(in, "runtime.gopanic");
    for (; p->requests < count; p->requests++)
        request_init(p, &p->request[p->requests], x[p->requests]);
    pass_run(p);

    const bool is_interrupted = in->has_failed && in->error.exit_code > 128;
    inspector_keep_points(in, 0);
    for (size_t i = 0; i < p->requests; i++) {
        sites_fini(&p->request[i].sites);
        free(p->request[i].sighting);
        free(p->request[i].first_failure);
    }
    variables_fini(&p->variables);
    program_close(p->program);
    free(p->request);
    free(p->owner);
    free(p);
    return !is_interrupted;
}
