/* What became of this command's attempts to replay. An answer that lacks a replay can be cached if this machine cannot
 * make any, but not if a replay began and failed, since the next one may succeed. */
#ifndef DRD_REPLAY_ATTEMPTS_H
#define DRD_REPLAY_ATTEMPTS_H

#include <stdint.h>

void attempts_note_start(void);
/* This machine lacks what the process needs, such as its program. */
void attempts_note_refusal(uint32_t process);

/* The first process that was refused, if no replay has started. Otherwise 0. */
uint32_t attempts_only_refused(void);

#endif
