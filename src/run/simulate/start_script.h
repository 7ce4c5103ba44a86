/* A project's script in place of a Procfile. Its servers are the nodes (servers.h). Many scripts stop all servers or
 * remove their data when one ends, so a script is held once it has done its work. */
#ifndef DRD_SIMULATE_START_SCRIPT_H
#define DRD_SIMULATE_START_SCRIPT_H

#include <stdbool.h>

struct machine;
struct process;
struct task;

void start_script_begin(struct machine *m);
/* Ends the simulation if the script builds. False: it does. */
bool start_script_may_exec(struct machine *m, const struct task *t);
/* Whether all its processes are servers, or only wait for servers, for input or for a long time. */
bool start_script_is_idle(struct machine *m);
void start_script_hold(struct machine *m);
/* A watchdog in the background is not held, so its signals are dropped. */
bool start_script_may_signal(const struct machine *m, const struct process *from, const struct process *to);

#endif
