/* Gives a run the facts of a guessed probe file, if nothing else reads its Raft. */
#ifndef DRD_CONCLUDE_GUESSING_H
#define DRD_CONCLUDE_GUESSING_H

#include "probe/probe.h"

struct conclusion;

/* What has been done for one run. It outlasts the conclusions that are made while the run gets its facts. */
struct guessing {
    bool has_tried, has_hidden;
    bool is_borrowed;     /* The facts come from a guess for other runs. */
    bool is_first_native; /* The latest facts are the first from C or C++, which earlier releases did not guess. */
    struct drd_error why;
};

/* True: the run has new facts, and must be read again. Otherwise the verdict may get a gap that says why not.
 * `is_needed`: messages and marks do not show the nodes well enough. */
bool guessing_extend(struct conclusion *c, const struct probe_request *r, bool is_needed, struct guessing *state);
bool guessing_may_extend(const struct probe_request *r); /* does not replay */
/* Guesses again if the stored guess missed a source file or debug information that is here now. True: as above. */
bool guessing_renew(struct conclusion *c, const struct probe_request *r, struct guessing *state);
/* Hides the facts of a stored guess if the project wants none. True: the run must be read again. */
bool guessing_hide(struct conclusion *c, struct store *s, struct guessing *state);
/* If the run's facts come from a guessed file, the verdict says so. */
void guessing_note(struct conclusion *c, struct store *s);
/* Whether the run has only messages with named fields, and no node in Go or Rust. Those messages do not show which
 * struct is the node. */
bool guessing_lacks_native_state(const struct probe_request *r);
/* Whether the run's probe file reads no log, no applies and no messages. Messages on the wire then show more. */
bool guessing_lacks_entries(struct store *s);
/* The run's guess, if it was learned from other runs too; to be freed. Otherwise NULL. */
char *guessing_shared_text(struct store *s);

#endif
