/* A new rule changes the fingerprint of a run in which it finds something, although the algorithm is the same. Lists of
 * known failures hold the old value, so the run gets that value as an alias. */
#include <string.h>

#include "cause/cause.h"
#include "fingerprint/aliases.h"
#include "verdict/verdict.h"

/* The shapes that the first version of algorithm 4 did not have. */
static const struct later_shape {
    enum raft_class class; /* RAFT_T00: any */
    const char *shape;
} later_shapes[] = {
    {RAFT_T03, "last-term"},     {RAFT_T05, "answered"},  {RAFT_T06, "old-term"},    {RAFT_T06, "old-vote"},
    {RAFT_T06, "appended"},      {RAFT_T10, "kept"},      {RAFT_T10, "tail"},        {RAFT_T11, "gap"},
    {RAFT_T11, "sent-gap"},      {RAFT_T11, "skipped"},   {RAFT_T14, "stale-tail"},  {RAFT_T16, "ignored"},
    {RAFT_T17, "snapshot-term"}, {RAFT_T00, "heartbeat"}, {RAFT_T00, "uncommitted"}, {RAFT_T00, "acknowledged"},
    {RAFT_T00, "ahead"},         {RAFT_T00, "forced"},    {RAFT_T00, "unapplied"},   {RAFT_T08, "before-leader"},
    {RAFT_T11, "other-term"},
};

static bool is_later(const struct raft_break *b)
{
    if (b->is_latent)
        return true;
    for (size_t i = 0; i < sizeof later_shapes / sizeof *later_shapes; i++) {
        const struct later_shape *later = &later_shapes[i];
        if ((!later->class || later->class == b->class) && strcmp(later->shape, b->shape) == 0)
            return true;
    }

    /* These shapes existed, but were not found in these situations. */
    bool is_vote_after_restart = b->class == RAFT_T04 && b->other == RAFT_T14;
    bool is_tail_in_rejection = b->class == RAFT_T16 && b->spoils == RAFT_SPOILS_NOTHING;
    bool is_without_files = (b->class == RAFT_T17 || b->class == RAFT_T09) && b->harmless;
    bool is_before_leader = (b->class == RAFT_T11 || b->class == RAFT_T18) && b->harmless;
    bool is_tail_by_marks = b->class == RAFT_T16 && b->spoils == RAFT_SPOILS_LOG && b->at.how == RAFT_HOW_SNAPSHOT;
    return is_vote_after_restart || is_tail_in_rejection || is_without_files || is_before_leader || is_tail_by_marks;
}

const struct raft_break *fingerprint_old_rule(const struct raft_model *m, bool harmful)
{
    const struct raft_break *first = cause_rule(m, harmful);
    if (!first || !is_later(first))
        return first;

    first = NULL;
    for (size_t i = 0; i < m->breaks; i++) {
        const struct raft_break *b = &m->rule_break[i];
        const bool is_seen = raft_break_grade(m, b) == GRADE_SEEN;
        bool counts = is_seen && !is_later(b) && (!harmful || b->spoils != RAFT_SPOILS_NOTHING);
        if (counts && (!first || b->at.order < first->at.order))
            first = b;
    }
    return first;
}

static const struct raft_break *first_of(const struct raft_break *all, size_t count, bool harmful)
{
    for (size_t i = 0; i < count; i++) {
        if (!all[i].is_latent && (!harmful || all[i].spoils != RAFT_SPOILS_NOTHING))
            return &all[i];
    }
    return NULL;
}

const struct raft_break *fingerprint_ungraded_rule(const struct raft_model *m, bool harmful)
{
    const struct raft_break *founded = first_of(m->rule_break, m->breaks, harmful);
    const struct raft_break *unfounded = first_of(m->unfounded, m->unfoundeds, harmful);
    return !founded || (unfounded && unfounded->at.order < founded->at.order) ? unfounded : founded;
}

/* The first break that the violation depends on. Latent ones were added last. */
static const struct raft_break *first_dependency(const struct verdict *v, bool is_first_version)
{
    const struct raft_break *first = NULL;
    for (size_t i = 0; i < v->model->breaks; i++) {
        const struct raft_break *b = &v->model->rule_break[i];
        const bool existed = is_first_version ? !is_later(b) : !b->is_latent;
        if (existed && cause_depends(v->model, v->finding, b) && (!first || b->at.order < first->at.order))
            first = b;
    }
    return first;
}

bool fingerprint_has_only_later_findings(const struct raft_model *m)
{
    if (m->findings && m->shared.nobodys) /* Only the digests of marks are compared in such a process. */
        return true;
    for (size_t i = 0; i < m->findings; i++) {
        if (!m->finding[i].lost_write && !m->finding[i].is_of_databases)
            return false;
    }
    return m->findings > 0;
}

/* A write that the only voter lost was reported as two entries that it committed at one index, in two terms. */
static bool sole_voter_alias(const struct verdict *v, struct verdict_fingerprint *out)
{
    char text[sizeof out->text], program[48];
    fingerprint_program_behind(v, NULL, program, sizeof program);
    snprintf(text, sizeof text, "%s; cause unknown; one node, two terms%s",
             raft_property_names[RAFT_STATE_MACHINE_SAFETY].id, program);
    fingerprint_make(text, "T00", out);
    return true;
}

/* Earlier releases took two applies for inferred if a commit had been inferred first, and chose the next property. */
bool fingerprint_passed_over_alias(const struct verdict *v, struct verdict_fingerprint *out)
{
    const struct raft_model *m = v->model;
    if (!v->finding || v->finding->property != RAFT_STATE_MACHINE_SAFETY || v->cause.rule_break)
        return false;

    const struct raft_finding *next = NULL;
    for (const struct raft_finding *f = m->finding; f < m->finding + m->findings; f++) {
        const bool is_other = f->property != v->finding->property && f->cluster == v->finding->cluster;
        if (is_other && (!next || f->property < next->property))
            next = f;
    }
    struct verdict former = *v;
    former.finding = next;
    return next && fingerprint_raft(&former, out);
}

static bool is_same_mistake(const struct raft_break *a, const struct raft_break *b)
{
    return a && b ? a->class == b->class && strcmp(a->shape, b->shape) == 0 : a == b;
}

bool fingerprint_raft_alias(const struct verdict *v, struct verdict_fingerprint *out)
{
    const struct raft_break *cause = v->cause.rule_break;
    /* Earlier releases let a library's break hide a later one. They ran no Procfile. */
    const bool was_hidden = v->cause.former && *v->cause.former->library && !v->is_service;
    if ((v->finding || was_hidden) && !is_same_mistake(cause, v->cause.former)) {
        struct verdict former = *v;
        former.cause.rule_break = v->cause.former;
        return fingerprint_raft(&former, out);
    }
    if (!cause)
        return false;

    if (cause->former_shape) {
        const enum raft_class class = strcmp(cause->former_shape, "overstated") ? cause->class : RAFT_T03;
        struct raft_break former = {.class = class, .shape = cause->former_shape, .at = cause->at};
        return fingerprint_raft_by(v, &former, out);
    }
    if (cause->class == RAFT_T03 && strcmp(cause->shape, "overstated") == 0) {
        struct raft_break as_vote = {.class = RAFT_T04, .shape = "behind", .at = cause->at};
        return fingerprint_raft_by(v, &as_vote, out);
    }
    if (cause->class == RAFT_T12 && strcmp(cause->shape, "refused") == 0) {
        struct raft_break as_minority = {.class = RAFT_T09, .shape = "minority", .at = cause->at};
        return fingerprint_raft_by(v, &as_minority, out);
    }
    if (cause->class == RAFT_T02 && strcmp(cause->shape, "refusal") == 0) {
        struct raft_break as_pre_vote = {.class = RAFT_T02, .shape = "pre-vote", .at = cause->at};
        return fingerprint_raft_by(v, &as_pre_vote, out);
    }
    if (cause->class == RAFT_T21 && (!strcmp(cause->shape, "non-voter") || !strcmp(cause->shape, "early-reply"))) {
        struct raft_break as_unconfirmed = {.class = RAFT_T21, .shape = "unconfirmed", .at = cause->at};
        return !cause->is_latent && fingerprint_raft_by(v, &as_unconfirmed, out);
    }
    if (v->finding && cause->is_latent)
        return fingerprint_raft_by(v, first_dependency(v, false), out);
    if (v->finding && v->finding->lost_write && cause->class == RAFT_T05 && strcmp(cause->shape, "answered") == 0)
        return sole_voter_alias(v, out);
    if (!is_later(cause) && (!v->finding || cause_depends(v->model, v->finding, cause)))
        return false;

    const struct raft_break *old = v->finding ? first_dependency(v, true) : fingerprint_old_rule(v->model, false);
    bool was_wrong = v->finding && old && old->class != cause->class && old->class != cause->other;
    return !was_wrong && fingerprint_raft_by(v, old, out);
}
