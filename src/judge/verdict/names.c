#include "verdict/names.h"

#include <stdlib.h>
#include <string.h>

#include "sources/probed.h"
#include "steps/step_index.h"
#include "util/alloc.h"
#include "util/text.h"

const char *verdict_short_name(const struct verdict *v, const char *name)
{
    return v->model && name ? short_names_of(&v->model->short_names, name) : name;
}

void verdict_steps_read(struct verdict *v, struct store *s)
{
    if (!v->steps && (v->finding || v->model->breaks))
        v->steps = step_index_read(s, &(struct step_names){v->model, v->process, v->processes});
    if (v->other_violation)
        v->other_violation->steps = v->steps;
}

static void witness_name(const struct verdict *v, const struct raft_witness *w, bool as_step, char *out, size_t size)
{
    char name[STEP_NAME_SIZE];
    struct step_at at = {w->process, .sequence = w->sequence};
    if (as_step)
        step_index_find(v->steps, w, &at);
    if (store_process_find(v->process, v->processes, w->process))
        text_copy(step_name(&(struct step_names){v->model, v->process, v->processes}, w->node, &at, name), out, size);
    else
        snprintf(out, size, "%s@%llu",
                 w->node < v->model->nodes ? verdict_short_name(v, v->model->node[w->node].name) : "",
                 (unsigned long long)w->sequence);
}

void verdict_short_event(const struct verdict *v, const struct raft_witness *w, char *out, size_t size)
{
    witness_name(v, w, true, out, size);
}

/* A probed fact has no event of its own. The debugger finds the decision from the name of its step. */
void verdict_stop_event(const struct verdict *v, const struct raft_witness *w, char *out, size_t size)
{
    witness_name(v, w, step_index_is_probed(v->steps, w), out, size);
}

static bool has_step(const struct verdict *v, const struct raft_witness *w)
{
    struct step_at step;
    return step_index_find(v->steps, w, &step);
}

void verdict_step_json(const struct verdict *v, const struct raft_witness *w, const char *key, struct json_writer *j)
{
    char name[STEP_NAME_SIZE] = "";
    if (has_step(v, w))
        verdict_short_event(v, w, name, sizeof name);
    jw_put_text(j, key, name);
}

static const char *part_rename(const void *verdict, enum sentence_kind kind, const char *words, char *out, size_t size)
{
    const struct verdict *v = verdict;
    if (kind == SENTENCE_NODE || kind == SENTENCE_SUBJECT)
        return verdict_short_name(v, words);
    if (kind != SENTENCE_EVENT || !v->model)
        return words;

    char *event = short_names_apply(&v->model->short_names, words);
    text_copy(event, out, size);
    free(event);
    return out;
}

struct sentence verdict_short_sentence(const struct verdict *v, const struct sentence *s)
{
    return sentence_map(s, part_rename, v);
}

static const char *list_rename(const struct verdict *v, const char *list, struct reasons *owner)
{
    char *copy = xstrdup(list);
    const char **name = NULL;
    size_t names = 0;
    for (char *rest, *line = strtok_r(copy, "\n", &rest); line; line = strtok_r(NULL, "\n", &rest))
        *ARRAY_ADD(name, names) = verdict_short_name(v, line);

    const char *renamed = names ? reasons_names(owner, name, names) : list;
    free((void *)name);
    free(copy);
    return renamed;
}

/* A reason can name only a whole event. */
static void reason_move_to_step(const struct verdict *v, struct reason *r)
{
    struct step_at step;
    if (step_index_find_event(v->steps, r->at.process, r->at.sequence, &step) && !step.part)
        r->at.sequence = step.sequence;
}

void verdict_short_reasons(const struct verdict *v, const struct reasons *all, struct reasons *out)
{
    reasons_init(out, all->process, all->processes, all->begin);
    for (size_t i = 0; i < all->count; i++) {
        struct reason r = all->item[i];
        r.node = verdict_short_name(v, r.node);
        r.peer = verdict_short_name(v, r.peer);
        r.nodes = r.nodes ? list_rename(v, r.nodes, out) : NULL;
        if (v->has_short_names && r.at.time)
            reason_move_to_step(v, &r);
        reasons_add(out, r);
    }
}

char *verdict_short_headline(const struct verdict *v, const struct raft_finding *f)
{
    struct verdict renamed = *v;
    renamed.has_short_names = true;
    return verdict_headline_text(&renamed, f);
}

/* Its short name is its id, or its id after an "n". */
static bool is_named_after_id(const struct short_name *n)
{
    return text_is(n->name, n->id) || (*n->name == 'n' && text_is(n->name + 1, n->id));
}

/* Prints the nodes of one process, and returns the node after them. */
static const struct short_name *legend_print_process(const struct verdict *v, const struct short_name *first, FILE *out)
{
    const struct short_names *names = &v->model->short_names;
    const struct store_process *p = store_process_find(v->process, v->processes, first->process);
    if (!p || text_is(p->node, first->node)) {
        fprintf(out, "%s is %s", first->name, first->node);
        return first + 1;
    }

    const struct short_name *end = first;
    while (end < names->item + names->count && end->process == first->process)
        end++;
    for (const struct short_name *n = first; n < end; n++) {
        if (n > first)
            fputs(n + 1 == end ? " and " : ", ", out);
        fputs(n->name, out);
        if (!is_named_after_id(n))
            fprintf(out, " (%s)", n->id);
    }
    fprintf(out, " %s in %s", end - first == 1 ? "runs" : "run", p->node);
    return end;
}

bool verdict_names_legend(const struct verdict *v, char *out, size_t size)
{
    if (!v->model || !v->model->short_names.count)
        return false;

    const struct short_names *names = &v->model->short_names;
    char *text = NULL;
    size_t length = 0;
    FILE *line = xopen_memstream(&text, &length);
    for (const struct short_name *n = names->item; n < names->item + names->count;) {
        const bool is_later_life = n->event_base && !strchr(n->node, '/');
        if (!*n->name || is_later_life) {
            n++;
            continue;
        }
        fputs(ftell(line) ? "; " : "", line);
        n = legend_print_process(v, n, line);
    }
    fclose(line);

    char *visible = text_visible(text, length, size - 1);
    text_copy(visible, out, size);
    free(visible);
    free(text);
    return length != 0;
}

void verdict_step_name(const struct verdict *v, const struct raft_witness *w, char *name, size_t size)
{
    const struct raft_model *m = v->model;
    const char *protocol = w->part && w->node < m->nodes ? m->cluster[m->node[w->node].cluster].protocol : NULL;
    if (has_step(v, w)) {
        verdict_short_event(v, w, name, size);
    } else if (protocol && text_is(protocol, PROBED_PROTOCOL)) {
        verdict_short_event(v, w, name, size);
        text_appendf(name, size, ".%u", (unsigned)w->part);
    }
}
