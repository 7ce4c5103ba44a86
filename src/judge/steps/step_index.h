/* The step of each probed fact. A fact between two events is printed under the name of its step, as in `drd log`. */
#ifndef DRD_STEPS_STEP_INDEX_H
#define DRD_STEPS_STEP_INDEX_H

#include "steps/step_words.h"

struct step_index;

/* Reads the run once more. Returns NULL if it has no probed nodes. */
struct step_index *step_index_read(struct store *store, const struct step_names *names);
void step_index_free(struct step_index *index); /* accepts NULL */
/* Sets the process, sequence and part. False: the witness is no probed fact of a step, or `index` is NULL. */
bool step_index_find(const struct step_index *index, const struct raft_witness *w, struct step_at *out);

#endif
