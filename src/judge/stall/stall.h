/* Why a cluster was stuck, lost its leader, or left a member behind. A stall is no violation of Raft: it changes
 * neither the verdict nor an exit code. See docs/stalls.md. */
#ifndef DRD_STALL_STALL_H
#define DRD_STALL_STALL_H

#include <stdio.h>

#include "raft/rule.h"
#include "raft/stall.h"
#include "reasons/reason.h"
#include "stall/link.h"
#include "util/json.h"
#include "verdict/claim.h"

#define STALLS_TOLD 3

struct conclusion;
struct run;

struct stall {
    struct stall_period period;
    enum raft_class class;        /* RAFT_T00: the cause was not looked for, or is not visible */
    enum reason_shape shape;      /* which variant of its class */
    bool is_injected;             /* a fault that was in force is enough to explain it */
    bool is_failure;              /* it is why the run counts as a hang */
    bool is_idle_transfer;        /* Earlier releases blamed the leader's silence. */
    enum link_kind link;          /* to the failure */
    enum claim_evidence evidence; /* that it caused the failure; `cause` is a cause only if it is seen or proved */
    struct reasons headline;      /* one line */
    struct reasons cause;
};

struct stalls {
    struct stall item[STALLS_TOLD]; /* the most important first */
    size_t count;
    size_t more;       /* stalls of a passing run that are not in `item` */
    bool is_brief;     /* the run passed: the stalls have no cause, and get one line */
    bool has_no_test;  /* only servers were recorded; set by stalls_explain_end */
    uint64_t begin;    /* ns: the start of the run */
    uint64_t recovery; /* ns that the cluster was given to recover; 0 if it was not checked */
};

/* NULL if there is no stall to report. With `wants_past`, a leader that was lost long before the failure is a possible
 * cause too. That changes no classification, so only a reader needs it. */
struct stalls *stalls_find(struct conclusion *c, const struct run *run, bool wants_past);
/* Finds the cause of a stall that lasted to the end of a run that passed, or that has a violation. Such a stall is
 * never the failure. That reads the run twice more. */
void stalls_explain_end(struct conclusion *c, const struct run *run);
void stalls_free(struct stalls *all); /* accepts NULL */
void stall_fini(struct stall *s);
/* The stall that makes the run a hang. NULL if there is none; accepts NULL. */
const struct stall *stalls_failure(const struct stalls *all);

/* Whether it says that there was no leader, although no message was read and the other facts do not show that. */
bool stall_is_unfounded(const struct stall *s, const struct raft_model *m);

/* A deadlocked node falls silent. Other causes need no replay, which takes seconds for a large server. */
bool stall_may_be_deadlock(const struct stall *s);
/* Puts the deadlock in front of the cause, and gives the stall its class. */
void stall_add_deadlock(struct stall *s, const char *node, const char *title);

const char *stall_kind_id(const struct stall *s); /* "no_leader": in JSON and in fingerprints */

#endif
