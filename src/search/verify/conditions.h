/* The old build of a failed run, and the plans under which it may fail again. */
#ifndef DRD_VERIFY_CONDITIONS_H
#define DRD_VERIFY_CONDITIONS_H

#include "explore/shrink.h"
#include "verify/old_files.h"
#include "verify/rerun.h"

struct old_build {
    const struct verify_options *options;
    struct shrink_origin origin;
    struct relocation relocation;
    struct verify_case subject; /* with the lines of the old build, and without a command */
    struct programs programs;
    struct diagnosis diagnosis; /* all zeros if there is none */
    bool is_reduced;            /* The failed run has been shrunk already. */
    struct words command;       /* that starts the old build */
    char *copies;               /* directory of the old build's programs and files */
    bool has_old_programs;      /* Some are in that directory. */
    struct old_files files;
    struct reruns reruns; /* of `subject` */
    unsigned shrinking_runs;
};

/* Reads the failed run. `b` is zeroed, and must be closed in any case. */
bool old_build_open(struct old_build *b, const char *run, const struct verify_options *o, struct drd_error *e);
/* Call this before a command that builds, to keep the files that the run lacks. */
void old_build_keep(const struct old_build *b);
/* Makes it ready to run. Call this after the new build, which may replace its programs. */
bool old_build_restore(struct old_build *b, struct drd_error *e);
/* The run was made on another machine or in another folder. */
bool old_build_has_moved(const struct old_build *b);
/* Fails with the reason if the old build's runs neither pass nor fail as the run did. It replaces the plan. */
bool old_build_try(struct old_build *b, struct drd_error *e);
void old_build_close(struct old_build *b);

/* These functions set the plan of the subject, with its seed and its anchors. The first three make no run, and return
 * false if the failed run has no such plan. */

/* The run's own delay, but no longer than the one that conditions_shrink would choose. */
bool conditions_own(struct old_build *b);
/* No delays. */
bool conditions_plain(struct old_build *b);
/* The same, but a run ends soon after the time at which the failed run broke a rule or a property of Raft. */
bool conditions_short(struct old_build *b);
/* The run's own plan, or the usual one for a recording. `is_repeated`: the old build failed again within a few runs. */
bool conditions_repeat(struct old_build *b, bool *is_repeated, struct drd_error *e);
/* The same plan. `failed` counts how often the old build fails in a few runs, which are no samples. It is 0 unless the
 * failure's own seed fails. */
bool conditions_pilot(struct old_build *b, unsigned *failed, struct drd_error *e);
/* The shrunk plan with a longer delay. `is_repeated`: the old build failed again with the failure's own seed. */
bool conditions_shrink(struct old_build *b, bool *is_repeated, struct drd_error *e);

#endif
