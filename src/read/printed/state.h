/* The state that nodes print (docs/own-raft.md). A printed line is a probe's sample that needs no replay.
 *
 * state_output.h finds the lines, and state_line.h parses them. The run is read twice: for state_survey.h, and for the
 * facts of state_node.h. Lines with a tail need another reading before those, for state_tails.h. The facts stay in
 * the run as derived records, and later walks report them. The lines of a hook take another way first: watch.h. */
#ifndef DRD_PRINTED_STATE_H
#define DRD_PRINTED_STATE_H

#include "protocol/protocol.h"
#include "util/text.h"

#define STATE_PROTOCOL "printed"
#define STATE_FACT "state_lines" /* of the run: the reader's version, and the state_summary */
/* In the `index` of a node's first fact: no recorded process looks like a node that prints nothing. */
#define STATE_ALL_PRINT (1u << 30)
/* Likewise: a hook has reported each change of the logs before its process sent anything. */
#define STATE_IS_TIMELY (1u << 29)
#define STATE_IS_WATCHED (1u << 28) /* Likewise: its facts come from a hook. */

/* Reads the lines unless the run has their facts already. True: the run has changed. */
bool state_derive(struct store *s);

struct state_summary {
    bool has_facts;
    bool is_buffered;
    bool counts_from_zero;
    bool has_term_zero; /* Its facts have each term 1 higher. */
    bool has_gaps;      /* A node has several bad lines in a row, or its last state is in a bad line. */
    bool is_watched;    /* Its facts are from the hooks of --watch-state. */
    bool is_guessed;    /* DRD has chosen their fields. */
    bool is_unfit;      /* A hook could not follow the user's file. */
};

struct state_summary state_summary_load(struct store *s);
char *state_warnings_load(struct store *s);  /* one line for each node with bad lines; to be freed */
char *state_omissions_load(struct store *s); /* the same for each part of the commands that was not fully compared */
/* Whether this event writes a state line, or its end. */
bool state_is_printed_at(struct store *s, uint32_t process, uint64_t sequence);

static inline bool fact_is_printed(const struct raft_fact *f)
{
    return f->protocol && text_is(f->protocol, STATE_PROTOCOL);
}

#endif
