/* How an acknowledged value was lost: the conclusion from the history of its copies (copies/copies.h). */
#ifndef DRD_PROMISE_LOSS_H
#define DRD_PROMISE_LOSS_H

#include "copies/copies.h"
#include "failure/workload.h"
#include "util/json.h"
#include "util/sentence.h"
#include "verdict/claim.h"

#define LOSS_SUMMARY 3

struct account;

enum loss_kind {
    LOSS_UNKNOWN,       /* The run allows no claim. */
    LOSS_NEVER_WRITTEN, /* to any file of the nodes in question */
    LOSS_UNSYNCED,      /* A power failure discarded a copy, or tore its file. */
    LOSS_DAMAGED,       /* Damage hit a copy or its file. */
    LOSS_DELETED,       /* Processes ended all copies, or the directory of `dropped`. No fault had touched a copy. */
    LOSS_ON_DISK,       /* A copy is left, and no fault has touched one. */
    LOSS_KINDS,
};

/* Its pointers point into `copies` and the list of processes. */
struct loss {
    enum loss_kind kind;
    /* CLAIM_SEEN: the summary tells the whole way to the loss. Else its facts are seen, but they may not be the cause.
     */
    enum claim_evidence evidence;
    const char *node;       /* that lost the last copy, never wrote one, or still has one; NULL: unknown */
    char stop[96];          /* the event at which to stop a replay; may be "" */
    bool has_power_failure; /* A power failure discarded a copy, or came before its write. */

    struct copies copies;
    char value[COPIES_VALUE_MOST];
    const char *key;         /* a word that may name the write; may be "" */
    uint64_t reported;       /* ns */
    uint64_t begin;          /* ns: the start of the run */
    uint64_t acknowledged;   /* ns; 0: unknown */
    char scope[64];          /* the node whose copies are in question; "": all nodes */
    const struct copy *last; /* the last one that ended, if none is left in the scope; else NULL */
    const struct copy *kept; /* one that is left in the scope; may be NULL */
    /* The first copy that a fault ended or changed the file of, and that its node did not write again. May be NULL. */
    const struct copy *harmed;
    /* Without such a copy: a fault that came at the right time, with no known link to the loss. May be NULL. */
    const struct copies_fault *suspect;
    /* Beside `kept`, which may be in an old log: the last copy in a kind of file that gets the value later. */
    const struct copy *dropped;
    const struct copy *elsewhere; /* beside `kept`: a peer's copy, in a kind of file that never got the value here */
    char action[64];              /* of the workload, during which `last` or `dropped` ended; may be "" */
    char *directory;              /* in which the run's command started */
};

/* Reads the run once, up to `log->broken`. NULL: no promise is broken, its line has no `data`, or the run is damaged.
 * `process` and `key` must outlive the result. */
struct loss *loss_read(const struct run *run, const struct workload_log *log, const char *key);
/* Whether the node in the scope had stored the value before an operator replaced it. */
bool loss_is_of_new_member(const struct loss *l);
void loss_free(struct loss *l); /* accepts NULL */

const char *loss_kind_id(enum loss_kind kind); /* "never-written"; it never changes, so a fingerprint may use it */

/* Whether a fault ended the copy, or the node did as the first thing after a fault had changed the file. */
bool loss_is_by_fault(const struct copy *c);

/* Whether the value may have been longer than DRD keeps. Other values may then begin with it. Accepts NULL. */
bool loss_value_is_cut(const struct loss *l);

uint64_t loss_time(const struct loss *l); /* ns: when `last` or `dropped` ended; 0: neither did */
/* Whether the copy is in the kind of file that got the value first, and no later than its commit. */
bool loss_is_in_log(const struct loss *l, const struct copy *c, uint64_t committed);
/* The node's newest other copy at `time`. May be NULL. */
const struct copy *loss_copy_beside_log(const struct loss *l, const char *node, uint64_t committed, uint64_t time);

/* loss_words.c. Sentences for the first screen, in order of time. Returns how many there are. */
struct loss_note {
    enum claim_evidence evidence;
    struct sentence says;
};
size_t loss_summary(const struct loss *l, struct loss_note out[LOSS_SUMMARY]);
/* Who had synced the value at its acknowledgement. It says nothing if DRD does not know. */
void loss_syncs_say(struct sentence *s, const struct loss *l);
/* How a copy was stored, and what became of it. */
void loss_storing_say(struct sentence *s, const struct loss *l, const struct copy *c);
void loss_fate_say(struct sentence *s, const struct loss *l, const struct copy *c);

/* loss_json.c: the key "loss" of an open object. Accepts NULL. */
void loss_json(const struct loss *l, struct json_writer *j);

#endif
