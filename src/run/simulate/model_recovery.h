/* Kills a recovering node at each of its steps. A step is a sync, a truncation, or a change of a file's name.
 *
 * Two steps may be microseconds apart, so a kill at a random time misses the window between them. Instead, the node is
 * killed after the first step that this run has not tried, and is restarted at once, so that it reaches the next one.
 * The seed chooses which runs do that, and at which step they begin.
 *
 * The kills and restarts are drawn steps of the plan. Nothing else here may affect the run, since a stored plan has no
 * model. */
#ifndef DRD_SIMULATE_MODEL_RECOVERY_H
#define DRD_SIMULATE_MODEL_RECOVERY_H

#include <stdint.h>

struct fault;
struct inode;
struct machine;
struct process;

/* Needs a model. The other functions do nothing unless this one has chosen the run. */
void recovery_begin(struct machine *m);
void recovery_fini(struct machine *m);

void recovery_note_program(struct machine *m, const struct process *p);
void recovery_note_listener(struct machine *m, const struct process *p);
void recovery_note_message(struct machine *m, uint32_t from, uint32_t to);
void recovery_note_fault(struct machine *m, const struct fault *f, const uint32_t *node);

/* `file` is NULL if the name was removed. */
void recovery_note_name(struct machine *m, struct inode *directory, const char *name, struct inode *file);
void recovery_note_truncation(struct machine *m, struct inode *file);
void recovery_note_sync(struct machine *m, uint32_t node, struct inode *file);

#endif
