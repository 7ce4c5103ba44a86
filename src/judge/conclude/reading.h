/* One reading of a run as it is stored, without any replay: its failure, its model, and a first judgement. */
#ifndef DRD_CONCLUDE_READING_H
#define DRD_CONCLUDE_READING_H

#include "conclude/conclude.h"

/* Begins a conclusion with how the command ended. `former` may be NULL. After any result, conclusion_fini is due. */
bool reading_begin(struct conclusion *c, const struct run *run, const struct former_reading *former,
                   struct drd_error *e);
/* Builds the model from the facts that the run has now, and judges it. An earlier judgement is discarded. */
bool reading_judge(struct conclusion *c, const struct run *run, const struct conclusion_request *request,
                   struct drd_error *e);
struct moment_run reading_failed_run(const struct conclusion *c, const struct run *run);

/* outcome.c, the last part of reading_judge: the kind of the failure, and its fingerprint. `is_explained` also
 * finds the stalls that cannot be the failure. */
void conclusion_judge(struct conclusion *c, const struct run *run, bool is_explained);
/* Two of its steps, which aliases/endings.c repeats with other ends of the processes. */
bool conclusion_find_crash(struct conclusion *c, const struct run *run, const bool *member);
void conclusion_name(struct conclusion *c, const struct run *run);

/* release.c. Frees all but what reading_begin has read. */
void conclusion_forget_judgement(struct conclusion *c);

#endif
