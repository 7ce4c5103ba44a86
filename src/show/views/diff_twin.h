/* The twin of a simulated run: its seed, plan, environment and directory, with another build of one program or library.
 */
#ifndef DRD_VIEWS_DIFF_TWIN_H
#define DRD_VIEWS_DIFF_TWIN_H

#include "runner/words.h"
#include "views/run_view.h"

/* The command of a twin still names the old program. This fact has that program's path. */
#define TWIN_REPLACED_FACT "replaced_program"
#define TWIN_LIBRARY_FACT "replaced_library"

/* Simulates the run with `binary`, an absolute path, in place of the programs of the `wanted` processes, or else in
 * place of `libraries` if there are any. The twin is kept as `out`, where neither @ nor drd triage sees it. */
bool twin_simulate(const struct run_view *run, const bool *wanted, const struct words *libraries, const char *binary,
                   char out[PATH_MAX], struct drd_error *e);

#endif
