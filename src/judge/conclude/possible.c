#include "conclude/possible.h"

#include <assert.h>

#include "cause/library.h"
#include "cause/safety.h"
#include "conclude/choice.h"
#include "fingerprint/fingerprint.h"
#include "util/alloc.h"
#include "verdict/grade_words.h"

static void gap_note(struct verdict *v, const struct raft_finding *f)
{
    char text[2 * GRADE_WORDS];
    grade_violation_text(v, f, text, sizeof text);
    verdict_cluster_gap_add(v, f->cluster, GAP_POSSIBLE, "%s", text);
}

/* An unfounded violation sets no status, so even a harmless rule in another cluster says more. */
static bool has_other_subject(const struct conclusion *c, enum raft_grade grade)
{
    if (c->kind == CONCLUSION_RULE)
        return grade == GRADE_UNFOUNDED || verdict_rule_fails(&c->verdict);
    return c->kind != CONCLUSION_HEALTHY;
}

static void subject_make(struct conclusion *c, const struct run *run, const struct verdict *possible)
{
    struct verdict *v = &c->verdict;
    v->finding = possible->finding;
    v->cause = possible->cause;
    v->is_after_failure = false;
    v->fingerprint = (struct verdict_fingerprint){0};
    *c->aliases = *c->weak_aliases = '\0';
    choose_failure(c);
    choose_fingerprint(c, run);
    fingerprint_restore(c, run->store);
}

void possible_conclude(struct conclusion *c, const struct run *run)
{
    struct verdict *v = &c->verdict;
    const struct raft_finding *f = raft_finding_first(c->model);
    if (!f || v->finding)
        return;

    struct verdict possible;
    const enum raft_grade grade = verdict_of_finding(&possible, v, f, run->store);
    assert(grade != GRADE_SEEN);
    if (grade == GRADE_POSSIBLE) /* The doubts about a cluster have their own gaps. */
        gap_note(v, f);
    assert(v->status == VERDICT_UNKNOWN);
    if (has_other_subject(c, grade))
        v->possible = xmemdup(&possible, sizeof possible);
    else
        subject_make(c, run, &possible);
}
