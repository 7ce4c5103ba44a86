/* What the runs of many programs have in common while ld.so links them: the list of libraries, /etc/ld.so.cache. Only
 * the first one that mapped it has its content in its stream; a replay finds it as a file of the stage. */
#ifndef DRD_REPLAY_LINKED_H
#define DRD_REPLAY_LINKED_H

#include "replay/stage.h"

/* `start`: the first record of a process that is staged. Where the other one's stream is damaged, no file is made, and
 * the process is shown the machine's own. */
void linked_stage(const struct stage *stage, struct store *s, const uint8_t *start, size_t length);

#endif
