#include "views/log_story.h"

#include <stdlib.h>
#include <sys/param.h>
#include <sys/wait.h>

#include "incident/incident.h"
#include "log/words.h"
#include "protocol/fact_words.h"
#include "sources/probed.h"
#include "trace/schedule.h"
#include "raft/lives.h"
#include "util/alloc.h"
#include "util/search.h"
#include "util/text.h"
#include "views/event_text.h"
#include "views/log_kinds.h"
#include "views/log_lines.h"
#include "views/log_operations.h"
#include "views/show.h"

#define WAITING_MAX 100000 /* rows; bounds the memory */
#define QUOTE 48
#define GROUP_LABEL (RAFT_NODE_NAME + 4)

/* A step is finished some time after it began. Other rows wait, so that all are printed in their order. */
struct waiting_row {
    uint64_t order; /* of the fact before it */
    struct log_row row;
    struct log_item item; /* for a listener */
};

struct ending {
    const struct store_process *process;
    uint64_t time; /* of its last event, or of the later signal that killed it */
};

struct teller {
    const struct log_story *story;
    const struct run_view *run;
    const struct step_names *names;
    struct steps *steps;
    const struct log_listener *listener; /* NULL: the rows are printed */
    struct log_lines lines;
    struct log_rows rows;
    struct log_operations operations;
    struct waiting_row *waiting;
    size_t first_waiting, waitings, capacity;

    bool *is_node;    /* as run_view.process */
    bool *is_child;   /* likewise: it only inherited the name of a node, so its start and exit are not the node's */
    bool *is_running; /* likewise: the pass is between its first and its last event */
    uint64_t *latest; /* likewise: the time of its latest event in the pass */
    struct ending *ending; /* by their times */
    size_t endings, ended;

    uint64_t order;
    bool has_begun, has_ended;
    uint64_t first_order, last_order; /* of the steps in the range */
    uint64_t cause_order;
    struct map in_chain; /* the orders of the steps that `drd explain` names, which are never folded away */
    bool event_has_row;
    struct flow_at last_note;
    bool has_group_labels;
    FILE *memory; /* for the row at hand */
    char *text;
    size_t size;
};

/* ---- rows ---- */

static char *memory_take(struct teller *t)
{
    fflush(t->memory);
    char *text = xstrndup(t->text, t->size);
    rewind(t->memory);
    return text;
}

static void waiting_release(struct teller *t, uint64_t before)
{
    while (t->first_waiting < t->waitings && t->waiting[t->first_waiting].order < before) {
        struct waiting_row *w = &t->waiting[t->first_waiting++];
        if (t->listener) {
            w->item.text = w->row.text;
            t->listener->item(t->listener->context, &w->item);
            free(w->row.name);
            free(w->row.text);
        } else {
            log_rows_add(&t->rows, w->row);
        }
    }
    if (t->first_waiting == t->waitings)
        t->first_waiting = t->waitings = 0;
}

static void waiting_add(struct teller *t, struct log_row row, struct log_item item)
{
    if (t->waitings == WAITING_MAX) {
        steps_finish(t->steps);
        waiting_release(t, UINT64_MAX);
    }
    ARRAY_GROW(t->waiting, t->waitings + 1, t->capacity);
    t->waiting[t->waitings++] = (struct waiting_row){t->order, row, item};
}

static bool folds(const struct teller *t)
{
    return !t->listener && !t->story->kinds && !t->story->grep;
}

static bool is_selected(const struct teller *t, uint32_t process, int node)
{
    return step_view_selects(t->story->view, t->story->node, t->story->nodes, process, node);
}

static bool is_wanted(const struct log_story *s, unsigned kinds, uint64_t time)
{
    const bool is_early = s->from.given && !s->from.is_event && time < s->from.at.time;
    const bool is_late = s->to.given && !s->to.is_event && time > s->to.at.time;
    return !is_early && !is_late && (!s->kinds || s->kinds & kinds);
}

/* `step` is NULL for another row. */
static struct log_row row_make(struct teller *t, const struct step_at *at, const struct raft_step *step,
                               const char *text)
{
    const int node = step ? step->node : -1;
    char name[STEP_NAME_SIZE];
    if (!t->story->json)
        return (struct log_row){xstrdup(step_name(t->names, node, at, name)), xstrdup(text),
                                .time = run_view_since(t->run, at->time)};

    struct json_writer j;
    jw_init(&j, t->memory);
    jw_object(&j);
    step_event_json(t->story->view, node, at, &j);
    if (step)
        step_json(t->story->view, step, &j);
    else
        jw_put_string(&j, "text", text);
    jw_end(&j);
    return (struct log_row){.text = memory_take(t)};
}

enum weight { IS_PLAIN, IS_LANDMARK, MAY_REPEAT, IS_STATE, IS_OUTPUT };

/* Adds a row that is no step. */
static void note_add(struct teller *t, const struct flow_at *at, unsigned kinds, enum weight weight,
                     struct log_item item)
{
    const char *text = item.text;
    const struct log_story *s = t->story;
    const bool is_in_range = t->has_begun && !t->has_ended && is_wanted(s, kinds, at->time);
    /* The recorder's faults concern every node. */
    if (!is_in_range || (at->process && !is_selected(t, at->process, -1)) || (s->grep && !strstr(text, s->grep)))
        return;

    item.at = (struct step_at){at->process, 0, at->thread, at->sequence, at->time, t->order};
    item.is_landmark = weight == IS_LANDMARK;
    struct log_row row = row_make(t, &item.at, NULL, text);
    row.is_landmark = item.is_landmark;
    row.is_state = weight == IS_STATE;
    if ((weight == MAY_REPEAT || weight == IS_STATE) && folds(t))
        row.shape = map_pair_key(at->process, map_text_key(text));
    if (weight == IS_OUTPUT && folds(t) && !s->json && t->names->model->nodes)
        row.shape = map_pair_key(at->process, log_template_read(text).shape);
    t->event_has_row = true;
    t->last_note = *at;
    waiting_add(t, row, item);
}

/* ---- steps ---- */

static bool says_nothing_new(const struct teller *t, const struct raft_step *step)
{
    if (step->at.order == t->first_order || step->at.order == t->last_order || step->at.order == t->cause_order)
        return false;
    if (step->kind == STEP_START) /* The start of a process has its own row. */
        return !step->after.term && !raft_shared_is(&t->names->model->shared, step->at.process);
    if (map_get(&t->in_chain, step->at.order))
        return false;
    if (step_only_repeats_members(step))
        return true;
    return folds(t) && log_is_plain_receipt(step) && is_selected(t, step->sent_at.process, step->sender);
}

static bool has_group_labels(const struct raft_model *m)
{
    size_t groups = 0;
    for (size_t i = 0; i < m->clusters; i++)
        groups += m->cluster[i].named_group != 0;
    return groups > 1;
}

/* A server may be in several groups under one name. Returns the length. */
static size_t group_label_write(const struct teller *t, int node, char out[GROUP_LABEL])
{
    const struct raft_model *m = t->names->model;
    const struct raft_cluster *c = &m->cluster[m->node[node].cluster];
    if (!t->has_group_labels || !c->named_group)
        return 0;
    if (*c->id)
        return (size_t)snprintf(out, GROUP_LABEL, "[%s] ", c->id);
    return (size_t)snprintf(out, GROUP_LABEL, "[group %u] ", (unsigned)c->named_group);
}

/* A process starts with a state in one event, so the step replaces the row of that start. Returns the row's text,
 * which the caller frees, or NULL. */
static char *start_row_take(struct teller *t, const struct raft_step *step)
{
    if (step->kind != STEP_START || !step->after.term || t->story->json || t->story->grep)
        return NULL;
    for (size_t i = t->first_waiting; i < t->waitings; i++) {
        const struct waiting_row w = t->waiting[i];
        if (w.item.kind != LOG_ITEM_START || w.order + 1 != step->at.order || w.item.at.process != step->at.process)
            continue;
        memmove(&t->waiting[i], &t->waiting[i + 1], (--t->waitings - i) * sizeof w);
        free(w.row.name);
        return w.row.text;
    }
    return NULL;
}

static void step_see(void *context, const struct raft_step *step)
{
    struct teller *t = context;
    const struct log_story *s = t->story;
    const bool is_in_range = step->at.order >= t->first_order && step->at.order <= t->last_order;
    char text[GROUP_LABEL + STEP_TEXT_SIZE + 16], state[STEP_TEXT_SIZE];
    waiting_release(t, step->at.order - 1); /* The row of the step's own event waits for start_row_take. */
    if (!is_in_range || !is_wanted(s, log_kinds_of(step), step->at.time) ||
        (size_t)step->node >= t->names->model->nodes)
        return;
    if (!is_selected(t, step->at.process, step->node) || says_nothing_new(t, step))
        return;

    const size_t label = group_label_write(t, step->node, text);
    char *start = start_row_take(t, step);
    waiting_release(t, step->at.order);
    if (start)
        snprintf(text + label, STEP_TEXT_SIZE, "%s as %s", start, step_state_text(&step->after, state));
    else
        step_story_text(t->names, step, text + label);
    free(start);
    const bool is_cause = step->at.order == t->cause_order;
    if (is_cause)
        text_appendf(text, sizeof text, "  <-- %s", raft_classes[s->view->cause->class].id);
    if (!text[label] || (s->grep && !strstr(text, s->grep)))
        return;

    const uint64_t shape = is_cause ? 0 : log_shape_of(step);
    if (t->listener) {
        t->listener->item(t->listener->context, &(struct log_item){LOG_ITEM_STEP, !shape, text, step, .at = step->at});
        return;
    }
    struct log_row row = row_make(t, &step->at, step, text);
    row.is_landmark = !shape;
    row.is_step = folds(t) && !s->json;
    row.shape = folds(t) && !map_get(&t->in_chain, step->at.order) ? shape : 0;
    if (row.shape && !s->json) {
        const size_t timer = step_has_timer(step) ? strlen(step_timer_text(t->names, step, text)) : 0;
        row.preface = label + (timer ? timer + strlen("; ") : 0);
    }
    log_rows_add(&t->rows, row);
}

/* ---- processes ---- */

static bool is_node(const struct teller *t, uint32_t process)
{
    const struct store_process *p = run_view_process(t->run, process);
    return p && t->is_node[p - t->run->process] && !t->is_child[p - t->run->process];
}

static int end_order(const void *a, const void *b)
{
    const struct ending *x = a, *y = b;
    return NUMBER_ORDER(x->time, y->time);
}

static bool has_sigkill(const struct store_process *p)
{
    return p->status >= 0 && WIFSIGNALED(p->status) && WTERMSIG(p->status) == SIGKILL;
}

/* A process has no event for SIGKILL, and may have waited for long. Only the sender's call shows the time. */
static void endings_date(struct teller *t)
{
    struct incidents *all = NULL;
    for (struct ending *end = t->ending; t->ending && end < t->ending + t->endings; end++) {
        const struct store_process *p = end->process;
        if (!has_sigkill(p) && !(t->listener && p->status < 0)) /* The latter is too common for a pass in drd log. */
            continue;
        all = all ?: incidents_read(t->run->run, NULL, false, NULL);
        const struct incident *i = all ? incidents_end_of(all, p) : NULL;
        if (i && i->signal && i->at.time > p->end)
            end->time = i->at.time;
    }
    incidents_free(all);
}

/* The command and the selected processes count as nodes. */
static void nodes_find(struct teller *t)
{
    const struct raft_model *m = t->names->model;
    t->is_node = xcalloc(t->run->count + 1, sizeof *t->is_node);
    t->is_running = xcalloc(t->run->count + 1, sizeof *t->is_running);
    t->latest = xcalloc(t->run->count + 1, sizeof *t->latest);
    t->is_child = xcalloc(t->run->count + 1, sizeof *t->is_child);
    for (const struct raft_process *r = m->process; r < m->process + m->processes; r++) {
        const struct store_process *p = run_view_process(t->run, r->number);
        if (p && r->node >= 0 && m->node[r->node].speaks)
            t->is_node[p - t->run->process] = true;
    }
    for (size_t i = 0; i < t->run->count; i++) {
        const struct store_process *p = &t->run->process[i];
        const bool is_asked_for = t->listener ? t->listener->is_node(t->listener->context, p->number)
                                              : t->story->nodes && is_selected(t, p->number, -1);
        const bool is_command = !p->parent || (p->same_pid && is_node(t, p->parent));
        t->is_node[i] |= p->number && (!store_process_is_helper(p) || is_command || is_asked_for);
        const struct store_process *parent = p->parent ? run_view_process(t->run, p->parent) : NULL;
        if (parent && text_is(parent->node, p->node) && parent->incarnation == p->incarnation)
            t->is_child[i] = !p->same_pid || t->is_child[parent - t->run->process];
        if (t->is_node[i] && p->end && p->events && !show_successor(t->run, p))
            *ARRAY_ADD(t->ending, t->endings) = (struct ending){p, p->end};
    }
    endings_date(t);
    if (t->endings)
        qsort(t->ending, t->endings, sizeof *t->ending, end_order);
}

static bool detaches(const struct teller *t, const struct store_process *p)
{
    for (const struct store_process *child = p + 1; child < t->run->process + t->run->count; child++) {
        if (raft_life_detaches(p, child) && t->is_node[child - t->run->process] && !show_successor(t->run, child))
            return true;
    }
    return false;
}

/* A killed process has no event for its end, so the row has the name of its last event. The causal order may have given
 * that event a later time than its stamp, and no process ends before its events. */
static void end_add(struct teller *t, const struct ending *end)
{
    const struct store_process *p = end->process;
    char text[SHOW_STATUS] = "ends after this event";
    struct log_item item = {LOG_ITEM_EXIT, .text = text};
    if (detaches(t, p))
        text_copy("detaches, and runs on in the background", text, sizeof text);
    else if (has_sigkill(p) && end->time == p->end)
        text_copy("is killed by signal 9 after this event", text, sizeof text);
    else if (p->status >= 0)
        text_end(p->status, text, sizeof text);
    else if (show_is_killed(t->run, p))
        text_copy("is killed by DRD after this event", text, sizeof text);
    else
        item.kind = LOG_ITEM_LAST_EVENT;
    const uint64_t time = MAX(end->time, t->latest[p - t->run->process]);
    note_add(t, &(struct flow_at){p->number, p->events - 1, time, 0}, LOG_KIND(EXIT), IS_LANDMARK, item);
}

/* The causal order may put the events of a process after the time of its end. That end then waits for them. */
static void ends_add(struct teller *t, uint64_t before)
{
    for (size_t i = t->ended; i < t->endings && t->ending[i].time < before; i++) {
        const struct ending end = t->ending[i];
        if (t->is_running[end.process - t->run->process] && before != UINT64_MAX)
            continue;
        t->ending[i] = t->ending[t->ended];
        t->ending[t->ended++] = end;
        if (is_node(t, end.process->number))
            end_add(t, &end);
    }
}

static void line_see(void *context, const struct flow_at *at, const char *line)
{
    char *text = xasprintf("| %s", line);
    note_add(context, at, LOG_KIND_OUTPUT, IS_OUTPUT, (struct log_item){LOG_ITEM_OUTPUT, .text = text});
    free(text);
}

/* ---- the pass ---- */

/* Events print starts and faults themselves if --kind selects them, so these rows have no kind. */
static void incident_add(struct teller *t, const struct raft_fact *f)
{
    const bool is_start = f->kind == RAFT_FACT_START && !*f->self && is_node(t, f->process);
    if (!is_start && f->kind != RAFT_FACT_FAULT && f->kind != RAFT_FACT_WRITE_FAILED && f->kind != RAFT_FACT_TEXT)
        return;

    enum weight weight = MAY_REPEAT;
    if (is_start || (f->kind == RAFT_FACT_FAULT && !f->process))
        weight = IS_LANDMARK;
    else if (f->kind == RAFT_FACT_FAULT && (f->fault == FAULT_CUT || f->fault == FAULT_HEAL))
        weight = IS_STATE; /* Each connection reports it. */
    struct sentence says;
    char text[SENTENCE_MAX];
    sentence_begin(&says);
    fact_say(f, fact_peer(f), FACT_LINE, &says);
    struct log_item item = {is_start ? LOG_ITEM_START : LOG_ITEM_FAULT,
                            .text = sentence_text(&says, text, sizeof text)};
    if (f->kind == RAFT_FACT_TEXT)
        item.kind = LOG_ITEM_OUTPUT;
    note_add(t, &(struct flow_at){f->process, f->sequence, f->time, f->thread},
             f->kind == RAFT_FACT_WRITE_FAILED ? LOG_KIND(WRITE_FAILED) : 0, weight, item);
}

/* Negative if the fact comes before the bound, 0 if the bound names it, and positive after it. */
static int bound_compare(const struct log_bound *b, const struct raft_fact *f)
{
    if (!b->is_event || f->process != b->at.process || f->sequence < b->at.sequence)
        return -1;
    if (f->sequence > b->at.sequence)
        return 1;
    const uint32_t part = f->part ? f->part : 1;
    return b->at.part ? NUMBER_ORDER(part, b->at.part) : 0;
}

static void range_begin(struct teller *t, uint64_t order)
{
    t->first_order = t->has_begun ? t->first_order : order;
    t->has_begun = true;
}

static void range_end(struct teller *t, uint64_t order)
{
    t->last_order = t->has_ended ? t->last_order : order;
    t->has_ended = true;
}

/* `step` contains the fact at hand, and may be NULL. */
static void chain_see(struct teller *t, const struct step_at *step)
{
    const struct step_view *view = t->story->view;
    if (step && view->cause->at.order == t->order)
        t->cause_order = step->order;
    const struct cause *cause = view->conclusion ? &view->conclusion->verdict.cause : NULL;
    for (size_t i = 0; step && cause && i < cause->steps; i++) {
        if (cause->step[i].at.order == t->order)
            map_put(&t->in_chain, step->order, t);
    }
}

static void fact_see(void *context, const struct raft_observation *seen)
{
    struct teller *t = context;
    const struct log_story *s = t->story;
    const struct step_at *owner = steps_owner(t->steps);
    ends_add(t, seen->fact->time);
    if (bound_compare(&s->from, seen->fact) >= 0)
        range_begin(t, owner ? owner->order : seen->model->facts);
    if (owner && owner->order < t->first_order && !bound_compare(&s->from, seen->fact))
        t->first_order = owner->order;
    if (bound_compare(&s->to, seen->fact) > 0)
        range_end(t, t->order);
    incident_add(t, seen->fact);

    t->order = seen->model->facts;
    if (t->listener)
        t->listener->fact(t->listener->context, seen, owner);
    t->event_has_row |= owner != NULL;
    const struct store_process *speaker =
        owner && seen->fact->message ? run_view_process(t->run, owner->process) : NULL;
    if (speaker) /* A script has started the server. */
        t->is_child[speaker - t->run->process] = false;
    if (s->view->cause)
        chain_see(t, steps_around(t->steps, seen));
    if (s->to.at.part && !bound_compare(&s->to, seen->fact))
        range_end(t, t->order);
}

/* A fault inside a process, and an event that the user named, are printed as events. */
static void event_add(struct teller *t, const struct trace_event *event)
{
    const bool is_fault = event->code == TRACE_HOLD && event->field[0] == HOLD_FAULT;
    const bool is_named = log_bound_is(&t->story->from, event) || log_bound_is(&t->story->to, event);
    if (!is_fault && (!is_named || t->event_has_row))
        return;

    const struct flow_at at = flow_at(event);
    event_line(event, QUOTE, t->memory);
    char *text = memory_take(t);
    note_add(t, &at, is_fault ? LOG_KIND(FAULT) : 0, is_fault ? IS_LANDMARK : IS_PLAIN,
             (struct log_item){is_fault ? LOG_ITEM_FAULT : LOG_ITEM_NAMED, .text = text});
    free(text);
}

static void listener_row_add(struct teller *t, const struct trace_event *event)
{
    const struct flow_at at = flow_at(event);
    const char *text = t->listener->event_text(t->listener->context, event);
    if (!text || (t->last_note.process == at.process && t->last_note.sequence == at.sequence))
        return;
    for (size_t i = t->ended; i < t->endings && is_node(t, at.process); i++) {
        if (t->ending[i].process->number == at.process && t->ending[i].process->events == at.sequence + 1)
            return; /* The row of its end has that name. */
    }
    event_line(event, QUOTE, t->memory);
    char *line = memory_take(t);
    note_add(t, &at, 0, IS_PLAIN, (struct log_item){LOG_ITEM_NAMED, .text = *text ? text : line});
    free(line);
}

static void operations_add_rows(struct teller *t, const struct trace_event *event)
{
    const struct flow_at at = flow_at(event);
    char text[OPERATION_WORDS];
    for (const struct operation *op; (op = log_operations_next(&t->operations, &at));)
        note_add(t, &at, LOG_KIND(RESULT), IS_OUTPUT,
                 (struct log_item){LOG_ITEM_OPERATION, .text = operation_words(op, text), .op = op});
}

static bool event_see(void *context, const struct trace_event *event)
{
    struct teller *t = context;
    const struct log_story *s = t->story;
    const struct store_process *p = run_view_process(t->run, event->process);
    ends_add(t, event->time);
    if (p) {
        t->is_running[p - t->run->process] = event->sequence + 1 < p->events;
        t->latest[p - t->run->process] = event->time;
    }
    if (log_bound_is(&s->from, event))
        range_begin(t, t->order + 1);
    log_lines_see(&t->lines, event, p && t->is_node[p - t->run->process]);
    if (p && event->sequence + 1 == p->events)
        log_lines_end(&t->lines, p->number);
    operations_add_rows(t, event);
    event_add(t, event);
    if (t->listener)
        listener_row_add(t, event);
    t->event_has_row = false;

    const bool is_late = s->to.given && !s->to.is_event && event->time > s->to.at.time;
    if (s->event_print && !is_late) {
        s->event_print(s->context, event, t->memory);
        if (ftell(t->memory))
            waiting_add(t, (struct log_row){.text = memory_take(t)}, (struct log_item){0});
    }
    if (log_bound_is(&s->to, event) || is_late)
        range_end(t, t->order);
    return !t->has_ended && !ferror(stdout);
}

static bool story_read(const struct log_story *story, const struct log_listener *listener, uint64_t *rows,
                       struct drd_error *e)
{
    struct teller t = {story,
                       story->view->run,
                       &story->view->names,
                       steps_create(step_see, &t),
                       listener,
                       .rows.style = story->style,
                       .has_begun = !story->from.is_event,
                       .first_order = story->from.is_event ? UINT64_MAX : 0,
                       .last_order = UINT64_MAX};
    t.memory = xopen_memstream(&t.text, &t.size);
    log_lines_init(&t.lines, line_see, &t);
    nodes_find(&t);
    t.has_group_labels = has_group_labels(t.names->model);
    const bool is_read = log_operations_read(&t.operations, t.run, e) &&
                         step_view_read(story->view, &(struct step_pass){t.steps, &t, fact_see, event_see}, e);

    log_lines_fini(&t.lines);
    ends_add(&t, UINT64_MAX);
    waiting_release(&t, UINT64_MAX);
    log_rows_finish(&t.rows);
    log_operations_fini(&t.operations);
    *rows = t.rows.printed;
    steps_destroy(t.steps);
    fclose(t.memory);
    map_fini(&t.in_chain);
    free(t.text);
    free(t.waiting);
    free(t.ending);
    free(t.is_node);
    free(t.is_child);
    free(t.is_running);
    free(t.latest);
    return is_read;
}

bool log_story_print(const struct log_story *story, uint64_t *rows, struct drd_error *e)
{
    return story_read(story, NULL, rows, e);
}

bool log_story_tell(const struct step_view *view, const struct log_listener *listener, struct drd_error *e)
{
    uint64_t printed;
    return story_read(&(struct log_story){.view = view}, listener, &printed, e);
}
