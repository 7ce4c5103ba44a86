#include "simulate/operator.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

#include "simulate/fault.h"
#include "simulate/node_files.h"
#include "simulate/start.h"
#include "util/alloc.h"
#include "util/text.h"

/* An event costs about 5 microseconds. So does encoding and recording this many bytes, and a process costs 5 ms. */
#define EVENT_BYTES 512
#define PROCESS_EVENTS 1000

struct operator_question {
    struct machine *machine;
    uint32_t node;
    const char *rest; /* of the line */
    FILE *out;        /* what follows "ok" */
};

bool operator_allows(const struct machine *m, const struct fault *f, uint32_t node, struct drd_error *e)
{
    const struct operated_node *n = &m->node[node].operated;
    const char *name = m->node[node].name;
    const bool ends_node = f->kind == FAULT_KILL || f->kind == FAULT_CRASH;
    if (f->kind == FAULT_RESTART && n->is_held)
        return error_set(e, DRD_EXIT_FATAL, "the operator keeps %s down", name);
    if (ends_node && n->is_new && !n->is_held)
        return error_set(e, DRD_EXIT_FATAL, "the new member %s does not listen yet", name);
    return true;
}

/* A later power failure must not undo the user's set-up either. */
void operator_note_listener(struct machine *m, uint32_t node)
{
    if (m->node[node].operated.is_new)
        durable_sync_all(m, node);
    m->node[node].operated.is_new = false;
}

/* ---- steps ---- */

static bool offer_serve(const struct operator_question *q)
{
    q->machine->node[q->node].operated.offered = (unsigned)strtoul(q->rest, NULL, 10);
    return true;
}

static bool action_serve(const struct operator_question *q)
{
    struct operator_state *o = &q->machine->operating;
    if (o->taken == o->dues) {
        operator_turn_next(q->machine);
        return false;
    }
    char text[FAULT_TEXT];
    fprintf(q->out, " %s", fault_text(&o->due[o->taken++], text, sizeof text));
    return true;
}

/* A plan that has lost a long action keeps the times of its later faults. Repairs do not count: a model draws them for
 * any time, and its stored plan must give the same answers. */
static bool planned_serve(const struct operator_question *q)
{
    const struct plan *p = q->machine->options.plan;
    for (size_t i = 0; p && i < p->count; i++) {
        const struct plan_step *s = &p->step[i];
        if (s->kind == PLAN_FAULT && !s->seen && !fault_is_repair(&s->fault))
            return true;
    }
    return false;
}

static bool faults_serve(const struct operator_question *q)
{
    model_extend(q->machine, strtoull(q->rest, NULL, 10));
    return true;
}

/* ---- the cost, which must be the same on every machine ---- */

static uint64_t process_events(struct machine *m, const struct process *p)
{
    uint64_t events = 0;
    for (const struct task *t = m->tasks; t; t = t->next) {
        if (t->process == p && t->state != TASK_STARTING)
            events = MAX(events, task_mail(m, t)->event);
    }
    return events;
}

void operator_note_end(struct machine *m, const struct process *p)
{
    if (m->operating.taken)
        m->operating.ended_events += PROCESS_EVENTS + process_events(m, p);
}

static bool work_serve(const struct operator_question *q)
{
    struct machine *m = q->machine;
    uint64_t events = m->operating.ended_events + m->operating.written_bytes / EVENT_BYTES;
    for (const struct process *p = m->processes; p; p = p->next)
        events += process_events(m, p);
    fprintf(q->out, " %" PRIu64, events);
    return true;
}

/* ---- processes ---- */

static bool hold_serve(const struct operator_question *q)
{
    struct machine *m = q->machine;
    if (!servers_may_kill(m, q->node))
        return false;
    m->node[q->node].operated.is_held = true;
    m->node[q->node].wants_restart = false;
    for (const struct process *p = m->processes; p; p = p->next) {
        if (p->node == q->node && p->state == PROCESS_ALIVE)
            fprintf(q->out, " %u", p->pid);
    }
    return true;
}

static bool release_serve(const struct operator_question *q)
{
    q->machine->node[q->node].operated.is_held = false;
    return true;
}

static bool set_serve(const struct operator_question *q)
{
    return start_variable_set(q->machine->node[q->node].first, q->rest);
}

static bool extend_serve(const struct operator_question *q)
{
    return start_variable_extend(q->machine->node[q->node].first, q->rest);
}

/* ---- files ---- */

static bool path_answer(const struct operator_question *q, char *path)
{
    if (!path)
        return false;
    fprintf(q->out, " %s", path);
    free(path);
    return true;
}

static bool made_serve(const struct operator_question *q)
{
    return path_answer(q, node_file_made(q->machine, q->node));
}

static bool inherited_serve(const struct operator_question *q)
{
    return path_answer(q, node_file_inherited(q->machine, q->node));
}

static bool compacted_serve(const struct operator_question *q)
{
    struct operated_node *n = &q->machine->node[q->node].operated;
    struct file_look *now = node_files_look(q->machine, q->node);
    const size_t writes = strtoul(q->rest, NULL, 10);
    const bool is_compacted = n->look && writes && file_look_advance(now, n->look, writes);
    file_look_free(n->look);
    n->look = now;
    return is_compacted;
}

/* ---- all questions ---- */

static const struct question_kind {
    const char *word;
    bool has_node;
    bool (*serve)(const struct operator_question *q);
} kinds[] = {
    {"offer", true, offer_serve},
    {"action", false, action_serve},
    {"planned", false, planned_serve},
    {"faults", false, faults_serve},
    {"work", false, work_serve},
    {"hold", true, hold_serve},
    {"release", true, release_serve},
    {"set", true, set_serve},
    {"extend", true, extend_serve},
    {"made", true, made_serve},
    {"inherited", true, inherited_serve},
    {"compacted", true, compacted_serve},
    {0},
};

bool operator_question_serve(struct machine *m, const char *line, char *answer, size_t size)
{
    char word[FAULT_NAME];
    fault_next_name(&line, word, sizeof word);
    const struct question_kind *kind = kinds;
    while (kind->word && !text_is(kind->word, word))
        kind++;
    const bool is_of_workload = m->asking && m->asking->process == m->root; /* and no mistyped `drd fault` */
    if (!kind->word || !is_of_workload)
        return false;

    struct operator_question q = {.machine = m};
    if (kind->has_node && fault_next_name(&line, word, sizeof word))
        q.node = fault_node_find(m, word);
    q.rest = line + (*line == ' ');
    char *text = NULL;
    size_t length;
    q.out = xopen_memstream(&text, &length);
    const bool is_yes = (q.node || !kind->has_node) && kind->serve(&q);
    fclose(q.out);
    snprintf(answer, size, "%s%s\n", is_yes ? "ok" : "no", text);
    free(text);
    return true;
}

void operator_fini(struct machine *m)
{
    free(m->operating.due);
    for (uint32_t node = 1; node < m->nodes; node++)
        file_look_free(m->node[node].operated.look);
}
