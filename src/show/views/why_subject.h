/* From the name of a node or a step to the subject of a question. */
#ifndef DRD_VIEWS_WHY_SUBJECT_H
#define DRD_VIEWS_WHY_SUBJECT_H

#include "views/step_view.h"
#include "why/why.h"

/* The latest incarnation, in the first group that has the name. */
int subject_node_find(const struct why *w, const char *name);
/* The tests of one process use the same names. The user means the node that started last before the subject's event. */
void subject_namesake_choose(struct why *w, struct why_subject *s, struct why_answer *a);
/* The node that a step or an event of this process is named after, or -1. */
int subject_node_of_step(const struct why *w, const char *step, uint32_t process);
/* `name` is a step or an event. The answer may get a title and a note. */
bool subject_of_step(struct why *w, const struct step_view *v, const char *name, struct why_subject *out,
                     struct why_answer *a, struct drd_error *e);
/* The same for several names, in one pass over the run. A name that the run lacks gets a subject without a node. */
void subjects_of_steps(struct why *w, const struct step_view *v, const char *const *name, size_t count,
                       struct why_subject *out);

#endif
