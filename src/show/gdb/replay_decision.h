/* Makes a debugger stop at the line of a node's wrong decision. That line runs between two events, so a command names
 * it by the event that shows the decision, or by its step. */
#ifndef DRD_GDB_REPLAY_DECISION_H
#define DRD_GDB_REPLAY_DECISION_H

#include "debugger/debugger.h"
#include "verdict/conclusion.h"
#include "views/step_view.h"

/* If the event in `options` is that of the run's cause, this fills in `decision` and points `options` at it. */
void replay_decision_aim(const struct run *run, const struct step_at *named, struct debugger_options *options,
                         struct debugger_decision *decision);
/* Prints which event to name, if the process has such a decision. */
void replay_decision_suggest(const struct run *run, uint32_t process);
/* Makes the debugger stop at a step, which may be between two events. */
bool replay_step_aim(const struct run_view *run, const struct step_at *at, struct debugger_options *options,
                     struct debugger_decision *decision, struct drd_error *e);

#endif
