/* The rules of Raft, and the events at which a node broke one.
 *
 * Classes of root causes are listed in rules.def; what finds them are families of rules (struct raft_rules), one file
 * each, which look at every fact before and after the model takes it in. A break is a decision of one node, at one event,
 * that the rule forbids for what the node knew: it is reported whether or not any property of Raft suffered. Which break
 * is the cause of a violation is decided later (cause/cause.h), from what each of them spoils. */
#ifndef DRD_RAFT_RULE_H
#define DRD_RAFT_RULE_H

#include "raft/grade.h"
#include "raft/model.h"
#include "util/sentence.h"

enum raft_class {
    RAFT_T00, /* none */
#define RULES(name)
#define CLASS(id, title, rule, reference) RAFT_##id,
#include "raft/rules.def"
#undef RULES
#undef CLASS
    RAFT_CLASS_COUNT
};

struct raft_class_row {
    const char *id;        /* "T07" */
    const char *title;     /* "an entry of an earlier term committed by counting replicas" */
    const char *rule;      /* in the paper's words */
    const char *reference; /* "Figure 2, Leaders" */
};
extern const struct raft_class_row raft_classes[RAFT_CLASS_COUNT];

/* What can no longer be trusted because of a break: by this a violation is traced back to it. */
enum raft_spoils {
    RAFT_SPOILS_NOTHING,   /* progress only */
    RAFT_SPOILS_ELECTION,  /* who led `term` */
    RAFT_SPOILS_LOG,       /* the node's log from `index` on */
    RAFT_SPOILS_ACK,       /* what the node acknowledged, from `index` on */
    RAFT_SPOILS_COMMIT,    /* the node's commit index, up to `index` */
    RAFT_SPOILS_STATE,     /* the node's state machine from `index` on */
    RAFT_SPOILS_READ,      /* an answer to a client */
    RAFT_SPOILS_TERM,      /* the node's term and vote, from `term` on */
    RAFT_SPOILS_MEMBERS,   /* majorities from `index` on */
};

#define RAFT_REASONS 8

/* An event that a break rests on: a step of the story. */
struct raft_reason {
    struct raft_witness at;
    struct sentence says; /* without the node in front: "granted its vote to s2 in term 4" */
};

/* Whether the logs have recovered from a break (rules/repaired.c). */
struct raft_repair {
    uint64_t end;                   /* of the cluster's longest log when the node last did it */
    uint64_t lost_index, lost_term; /* the last entry that the node deleted by it; 0: none */
    uint64_t order;                 /* of the fact from which the logs matched again; 0: they do not */
    uint64_t doubted;               /* The break may still have harmed entries up to this index; 0: none. */
};

struct raft_break {
    enum raft_class class;
    struct raft_witness at;     /* the decision: node and event */
    size_t cluster;
    enum raft_spoils spoils;
    uint64_t term, index;
    bool settled;               /* what was at `index` was settled before: another walk can tell it in full */
    char peer[RAFT_NODE_NAME];  /* id of the other node in it, or "" */
    bool unrecorded;            /* `peer` broke it, which is not recorded; `at` is where another node heard of it */
    unsigned doubts;            /* from break_likely, with `settle` as their words; raft_break_doubts has all */
    enum raft_class other;      /* a second class that fits the same events, for `other_why`; RAFT_T00: none */
    const char *other_why;      /* a constant string */
    uint64_t horizon;           /* the highest term in the cluster when the node last did it */
    bool assumes_voters;        /* the configuration was not known, so all servers were counted */
    bool is_latent;             /* its harm would show as a violation, so it is no part of another failure's name */
    bool is_lasting;            /* because of it, the node still refused its leader at the end of the run */
    uint64_t last;              /* it spoils no index after this one; 0: there is no such bound */
    bool harmless;              /* by itself it takes back nothing that others rely on: told where a violation rests on it */
    const char *shape;          /* which of the decisions of its class: an id, never shown, so that words may be mended */
    char library[64];           /* whose known bug this is (cause/library.h); "": none */
    const char *former_shape;   /* what earlier releases called the same events, for an alias; NULL: the same */
    struct sentence says;       /* with the node: "s0 committed index 2, an entry of term 2, as leader of term 18" */
    struct sentence settle;
    struct raft_reason reason[RAFT_REASONS]; /* earlier events, in the order in which they happened */
    size_t reasons;
    uint64_t count;             /* times this node did it (class, spoils, term and peer alike; of commits, up to
                                   `index`) while it was not healed */
    struct raft_witness healed; /* from here on it cannot hurt any more: the write reached the disk after all, the majority
                                   came; how is RAFT_HOW_NONE while it can */
    struct raft_repair repair;
    struct situation situation;  /* in which the node decided so */
    bool has_situation;          /* That has been looked up. */
    uint64_t request;            /* a key of the leader's latest request that showed it; 0: none did */
    struct raft_witness in_hand; /* A node met its effect here, and has not finished that step (rules/in_hand.c). */
};

struct step;

/* Something that a family of rules keeps for every node. */
struct each {
    void **item; /* by node; NULL: nothing to say of it yet */
    size_t count;
};
/* That of the node at hand, made and zeroed if it is new. */
void *each_of(struct step *s, struct each *all, size_t size);
void *each_at(const struct each *all, size_t node); /* NULL: none */
void each_fini(struct each *all);

/* A family of rules. All functions may be NULL. */
struct raft_rules {
    size_t size;                                        /* of the state that the family keeps for a model; zeroed */
    size_t each; /* what the state begins with is a struct each, of items of this size,
                    one a node, freed with the state; 0: it does not */
    bool forgets;                                       /* a new incarnation begins with its item zeroed */
    void (*before)(struct step *s, void *state);        /* the model does not know the fact yet */
    void (*after)(struct step *s, void *state);
    void (*unchecked)(struct step *s, void *state);     /* a message whose fields may have been misread */
    void (*restart)(struct step *s, void *state);       /* a new incarnation, before what is volatile is forgotten */
    void (*finish)(struct raft_model *m, void *state);  /* after the last fact */
    void (*fini)(void *state);
};

/* Report a break at the fact at hand. Class, spoils, term, index and texts are the caller's to fill in by the functions
 * below; NULL: the same was reported before (it is counted), or there are too many. Valid until the next call. */
struct raft_break *break_add(struct step *s, enum raft_class class, enum raft_spoils spoils, uint64_t term, uint64_t index,
                             const char *peer);
/* What was done: `shape` names it among the decisions of the class that spoil the same, for fingerprints (a constant
 * string, lower case, "counted"); `form` and what follows are the sentence for people (util/sentence.h). What is one
 * mistake has one shape, whatever words tell of it. */
#define break_text(b, shape, form, ...) break_says(b, shape, form, SENTENCE_SAID(__VA_ARGS__))
/* The break rests on facts that were only inferred: `doubts` names them (raft/grade.h), and the words say why. */
#define break_likely(b, doubts, form, ...) break_unsettled(b, doubts, form, SENTENCE_SAID(__VA_ARGS__))
/* Reasons are kept in the order of their events. One without an event (RAFT_HOW_NONE) is left out. */
#define break_reason(b, at, form, ...) break_rests_on(b, at, form, SENTENCE_SAID(__VA_ARGS__))
void break_says(struct raft_break *b, const char *shape, const char *form, const struct said *said, size_t count);
void break_unsettled(struct raft_break *b, unsigned doubts, const char *form, const struct said *said, size_t count);
void break_rests_on(struct raft_break *b, const struct raft_witness *at, const char *form, const struct said *said,
                    size_t count);
/* A rule was certainly broken, but the events fit class `other` too. `why` is a constant string. Accepts NULL. */
void break_or(struct raft_break *b, enum raft_class other, const char *why);
/* The same mistake goes on at a lower index: entries that are deleted one at a time, from the end. */
void break_lower(struct step *s, enum raft_class class, enum raft_spoils spoils, uint64_t index);

/* The latest break of the node at hand with these marks that is not healed; NULL: none. To heal one, set `healed`. */
struct raft_break *break_open(struct step *s, enum raft_class class, enum raft_spoils spoils, const char *peer);

/* Take back what was held against the node at hand at this index, and was not certain. */
void break_withdraw(struct step *s, enum raft_spoils spoils, uint64_t index);

/* Remove the breaks of a class at one event, because a better explanation of that event was found. */
void break_retract(struct step *s, enum raft_class class, const struct raft_witness *at);

/* rules/repaired.c: this step's node commits the break, or repeats it. */
void repair_begin(struct step *s, struct raft_break *b);

/* rules/in_hand.c: the same. */
void in_hand_begin(const struct step *s, struct raft_break *b);

/* For the model. */
void rules_init(struct raft_model *m);
void rules_before(struct step *s);
void rules_after(struct step *s);
void rules_unchecked(struct step *s); /* in place of both, for a message that no rule checks */
void rules_restart(struct step *s);
void rules_finish(struct raft_model *m);
void rules_fini(struct raft_model *m);

/* Whether the cluster has a finding or a broken rule. */
bool raft_cluster_is_accused(const struct raft_model *m, size_t cluster);

#endif
