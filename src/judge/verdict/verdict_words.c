#include "verdict/verdict.h"

#include <inttypes.h>

#include "raft/lookalike.h"
#include "util/alloc.h"
#include "verdict/data_words.h"
#include "verdict/grade_words.h"
#include "verdict/names.h"

void verdict_entry(const struct raft_variant *entry, char *out, size_t size)
{
    char words[LOOKALIKE_WORDS];
    if (entry)
        snprintf(out, size, "%s (term %" PRIu64 ")", lookalike_words(entry, words, sizeof words), entry->term);
    else
        snprintf(out, size, "nothing");
}

void verdict_event(const struct verdict *v, const struct raft_witness *w, char *out, size_t size)
{
    const struct store_process *p = store_process_find(v->process, v->processes, w->process);
    if (v->has_short_names)
        verdict_short_event(v, w, out, size);
    else if (p)
        event_name(p, w->sequence, out, size);
    else
        snprintf(out, size, "%s@%" PRIu64, v->model->node[w->node].name, w->sequence);
    if (v->has_short_names)
        verdict_step_name(v, w, out, size);
}

const char *verdict_node(const struct verdict *v, const struct raft_side *side, const struct raft_witness *w)
{
    const char *name = side && side->id[0] ? side->id : v->model->node[w->node].name;
    return v->has_short_names ? verdict_short_name(v, name) : name;
}

const char *verdict_how(const struct raft_witness *w)
{
    static const char *const texts[RAFT_HOW_COUNT] = {
        [RAFT_HOW_NONE] = "",
        [RAFT_HOW_APPLIED] = "it reported applying the entry",
        [RAFT_HOW_COMMITTED] = "its commit index reached this index",
        [RAFT_HOW_LEADER_COMMIT] = "it sent AppendEntries whose leaderCommit includes this index",
        [RAFT_HOW_ANSWERED] = "it acknowledged the entry to a client",
        [RAFT_HOW_READ] = "it answered a client's read",
        [RAFT_HOW_ASKED] = "it received a client's request",
        [RAFT_HOW_SENT] = "it sent AppendEntries that show this",
        [RAFT_HOW_WRITTEN] = "it wrote this to disk",
        [RAFT_HOW_LOADED] = "it loaded the entry from disk at startup",
        [RAFT_HOW_STATED] = "it reported this",
        [RAFT_HOW_SNAPSHOT] = "its snapshot ends with it",
        [RAFT_HOW_ACKNOWLEDGED] = "it acknowledged the AppendEntries that carried it",
        [RAFT_HOW_FOLLOWED] = "it acknowledged AppendEntries whose leaderCommit includes this index",
        [RAFT_HOW_HEARD] = "another node received AppendEntries from it",
    };
    return texts[w->how < RAFT_HOW_COUNT ? w->how : 0];
}

const struct raft_witness *verdict_first(const struct raft_finding *f)
{
    const struct raft_witness *first = NULL;
    for (size_t i = 0; i < f->sides; i++) {
        for (size_t w = 0; w < f->side[i].witnesses; w++) {
            if (!first || f->side[i].witness[w].order < first->order)
                first = &f->side[i].witness[w];
        }
    }
    return first;
}

/* ---- The headline, one function for each property ---- */

/* A node of which another life is named too is named with its incarnation. */
static bool node_has_other_life(const struct raft_finding *f, const struct raft_witness *at)
{
    for (size_t i = 0; i < f->sides; i++) {
        for (size_t w = 0; w < f->side[i].witnesses; w++) {
            const struct raft_witness *other = &f->side[i].witness[w];
            if (other->node == at->node && other->process != at->process && f->property != RAFT_LEADER_APPEND_ONLY)
                return true;
        }
    }
    return false;
}

/* Without DRD_NODE, each process of a node was recorded as a first incarnation. */
static uint32_t incarnation_of(const struct verdict *v, const struct raft_witness *w)
{
    uint32_t recorded = 0, earlier_firsts = 0;
    for (const struct raft_process *p = v->model->process; p < v->model->process + v->model->processes; p++) {
        if (p->number == w->process)
            recorded = p->incarnation;
        else if (p->number < w->process && p->node == w->node && !p->forked_from)
            earlier_firsts += p->incarnation == 1;
    }
    return recorded == 1 ? 1 + earlier_firsts : recorded;
}

/* "s0", "s1 and s2", "s1, s2 and s3" */
static void print_nodes(const struct verdict *v, const struct raft_finding *f, const struct raft_side *side, FILE *out)
{
    for (size_t i = 0; i < side->witnesses; i++) {
        const struct raft_witness *w = &side->witness[i];
        fprintf(out, "%s%s", i == 0 ? "" : i + 1 == side->witnesses ? " and " : ", ", verdict_node(v, side, w));
        if (!side->id[0] && node_has_other_life(f, w))
            fprintf(out, " (incarnation %" PRIu32 ")", incarnation_of(v, w));
    }
}

static bool side_applied(const struct raft_side *side)
{
    bool applied = side->witnesses > 0;
    for (size_t i = 0; i < side->witnesses; i++)
        applied &= side->witness[i].how == RAFT_HOW_APPLIED;
    return applied;
}

static void print_holding(const struct verdict *v, const struct raft_finding *f, const struct raft_side *side,
                          const char *verb, FILE *out)
{
    char entry[256];
    verdict_entry(side->variant, entry, sizeof entry);
    print_nodes(v, f, side, out);
    fprintf(out, " %s %s", verb, entry);
}

/* A comma alone would run into the list of nodes that follows it. */
static const char *side_separator(size_t side)
{
    static const char *const separators[] = {"", ", but ", ", and "};
    return separators[side < 2 ? side : 2];
}

static void headline_state_machine_safety(const struct verdict *v, const struct raft_finding *f, FILE *out)
{
    fprintf(out, "State Machine Safety violated at index %" PRIu64 ": ", f->index);
    for (size_t i = 0; i < f->sides; i++) {
        fputs(side_separator(i), out);
        print_holding(v, f, &f->side[i], side_applied(&f->side[i]) ? "applied" : "committed", out);
    }
}

static void headline_leader_completeness(const struct verdict *v, const struct raft_finding *f, FILE *out)
{
    char verb[64];
    fprintf(out, "Leader Completeness violated at index %" PRIu64 ": ", f->index);
    snprintf(verb, sizeof verb, "as leader of term %" PRIu64 " held", f->term);
    for (size_t i = 0; i < f->sides; i++) {
        fputs(side_separator(i), out);
        if (f->side[i].variant) {
            print_holding(v, f, &f->side[i], i ? verb : "had committed", out);
        } else {
            print_nodes(v, f, &f->side[i], out);
            fprintf(out, " led term %" PRIu64 " with a log that ends at index %" PRIu64, f->term, f->side[i].index);
        }
    }
}

static void headline_election_safety(const struct verdict *v, const struct raft_finding *f, FILE *out)
{
    fprintf(out, "Election Safety violated in term %" PRIu64 ": ", f->term);
    for (size_t i = 0; i < f->sides; i++) {
        fprintf(out, "%s", i == 0 ? "" : i + 1 == f->sides ? " and " : ", ");
        print_nodes(v, f, &f->side[i], out);
    }
    fprintf(out, " were leaders");
}

/* Only one node, and the same, on both sides. */
static bool side_same_node(const struct raft_side *a, const struct raft_side *b)
{
    return a->witnesses == 1 && b->witnesses == 1 && !a->id[0] && !b->id[0] && a->witness[0].node == b->witness[0].node &&
           a->witness[0].process == b->witness[0].process;
}

static void headline_log_matching(const struct verdict *v, const struct raft_finding *f, FILE *out)
{
    bool prefix = f->sides > 1 && f->side[0].variant == f->side[1].variant;
    fprintf(out, "Log Matching violated at index %" PRIu64 ": ", f->index);
    print_holding(v, f, &f->side[0], "held", out);
    if (prefix)
        fprintf(out, " after an entry of term %" PRIu64, f->side[0].value);
    for (size_t i = 1; i < f->sides; i++) {
        char entry[256];
        verdict_entry(f->side[i].variant, entry, sizeof entry);
        fputs(", ", out);
        if (side_same_node(&f->side[0], &f->side[i]))
            fputs("and later", out);
        else
            print_nodes(v, f, &f->side[i], out);
        if (prefix)
            fprintf(out, " after one of term %" PRIu64, f->side[i].value);
        else
            fprintf(out, "%s %s", side_same_node(&f->side[0], &f->side[i]) ? "" : " held", entry);
    }
}

static void headline_leader_append_only(const struct verdict *v, const struct raft_finding *f, FILE *out)
{
    char before[256], after[256];
    verdict_entry(f->side[0].variant, before, sizeof before);
    fprintf(out, "Leader Append-Only violated at index %" PRIu64 ": ", f->index);
    print_nodes(v, f, &f->side[0], out);
    if (f->sides > 1 && f->side[1].variant) {
        verdict_entry(f->side[1].variant, after, sizeof after);
        fprintf(out, ", leader of term %" PRIu64 ", replaced %s by %s", f->term, before, after);
    } else {
        fprintf(out, ", leader of term %" PRIu64 ", deleted %s", f->term, before);
    }
}

static void headline_state_determinism(const struct verdict *v, const struct raft_finding *f, FILE *out)
{
    char entry[256];
    verdict_entry(f->side[0].variant, entry, sizeof entry);
    fprintf(out, "state machines differ at index %" PRIu64 ": after %s ", f->index, entry);
    for (size_t i = 0; i < f->sides; i++) {
        fprintf(out, "%s", i ? ", " : "");
        print_nodes(v, f, &f->side[i], out);
        fprintf(out, " has state %016" PRIx64, f->side[i].value);
    }
}

static void headline_commit(const struct verdict *v, const struct raft_finding *f, FILE *out)
{
    fprintf(out, "commit index decreased on ");
    print_nodes(v, f, &f->side[0], out);
    fprintf(out, ": from %" PRIu64 " to %" PRIu64, f->side[0].value, f->index);
}

static void headline_term(const struct verdict *v, const struct raft_finding *f, FILE *out)
{
    fprintf(out, "current term decreased on ");
    print_nodes(v, f, &f->side[0], out);
    fprintf(out, ": from %" PRIu64 " to %" PRIu64, f->side[0].value, f->term);
}

static void headline_applied_in_order(const struct verdict *v, const struct raft_finding *f, FILE *out)
{
    fprintf(out, "applied out of order on ");
    print_nodes(v, f, &f->side[0], out);
    const bool is_restore = f->side[0].witnesses && f->side[0].witness[0].how == RAFT_HOW_SNAPSHOT;
    fprintf(out, ": %sindex %" PRIu64 " after index %" PRIu64, is_restore ? "a snapshot up to " : "", f->index,
            f->side[0].value);
}

/* Side 1 is the second time. */
static void headline_time(const struct verdict *v, const struct raft_finding *f, size_t i, uint64_t index, FILE *out)
{
    const struct raft_side *side = &f->side[i];
    print_nodes(v, f, side, out);
    fprintf(out, side->witnesses && side->witness[0].how == RAFT_HOW_APPLIED ? " applied it" : " answered it");
    if (i)
        fprintf(out, " differently");
    if (index)
        fprintf(out, " at index %" PRIu64, index);
}

static void headline_exactly_once(const struct verdict *v, const struct raft_finding *f, FILE *out)
{
    fprintf(out, "a client command took effect twice: ");
    headline_time(v, f, 0, f->first, out);
    fprintf(out, ", ");
    headline_time(v, f, f->sides - 1, f->index, out);
}

static void (*const headlines[RAFT_PROPERTY_COUNT])(const struct verdict *v, const struct raft_finding *f,
                                                    FILE *out) = {
    [RAFT_STATE_MACHINE_SAFETY] = headline_state_machine_safety,
    [RAFT_LEADER_COMPLETENESS] = headline_leader_completeness,
    [RAFT_ELECTION_SAFETY] = headline_election_safety,
    [RAFT_LOG_MATCHING] = headline_log_matching,
    [RAFT_LEADER_APPEND_ONLY] = headline_leader_append_only,
    [RAFT_STATE_DETERMINISM] = headline_state_determinism,
    [RAFT_APPLIED_IN_ORDER] = headline_applied_in_order,
    [RAFT_EXACTLY_ONCE] = headline_exactly_once,
    [RAFT_LINEARIZABLE_READS] = data_headline_conflict,
    [RAFT_COMMIT_MONOTONIC] = headline_commit,
    [RAFT_TERM_MONOTONIC] = headline_term,
};

void verdict_headline(const struct verdict *v, const struct raft_finding *f, FILE *out)
{
    fputs(grade_prefix(raft_finding_grade(v->model, f)), out);
    if (f->is_of_databases)
        data_headline_databases(v, f, out);
    else
        headlines[f->property](v, f, out);
}

char *verdict_headline_text(const struct verdict *v, const struct raft_finding *f)
{
    char *text = NULL;
    size_t size;
    FILE *out = xopen_memstream(&text, &size);
    verdict_headline(v, f, out);
    fclose(out);
    return text;
}
