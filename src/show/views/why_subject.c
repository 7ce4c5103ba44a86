#include "views/why_subject.h"

#include <stdlib.h>

#include "util/alloc.h"
#include "util/text.h"
#include "views/step_moment.h"
#include "why/anchors.h"

int subject_node_find(const struct why *w, const char *name)
{
    const struct raft_model *m = w->names.model;
    const struct short_name *known = short_names_find(&m->short_names, name);
    const bool is_of_member = known && text_is(known->name, name);
    int found = -1;
    for (size_t i = 0; i < m->nodes; i++) {
        if (found < 0 ? raft_node_has_name(m, i, known ? known->node : name)
                      : is_of_member && m->node[i].member == m->node[found].member)
            found = (int)i;
    }
    return found;
}

void subject_namesake_choose(struct why *w, struct why_subject *s, struct why_answer *a)
{
    const struct raft_model *m = w->names.model;
    bool *is_unseen = xcalloc(m->nodes + 1, sizeof *is_unseen);
    bool has_namesake = false;
    for (size_t i = 0; s->node >= 0 && i < m->nodes; i++) {
        is_unseen[i] = text_is(m->node[i].name, m->node[s->node].name);
        has_namesake |= is_unseen[i] && m->node[i].cluster != m->node[s->node].cluster;
    }

    const struct fact_anchor *fact;
    const size_t count = has_namesake ? anchors_facts(w, s->process, &fact) : 0;
    for (size_t i = 0; i < count && fact[i].at.sequence <= s->event; i++) {
        if (fact[i].node >= 0 && is_unseen[fact[i].node]) {
            s->node = fact[i].node;
            is_unseen[s->node] = false;
        }
    }
    free(is_unseen);
    if (has_namesake)
        why_note(a, "Several groups have %s. This is the latest; name a step for another.",
                 step_node_name(&w->names, s->node));
}

int subject_node_of_step(const struct why *w, const char *step, uint32_t process)
{
    const struct raft_model *m = w->names.model;
    char *name = xstrndup(step, strcspn(step, "@"));
    const int node = subject_node_find(w, name);
    free(name);
    for (const struct raft_process *p = m->process; node >= 0 && p < m->process + m->processes; p++) {
        if (p->number == process && p->node >= 0 && m->node[p->node].member == m->node[node].member)
            return p->node;
    }
    return node;
}

static struct why_subject subject_of_moment(struct why *w, const char *name, const struct step_at *at,
                                            const struct step_moment *m, struct why_answer *a)
{
    if (!m->has_step) {
        struct why_subject s = {subject_node_of_step(w, name, at->process), at->process, .event = at->sequence};
        subject_namesake_choose(w, &s, a);
        return s;
    }

    char step[STEP_NAME_SIZE], text[STEP_TEXT_SIZE];
    snprintf(a->title, WHY_TEXT, "%s %.250s:", step_name(&w->names, m->node, &m->step.at, step),
             step_text(&w->names, &m->step, text));
    return (struct why_subject){m->node, at->process, m->step.end.sequence, .step = m->step.at};
}

bool subject_of_step(struct why *w, const struct step_view *v, const char *name, struct why_subject *out,
                     struct why_answer *a, struct drd_error *e)
{
    struct step_at at;
    struct step_moment m = {0};
    const bool is_read =
        named_step_resolve(w->store, &w->names.model->short_names, name, &at, e) && step_moment_read(&m, v, &at, e);
    if (is_read)
        *out = subject_of_moment(w, name, &at, &m, a);
    step_moment_fini(&m);
    return is_read;
}

void subjects_of_steps(struct why *w, const struct step_view *v, const char *const *name, size_t count,
                       struct why_subject *out)
{
    struct step_at *at = xcalloc(count + 1, sizeof *at);
    struct step_moment *m = xcalloc(count + 1, sizeof *m);
    bool *is_found = xcalloc(count + 1, sizeof *is_found);
    size_t *index = xcalloc(count + 1, sizeof *index); /* of each moment's name */
    size_t moments = 0;
    for (size_t i = 0; i < count; i++) {
        out[i] = (struct why_subject){.node = -1};
        if (named_step_resolve(w->store, &w->names.model->short_names, name[i], &at[moments], &(struct drd_error){0}))
            index[moments++] = i;
    }

    step_moments_read(m, is_found, moments, v, at);
    for (size_t i = 0; i < moments; i++) {
        struct why_answer unused = {0};
        if (is_found[i])
            out[index[i]] = subject_of_moment(w, name[index[i]], &at[i], &m[i], &unused);
        why_answer_fini(&unused);
        step_moment_fini(&m[i]);
    }
    free(index);
    free(is_found);
    free(m);
    free(at);
}
