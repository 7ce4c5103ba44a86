#include "verdict/grade_words.h"

#include <assert.h>
#include <stdio.h>

#include "checks/checked.h"
#include "util/text.h"

/* The hooks for Python and Java read these. */
#define WATCHED_SIGHT (SIGHT_TERMS | SIGHT_VOTES | SIGHT_ROLES | SIGHT_LOG | SIGHT_COMMANDS | SIGHT_COMMITS)

/* The most basic doubt comes first, because no other step helps while it remains. */
static const struct doubt_row {
    enum raft_doubt bit;
    const char *doubt, *step;
} rows[] = {
    {DOUBT_NAME, "two running nodes had the same name", "give each node its own name with DRD_NODE"},
    {DOUBT_RAFT, "only names suggest that this program is a Raft",
     "confirm that this program is a Raft (\"Is it a Raft?\" in docs/protocols.md)"},
    {DOUBT_CLUSTER, "these nodes may belong to several clusters", "record each cluster separately"},
    {DOUBT_NODE, "one of these nodes is not recorded", "record every node"},
    {DOUBT_GUESS, "DRD guessed the meaning of a field", "describe the fields in drd.probes (docs/probe-files.md)"},
    {DOUBT_ORDER, "the order of the nodes' steps is inexact", "let the nodes talk through sockets or pipes"},
    {DOUBT_TIMEOUT, "DRD does not know the election timeout",
     "make a run in which an election timer expires, and DRD stops no thread"},
};

/* NULL: the finding has only inferred facts. */
static const struct doubt_row *row_of(unsigned doubts)
{
    assert(raft_grade(doubts) != GRADE_SEEN);
    for (const struct doubt_row *row = rows; row < rows + sizeof rows / sizeof *rows; row++) {
        if (doubts & row->bit)
            return row;
    }
    return NULL;
}

const char *grade_prefix(enum raft_grade grade)
{
    return grade == GRADE_SEEN ? "" : "possible: ";
}

const char *grade_doubt(unsigned doubts, char out[GRADE_WORDS])
{
    char words[SIGHT_WORDS];
    const struct doubt_row *row = row_of(doubts);
    if (row)
        text_copy(row->doubt, out, GRADE_WORDS);
    else
        snprintf(out, GRADE_WORDS, "DRD inferred the %s that this depends on", sight_words(doubts, "and", words));
    return out;
}

const char *grade_step(const struct verdict *v, unsigned doubts, char out[GRADE_WORDS])
{
    char words[SIGHT_WORDS];
    const struct doubt_row *row = row_of(doubts);
    const bool is_in_memory = !(doubts & ~(unsigned)WATCHED_SIGHT);
    if (row)
        text_copy(row->step, out, GRADE_WORDS);
    else if (is_in_memory && verdict_gap(v, GAP_DEBUG_INFORMATION))
        text_copy("build the nodes with debug information", out, GRADE_WORDS);
    else if (is_in_memory && checked_may_be_watched(v))
        text_copy("make a new run with --watch-state", out, GRADE_WORDS);
    else
        snprintf(out, GRADE_WORDS, "let the nodes report their %s (docs/own-raft.md)",
                 sight_words(doubts, "and", words));
    return out;
}

void grade_violation_text(const struct verdict *v, const struct raft_finding *f, char *out, size_t size)
{
    char doubt[GRADE_WORDS], step[GRADE_WORDS];
    const unsigned doubts = raft_finding_doubts(v->model, f);
    snprintf(out, size, "a violation of %s is possible, but %s. To decide, %s", raft_property_names[f->property].name,
             grade_doubt(doubts, doubt), grade_step(v, doubts, step));
}
