/* drd simulate with the command or the variables of a run from elsewhere. A variable such as BASH_ENV or LD_PRELOAD can
 * name any code, so the simulation is confined. */
#ifndef DRD_LAUNCH_SIMULATE_FOREIGN_H
#define DRD_LAUNCH_SIMULATE_FOREIGN_H

#include "simulate/simulate.h"

/* As simulate_run, in a child that writes only in a temporary directory. The child looks for the command in
 * `search_path`, unless that is NULL. */
bool simulate_foreign_run(const struct recorder_options *o, const struct simulate_options *s, const char *search_path,
                          struct recorder_result *result, struct drd_error *e);

#endif
