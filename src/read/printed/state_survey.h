/* What only all state lines of a run show: which words are ids, and how the program counts its entries. */
#ifndef DRD_PRINTED_STATE_SURVEY_H
#define DRD_PRINTED_STATE_SURVEY_H

#include "printed/generations.h"
#include "printed/state_line.h"
#include "util/map.h"

/* All zeros is ready for the first line. */
struct state_survey {
    struct map ids;
    struct map reigns;    /* by id and term */
    struct map leaders;   /* by id: its latest role is leader */
    struct map terms;     /* by id: the latest, for a line that omits it */
    struct map processes; /* the key of the one id that each process prints */
    struct map shared;    /* the processes that print several ids */
    struct generations generations;
    bool is_buffered;
    bool has_entries;
    bool has_late_line; /* Every printed line may be late. */
    bool lists_self;    /* A node is among its own members, so that list is not just its peers. */

    bool leads_term_zero; /* A leader has created entries in term 0, which the model takes for no term. */
    bool has_first, has_first_zero;
    bool has_entry_zero;                             /* An entry with a term has index 0. */
    bool has_placeholder;                            /* A log begins with an entry of term 0. */
    bool has_commit_negative, has_snapshot_negative; /* The index was -1. */
    bool commits_length; /* A leader's commit index was one more than its last index would be, counted from 0. */
};

void state_survey_see(struct state_survey *s, uint32_t process, const struct state_line *line);
void state_survey_fini(struct state_survey *s);

bool state_survey_has_id(const struct state_survey *s, const char *id);
bool state_survey_has_member(const struct state_survey *s, const struct state_line *line); /* that is an id */
bool state_survey_leads(const struct state_survey *s, const char *id, uint64_t term);      /* a renumbered term */
bool state_survey_counts_from_zero(const struct state_survey *s);
/* Changes the terms, `first`, `commit` and `snapshot` to the numbers of the Raft paper, which begin at 1. None stays
 * negative. */
void state_survey_renumber(const struct state_survey *s, struct state_line *line);

#endif
