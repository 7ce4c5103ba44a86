/* Shows the old build the files as the failed run saw them: scripts, modules, classes, configuration and data.
 *
 * The run holds the bytes that it read. A file that differs now gets a copy in an overlay (explore_setting.overlay),
 * and a file that was added is hidden there. Whatever the run did not read is taken as it is now.
 *
 * Files that the run itself changed are its state, and not its code. Both builds see them as they are now. Otherwise a
 * file that a run has left behind, such as a warm cache, would look like a cure. */
#ifndef DRD_VERIFY_OLD_FILES_H
#define DRD_VERIFY_OLD_FILES_H

#include "runner/words.h"
#include "verify/programs.h"
#include "verify/relocation.h"

struct old_files_request {
    const char *run;
    uint32_t root;         /* as for inputs_read */
    const char *directory; /* as the run names it */
    const char *overlay;   /* It has the old programs and jars already. */
    const struct programs *programs;
    const struct relocation *relocation;
    bool is_foreign;
};

/* The paths are relative to the run's directory, if they are below it. */
struct old_files {
    struct words restored; /* changed or deleted since the run, or added where the run looked for that name */
    struct words lost;     /* changed or deleted, and DRD lacks the old content */
};

bool old_files_restore(struct old_files *out, const struct old_files_request *request, struct drd_error *e);
void old_files_fini(struct old_files *f);

#endif
