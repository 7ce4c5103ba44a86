/* What this machine can do with a run, so that an answer offers only commands that work. */
#ifndef DRD_VIEWS_HERE_H
#define DRD_VIEWS_HERE_H

#include "sections/explanation.h"
#include "views/run_view.h"

bool here_has_directory(struct store *s); /* in which the run's command ran */
bool here_has_command(struct store *s);

/* Fills in what `x` says about this machine. Returns whether the run has a subject, and can be replayed up to it. */
bool here_examine(struct explanation *x, struct store *s, struct drd_error *obstacle);

bool here_replays_all(const struct run_view *v); /* of its programs */
/* For a run that replays: whether `drd whatif` can start on it. */
bool here_resumes(const struct run_view *v);

#endif
