/* The Java stack of a mark. The JVM's agent writes it into the text of the group's mark, just before the node's mark,
 * so it needs no replay. */
#ifndef DRD_CAUSE_MARK_STACK_H
#define DRD_CAUSE_MARK_STACK_H

#include "replay/frames.h"

/* Returns the number of frames, innermost first. 0: the event has no such stack. */
size_t mark_stack_read(struct store *s, uint32_t process, uint64_t sequence, struct replay_frame *out, size_t most);

#endif
