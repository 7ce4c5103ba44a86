/* Sentences in the past tense about the faults of a run, with the damaged file and what the node logged about it. */
#ifndef DRD_PROMISE_FAULT_STORY_H
#define DRD_PROMISE_FAULT_STORY_H

#include "incident/incident.h"
#include "store/disk_effects.h"

struct conclusion;
struct run;

struct fault_story {
    const struct run *run;
    const struct incidents *incidents;
    struct disk_effects effects;
    uint64_t begin; /* ns: the start of the run */
};

struct fault_sentence {
    char text[600]; /* "n2 had a power failure at 3.3 s"; holds text of the recorded programs */
    char event[96]; /* of the node's complaint; "" if there is none */
};

void fault_story_init(struct fault_story *s, struct conclusion *c, const struct run *run);
void fault_story_fini(struct fault_story *s);

bool incident_is_injected(const struct incident *i); /* a fault, and no repair */
bool incident_is_damage(const struct incident *i);

/* The fault with these words, at `time` after the run's start. NULL: there is none. */
const struct incident *fault_story_find(const struct fault_story *s, uint64_t time, const char *words);
/* The last fault on the node (NULL: any node), other than damage. With `has_signals`, also a signal that ended it. */
const struct incident *fault_story_last(const struct fault_story *s, const char *node, bool has_signals,
                                        uint64_t until);
/* The node's first complaint about that damage. NULL: there is none. */
const struct incident *fault_story_complaint(const struct fault_story *s, const struct incident *damage);
/* How much of the damaged file's path a text mentions: the bytes of those components. */
size_t fault_story_overlap(const struct fault_story *s, const struct incident *damage, const char *text);

struct fault_sentence fault_story_say(const struct fault_story *s, const struct incident *fault);

#endif
