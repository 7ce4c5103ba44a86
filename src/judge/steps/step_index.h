/* The step that contains each fact of a run. Text names a fact after its step, so that it is a row of `drd log`. */
#ifndef DRD_STEPS_STEP_INDEX_H
#define DRD_STEPS_STEP_INDEX_H

#include "steps/step_words.h"

struct step_index;

struct step_index *step_index_create(void);
void step_index_free(struct step_index *index); /* accepts NULL */
/* Joins a raft_read that leaves out no fact. */
struct raft_observer step_index_observer(struct step_index *index);
/* Makes the index in a pass of its own. */
struct step_index *step_index_read(struct store *store, const struct step_names *names);

/* Sets the process, sequence, part and order of the step that contains a fact. The witness needs its process, sequence
 * and order. False: the fact is in no step, or `index` is NULL. */
bool step_index_find(const struct step_index *index, const struct raft_witness *w, struct step_at *out);
/* The same for an event. It is in a step if all facts that its system call shows are in that step. */
bool step_index_find_event(const struct step_index *index, uint32_t process, uint64_t sequence, struct step_at *out);
/* Whether a probe saw the fact as a part of its step. Such a fact lies between two events. */
bool step_index_is_probed(const struct step_index *index, const struct raft_witness *w);

#endif
