/* How a diff_run is filled. */
#ifndef DRD_DIFF_GATHER_H
#define DRD_DIFF_GATHER_H

#include "diff/run.h"
#include "steps/steps.h"

/* The fact at hand, after the model and the steps have taken it in. */
struct gather {
    struct diff_run *run;
    struct diff_node *node;
    const struct raft_fact *fact;
    struct raft_node *member;
    struct step_state before, after;
};

struct diff_entry {
    uint32_t event;  /* 1 + the event that appended it; 0: none */
    uint32_t digest; /* the low bits of raft_variant.digest */
};

enum gather_topic { TOPIC_SENT, TOPIC_RECEIVED, TOPIC_CUT, TOPIC_ROLE, TOPIC_STATE };

/* run.c */
struct diff_event *gather_emit(const struct gather *at, enum diff_kind kind, uint64_t term, uint64_t index);
void gather_text(const struct gather *at, struct diff_event *event, const char *text); /* accepts NULL */
uint16_t gather_peer(const struct gather *at, const char *id);
struct diff_entry *gather_entry(const struct gather *at, uint64_t index);
/* Remembers the value for this life of the node. False if it repeats the previous value, which is 0 at first. */
bool gather_update(const struct gather *at, enum gather_topic topic, uint16_t peer, uint64_t value);

/* gather.c */
void gather_fact(const struct gather *at);
struct diff_event *gather_appended(const struct gather *at, uint64_t index); /* as diff_run_entry */
/* Whether the node has appended a different entry at this index. */
bool gather_conflicts(const struct gather *at, const struct raft_entry *shown);
/* The digest of an entry, without what differs by chance. */
uint64_t gather_content(const char *protocol, const struct raft_entry *entry);

/* messages.c */
void gather_message(const struct gather *at);

#endif
