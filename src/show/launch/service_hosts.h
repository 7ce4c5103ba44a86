/* Chooses whether the nodes of a Procfile share one host, by the rule of simulate/host_trial.h. */
#ifndef DRD_LAUNCH_SERVICE_HOSTS_H
#define DRD_LAUNCH_SERVICE_HOSTS_H

#include <stdbool.h>
#include <stddef.h>

#include "util/error.h"

/* Puts the choice into this process's environment, which each run stores. `command` starts the workload in
 * `directory`, or here if that is empty. With `is_foreign`, the trials of that command are confined. */
bool service_hosts_export(char *const *command, const char *directory, size_t lines, bool is_foreign,
                          struct drd_error *e);

#endif
