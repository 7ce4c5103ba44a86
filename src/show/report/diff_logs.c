#include "report/diff_logs.h"

#include <inttypes.h>
#include <stdlib.h>

#include "diff/logs_part.h"
#include "protocol/fact_words.h"
#include "steps/step_index.h"
#include "util/alloc.h"
#include "util/text.h"

#define NO_CLUSTER SIZE_MAX
#define ENTRY_WORDS 256

/* ---- which entries ---- */

/* NULL: DRD found no conflict between the committed entries of that run. */
static const struct raft_finding *finding_of(const struct comparison *c, int side)
{
    const struct raft_finding *f = diverged_suspect(c->side[side].names.model);
    return f && index_watch_count(&c->side[side].events.watch[side], f->cluster, HOLDING_COMMIT_INFERRED) > 1 ? f
                                                                                                              : NULL;
}

bool diverged_in_any_run(const struct comparison *c)
{
    return finding_of(c, 0) || finding_of(c, 1);
}

/* The cluster of `side` that corresponds to the one in which the run `diverged` has its finding. */
static size_t cluster_of(const struct comparison *c, int side, int diverged)
{
    const struct raft_model *own = c->side[diverged].names.model, *other = c->side[side].names.model;
    const size_t cluster = finding_of(c, diverged)->cluster;
    if (side == diverged)
        return cluster;
    for (size_t i = 0; !c->problem && i < own->nodes; i++) {
        const size_t mate = diverged ? c->diff.back[i] : c->diff.pair[i];
        if (own->node[i].cluster == cluster && mate < other->nodes)
            return other->node[mate].cluster;
    }
    return NO_CLUSTER;
}

/* The entries that one run shows at an index: the committed ones, or else all that its nodes held. */
struct selection {
    const struct compared_run *run;
    const struct index_watch *watch;
    size_t cluster;
    enum holding least;
    size_t *order; /* of the nodes; to be freed */
};

static struct selection selection_make(const struct comparison *c, int side, int diverged)
{
    const struct compared_run *r = &c->side[side];
    struct selection s = {r, &r->events.watch[diverged], cluster_of(c, side, diverged), HOLDING_INFERRED,
                          logs_node_order(r->names.model)};
    if (index_watch_count(s.watch, s.cluster, HOLDING_COMMIT_INFERRED))
        s.least = HOLDING_COMMIT_INFERRED;
    return s;
}

static bool is_selected(const struct selection *s, const struct watched_entry *e)
{
    return e->cluster == s->cluster && e->best >= s->least;
}

static bool is_inferred(enum holding holding)
{
    return holding == HOLDING_INFERRED || holding == HOLDING_COMMIT_INFERRED;
}

static bool entry_step_find(const struct selection *s, const struct watched_entry *e, struct step_at *step,
                            char name[STEP_NAME_SIZE])
{
    if (!e->first.process || !step_index_find(s->run->events.step_index, &e->first, step))
        return false;
    step_name(&s->run->names, e->first.node, step, name);
    return true;
}

static const char *entry_step_name(const struct selection *s, const struct watched_entry *e, char out[STEP_NAME_SIZE])
{
    return entry_step_find(s, e, &(struct step_at){0}, out) ? out : NULL;
}

/* ---- the table ---- */

static void entry_add(struct logs_table *t, const struct selection *s, const struct watched_entry *e, char run)
{
    const struct raft_cell cell = {&e->variant, e->best >= HOLDING_COMMIT_INFERRED,
                                   .is_inferred = is_inferred(e->best)};
    struct logs_column column = {run, .cell = {logs_cell_of(&cell)}};
    column.cell->identity = 1 + (uint64_t)(e - s->watch->entry);
    entry_step_name(s, e, column.step);
    for (const size_t *node = s->order; node < s->order + s->run->names.model->nodes; node++) {
        if (e->holding[*node] < s->least)
            continue;
        char *name =
            xasprintf("%s%s", e->holding[*node] < e->best ? "~" : "", step_node_name(&s->run->names, (int)*node));
        logs_table_add(t, name, &column);
        free(name);
    }
}

static void run_add(struct logs_table *t, const struct comparison *c, int side, int diverged)
{
    const struct selection s = selection_make(c, side, diverged);
    const char run = side ? 'B' : 'A';
    const size_t columns = t->columns;
    for (size_t i = 0; i < s.watch->entries; i++) {
        if (is_selected(&s, &s.watch->entry[i]))
            entry_add(t, &s, &s.watch->entry[i], run);
    }
    if (t->columns == columns && s.cluster != NO_CLUSTER)
        logs_table_add(t, "", &(struct logs_column){.run = run});
    free(s.order);
}

void diverged_draw(const struct comparison *c, struct logs_pen *pen)
{
    const struct raft_finding *f[2] = {finding_of(c, 0), finding_of(c, 1)};
    const bool has_same_index = f[0] && f[1] && f[0]->index == f[1]->index;
    if (has_same_index && cluster_of(c, 1, 0) == f[1]->cluster)
        f[1] = NULL;
    for (int diverged = 0; diverged < 2; diverged++) {
        if (!f[diverged])
            continue;
        struct logs_table t = {f[diverged]->index, f[diverged]->index, .rows = 1};
        run_add(&t, c, 0, diverged);
        run_add(&t, c, 1, diverged);
        logs_table_draw(pen, &t);
    }
    if (f[0] || f[1])
        logs_legend_draw(pen);
}

void diverged_each(const struct comparison *c, void (*see)(void *context, const struct diverged_entry *e),
                   void *context)
{
    const int diverged = !finding_of(c, 0);
    for (int side = 0; side < 2 && finding_of(c, diverged); side++) {
        const struct selection s = selection_make(c, side, diverged);
        for (size_t i = 0; i < s.watch->entries; i++) {
            const struct watched_entry *watched = &s.watch->entry[i];
            struct diverged_entry e = {side, .variant = &watched->variant};
            if (is_selected(&s, watched) && entry_step_find(&s, watched, &e.step, e.step_name))
                see(context, &e);
        }
        free(s.order);
    }
}

/* ---- the sentence above it ---- */

static char *place_text(const struct comparison *c, int side)
{
    const struct raft_finding *f = finding_of(c, side);
    const bool is_seen = raft_finding_grade(c->side[side].conclusion->model, f) == GRADE_SEEN;
    return xasprintf("at index %" PRIu64 " in %c%s", f->index, 'A' + side, is_seen ? "" : " (possible)");
}

/* Agreement is a claim too. It needs an entry that two nodes committed. */
static bool has_compared(const struct comparison *c, int side)
{
    return c->side[side].names.model->compared > 0;
}

char *diverged_text(const struct comparison *c)
{
    const int side = !finding_of(c, 0);
    if (!finding_of(c, side)) {
        const bool has_suspect = c->side[0].events.watch[0].index || c->side[1].events.watch[1].index;
        const bool is_news = c->ends_differ && !has_suspect && has_compared(c, 0) && has_compared(c, 1);
        return is_news ? xstrdup("DRD found no conflict between committed entries within either run.") : NULL;
    }

    char *place = place_text(c, side), *other = finding_of(c, !side) ? place_text(c, !side) : NULL, *text;
    if (other)
        text = xasprintf("Committed entries first differ %s, and %s:", place, other);
    else
        text = xasprintf("Committed entries first differ %s. DRD %s in %c:", place,
                         has_compared(c, !side) ? "found no conflict" : "could compare none", 'A' + !side);
    free(place);
    free(other);
    return text;
}

/* ---- the same in JSON ---- */

static const char *command_of(char type, const char *text)
{
    if (type == 'n')
        return "no-op";
    return *text ? text : NULL;
}

static void nodes_json(const struct selection *s, const struct watched_entry *e, bool only_inferred,
                       struct json_writer *j)
{
    const struct raft_model *model = s->run->names.model;
    jw_put_array(j, only_inferred ? "inferred_nodes" : "nodes");
    for (const size_t *node = s->order; node < s->order + model->nodes; node++) {
        if (e->holding[*node] >= s->least && (!only_inferred || is_inferred(e->holding[*node])))
            jw_string(j, model->node[*node].name);
    }
    jw_end(j);
}

static void entries_json(const struct comparison *c, int side, int diverged, struct json_writer *j)
{
    const struct selection s = selection_make(c, side, diverged);
    jw_put_array(j, side == diverged ? "entries" : "other_run");
    for (size_t i = 0; i < s.watch->entries; i++) {
        const struct watched_entry *e = &s.watch->entry[i];
        char step[STEP_NAME_SIZE];
        if (!is_selected(&s, e))
            continue;
        jw_object(j);
        nodes_json(&s, e, false, j);
        nodes_json(&s, e, true, j);
        jw_put_uint(j, "term", e->variant.term);
        jw_put_string(j, "command", command_of(e->variant.type, e->variant.text));
        jw_put_string(j, "step", entry_step_name(&s, e, step));
        jw_put_bool(j, "committed", e->best >= HOLDING_COMMIT_INFERRED);
        jw_put_bool(j, "seen", !is_inferred(e->best));
        jw_end(j);
    }
    jw_end(j);
    free(s.order);
}

void diverged_json(const struct comparison *c, int side, struct json_writer *j)
{
    const struct raft_finding *f = finding_of(c, side);
    if (!f) {
        jw_put_string(j, "diverged", NULL);
        return;
    }

    jw_put_object(j, "diverged");
    jw_put_uint(j, "index", f->index);
    entries_json(c, side, side, j);
    entries_json(c, !side, side, j);
    jw_end(j);
}

/* ---- where the logs of twins part ---- */

static struct logs_part part_of(const struct comparison *c)
{
    if (!comparison_has_step(c))
        return (struct logs_part){0};

    uint64_t end[2];
    for (int side = 0; side < 2; side++)
        end[side] = compared_run_since(&c->side[side], c->side[side].conclusion->end);
    const struct logs_part part = logs_part_find(&c->diff, end);
    /* Without a clock, DRD cannot tell whether an append came after the other run's failure. */
    const bool may_have_ended = !c->twins.has_clock && c->side[!part.side].end.kind == RUN_END_FAILED;
    return may_have_ended && !part.entry[!part.side] ? (struct logs_part){0} : part;
}

static const char *append_step_name(const struct compared_run *r, const struct diff_event *append,
                                    char out[STEP_NAME_SIZE])
{
    if (!diff_run_step_name(&r->events, append, out, STEP_NAME_SIZE))
        diff_run_event_name(&r->events, append, append->sequence, out, STEP_NAME_SIZE);
    return out;
}

static char *append_text(const struct comparison *c, const struct logs_part *part, int side)
{
    const struct diff_run *r = &c->side[side].events;
    const struct diff_event *e = part->entry[side];
    if (!e)
        return xasprintf("the log of %s ends before that index%s", diff_run_name(r, part->node[side]),
                         diff_run_infers_log(r, part->node[side]) ? " (inferred)" : "");

    char step[STEP_NAME_SIZE], words[ENTRY_WORDS];
    const char *inferred = e->is_unseen ? ", inferred" : "";
    append_step_name(&c->side[side], e, step);
    entry_words((char)e->type, diff_run_text(r, e), 0, words, sizeof words);
    if (side == part->side)
        return xasprintf("%s appends %s (term %" PRIu64 "%s)", step, words, e->term, inferred);
    return xasprintf("%s has %s (term %" PRIu64 "%s) from %s", diff_run_name(r, e->node), words, e->term, inferred,
                     step);
}

char *logs_part_text(const struct comparison *c)
{
    const struct logs_part part = part_of(c);
    if (!part.index)
        return NULL;

    const struct diff_event *const *e = part.entry;
    const bool read_alike = e[0] && e[1] && e[0]->term == e[1]->term &&
                            text_is(diff_run_text(&c->side[0].events, e[0]), diff_run_text(&c->side[1].events, e[1]));
    char *own = append_text(c, &part, part.side), *other = append_text(c, &part, !part.side);
    char *text = read_alike ? xasprintf("The runs' logs part at index %" PRIu64
                                        ": in %c, %s. In %c, the command begins alike and ends differently.",
                                        part.index, 'A' + part.side, own, 'A' + !part.side)
                            : xasprintf("The runs' logs part at index %" PRIu64 ": only in %c, %s. In %c, %s.",
                                        part.index, 'A' + part.side, own, 'A' + !part.side, other);
    free(own);
    free(other);
    return text;
}

static void append_json(const struct compared_run *r, const struct diff_event *e, struct json_writer *j)
{
    char step[STEP_NAME_SIZE];
    jw_object(j);
    jw_put_array(j, "nodes");
    jw_string(j, r->names.model->node[e->node].name);
    jw_end(j);
    jw_put_uint(j, "term", e->term);
    jw_put_string(j, "command", command_of((char)e->type, diff_run_text(&r->events, e)));
    jw_put_string(j, "step", append_step_name(r, e, step));
    jw_put_bool(j, "seen", !e->is_unseen);
    jw_end(j);
}

void logs_part_json(const struct comparison *c, struct json_writer *j)
{
    const struct logs_part part = part_of(c);
    if (!part.index) {
        jw_put_string(j, "logs_part", NULL);
        return;
    }

    jw_put_object(j, "logs_part");
    jw_put_uint(j, "index", part.index);
    jw_put_string(j, "only_in", part.side ? "b" : "a");
    for (int side = 0; side < 2; side++) {
        jw_key(j, side ? "b" : "a");
        if (part.entry[side])
            append_json(&c->side[side], part.entry[side], j);
        else
            jw_null(j);
    }
    jw_end(j);
}
