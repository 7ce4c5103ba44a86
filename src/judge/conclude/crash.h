/* Which crash of a run gets a site (crash/crash_site.h). */
#ifndef DRD_CONCLUDE_CRASH_H
#define DRD_CONCLUDE_CRASH_H

#include "verdict/conclusion.h"

/* Renames the failure after its stored site, and sets c->crash_site then. The failure must be chosen and named. */
void crash_conclude(struct conclusion *c, const struct run *run);
/* Replays the process if a name needs its site. Returns whether the conclusion must be read again. */
bool crash_extend(const struct conclusion *c, const struct run *run);
/* Sets c->crash_site also if no name depends on it. That may take a replay. */
void crash_explain(struct conclusion *c, const struct run *run);

/* Makes the end of this process the conclusion's crash. */
void crash_take(struct conclusion *c, const struct run *run, const struct store_process *p);
bool crash_is_after_moment(const struct conclusion *c, const struct run *run, const struct store_process *p);

/* The index of a server of a service that exited unasked while it was serving; -1: none did. */
long crash_find_quit(const struct conclusion *c, const struct run *run);

/* Whether version 0.2.0 may have judged the ends of the processes differently. */
bool crash_may_be_new(const struct conclusion *c, const struct run *run);
/* If that release missed the run's crash, its fingerprint fits any crash. So the aliases become weak. */
void crash_aliases_weaken(struct conclusion *c, const struct conclusion *old);

#define CRASHES_MOST 16

struct crashes {
    const struct store_process *process[CRASHES_MOST];
    size_t count;
};

/* The crashes that the run's failure does not stand for. A known failure must not hide them. */
struct crashes crash_others(const struct conclusion *c, const struct run *run);
/* Gives one of them the fingerprint that it would have alone. False: it may only repeat the run's first crash. */
bool crash_name(const struct conclusion *c, const struct run *run, const struct store_process *p,
                struct failed_test *out);

#endif
