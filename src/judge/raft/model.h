/* The cluster as the facts of a run show it: who led which term, each node's log, commit index and vote.
 *
 * A pure step function: one fact in, changes of the state out to the properties (raft/properties.h), findings kept. No
 * input or output, no clock, no random. Facts come in causal order (protocol_walk), but nothing breaks if they do not:
 * a message is never matched with its other end, each end is a fact of its own about the node that shows it.
 *
 * Every piece of state carries a witness, the event that shows it, and how: what a node says or writes itself is *seen*;
 * what follows from the rules of Raft (a follower that acknowledged AppendEntries holds its entries) is *inferred*. */
#ifndef DRD_RAFT_MODEL_H
#define DRD_RAFT_MODEL_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "protocol/protocol.h"
#include "raft/basis.h"
#include "raft/book.h"
#include "raft/dialect.h"
#include "raft/groups.h"
#include "raft/kept.h"
#include "raft/pages.h"
#include "raft/relays.h"
#include "raft/settled.h"
#include "raft/shared.h"
#include "raft/short_names.h"
#include "raft/situation.h"
#include "raft/witness.h"
#include "util/map.h"

/* One entry that was seen at one index. Two of them at an index differ in term, or in content (which Raft excludes). */
struct raft_variant {
    uint64_t index, term;
    uint64_t digest;        /* 0: unknown */
    const char *protocol;   /* digests of different adapters cannot be compared; */
    uint64_t second_digest; /* marks and messages of one node tell of the same entries */
    const char *second_protocol;
    bool offered;           /* a message that a leader sent or a follower received carries it */
    bool is_withdrawn;      /* a sole voter restarted before it synced or sent the entry, and no log has shown it since */
    bool has_twin; /* Another entry has the same index and term. */
    bool revived;           /* it was settled, and came up again: words and some of the events are lost */
    char type, text[48], end[23];
    bool shows_end, shows_digest; /* Its text does not tell it from another entry at its index: raft/lookalike.h. */
    struct raft_witness shown;     /* first log seen to hold it */
    struct raft_witness committed; /* first node seen to have committed it */
    uint64_t committed_term;       /* a term in which it was committed already; UINT64_MAX: unknown */
    struct raft_witness led;       /* the leader of `led_term`, the highest, that held it */
    uint64_t led_term;
    struct raft_witness linked;    /* a log that holds it after an entry of `previous_term` */
    uint64_t previous_term;
    struct raft_witness replaced;  /* latest: a log that held it and holds another entry there now, or none */
    const struct raft_variant *replaced_by; /* NULL: none, or not known */
    struct raft_witness applied;   /* first that states a digest of the state after it */
    uint64_t state;
    struct raft_variant *next;     /* another entry seen at this index */
};

/* A place in the log of one node. */
struct raft_slot {
    struct raft_variant *variant;  /* NULL: not known */
    struct raft_witness witness;
    struct raft_witness committed; /* of this node; how is RAFT_HOW_NONE while it is not */
    struct raft_witness synced;    /* that it reached stable storage; how is RAFT_HOW_NONE while that is not seen */
    bool durable;
    bool is_sampled;               /* The node's state has shown the entry's content. */
    bool earlier;                  /* from an earlier incarnation, not confirmed since */
};

/* AppendEntries or InstallSnapshot received and not answered yet. */
struct raft_pending {
    uint64_t term, previous, previous_term, commit;
    struct raft_witness at;
    char leader[RAFT_NODE_NAME];
    bool snapshot;
    bool names_entry; /* as previous_names_entry had it when the message arrived */
    bool leaves_gap; /* the node cannot have had the entry at `previous` when the message arrived */
    size_t count;
    struct raft_variant **entry;
};

/* A refusal does not say which request it answers, so requests and answers are counted. */
struct raft_answers {
    uint64_t owed;
    uint64_t excused;           /* of those, the most that may be refusals if the inferred log is right */
    uint64_t denied, denied_at; /* for raft_node_denied: the index, and the order of the refusal */
    uint64_t verified;          /* order at which the latest request arrived that the node has acknowledged */
    uint64_t conflict, conflict_term; /* for node_conflict: the index, and the term of the node's entry */
};

struct raft_node {
    char name[RAFT_NODE_NAME]; /* of DRD (store_process.node) */
    char id[RAFT_NODE_NAME];   /* in the protocol; "" unknown */
    char own_name[RAFT_NODE_NAME]; /* in its program, if `id` is an address; "" unknown */
    size_t member;   /* of a finished model: the first node with this id in the cluster, if their processes have different names */
    bool is_identified; /* Its id has been looked up in the latest leader's configuration. */
    bool was_listed; /* by a leader's configuration */
    bool is_voter;   /* in the latest leader's configuration */
    bool is_released; /* A leader has not counted it as a voter, and it has taken no entry as a voter since. */
    bool may_be_new;  /* This incarnation need not remember the earlier ones. */
    bool is_retired;  /* An operator has removed and emptied it, so its next incarnation is a new member. */
    uint64_t unseen_change; /* raft_cluster.latest_change at its restart */
    size_t cluster;
    uint32_t process, incarnation; /* that it runs as now */
    bool complete;                 /* so far, all its processes are recorded to their ends */
    bool speaks;               /* it sends, receives or states: a program that only touches files may be a tool */
    uint64_t term;             /* latest it showed as its own */
    uint64_t heard;            /* highest term it can know of: its own or received */
    uint64_t bound;            /* highest term that it must have: its own, or received in what nobody may disregard */
    bool term_known;           /* `heard` bounds its term in this incarnation */
    int role;
    uint64_t role_term;        /* of the role that it stated last; 0: it stated none in this incarnation */
    uint64_t leading;          /* the latest term it led; 0 none */
    uint64_t leading_since;    /* order of the fact that shows it */
    char vote[RAFT_NODE_NAME];
    uint64_t vote_term;
    uint64_t commit, applied;
    uint64_t commit_term;      /* highest term of an entry that it committed in this incarnation */
    uint64_t stated_commit[2], stated_term[2]; /* by whether a file shows it, of this incarnation */
    uint64_t fell_from;      /* term that its file had before the one it has; 0: it did not fall, or is back there */
    bool own_log;              /* it shows its log itself: disk or marks */
    bool is_sampled;           /* as raft_fact has it */
    bool is_watched;           /* STATE_IS_WATCHED */
    bool is_timely;            /* STATE_IS_TIMELY: no other node knows of an entry before its sample shows it */
    bool disk;                 /* it shows its log by files: what is not durable there is not durable */
    uint64_t base, last;       /* entries from `base` to `last` may be in `log`; of the one at `base` only the term */
    uint64_t snapshot;         /* last index that a snapshot stands for; 0 none */
    uint64_t compacted;        /* the highest that a snapshot ever stood for, whatever the log file begins with now */
    struct pages log;          /* of struct raft_slot */
    struct pages former;       /* of uint64_t: the terms of the entries that only marks showed before a restart */
    struct raft_kept kept;
    struct raft_holes holes;
    struct raft_pending *pending;
    size_t pending_count;
    struct raft_answers answers;
    struct raft_book book;
    struct raft_letter shown_request; /* with unchecked messages: its latest RequestVote that arrived */
    bool is_request_paired;           /* both ends of that request were seen */
};

struct raft_vote {
    struct raft_witness witness; /* node: the voter. A candidate's vote for itself: its first RequestVote */
    char candidate[RAFT_NODE_NAME];
    uint64_t silence;            /* ns since the voter last heard from a leader; 0: it never did since its start */
    uint32_t incarnation;        /* of the voter */
    bool is_transfer;            /* the leader had asked the voter to stand for this term */
};

struct raft_leader {
    struct raft_witness witness; /* node: the leader, unless `id` is set */
    char id[RAFT_NODE_NAME];     /* heard of by the witness's node, not itself recorded */
    uint32_t incarnation;        /* a node may lead a term again that it has forgotten; 0: only heard of */
};

struct raft_term {
    uint64_t term;
    struct raft_leader *leader;
    size_t leaders;
    struct raft_vote *vote;
    size_t votes;
    size_t sender; /* with unchecked messages: 1 + the first node that sent AppendEntries; 0: none did */
    uint64_t log_end;               /* of a leader */
    struct raft_witness log_end_at; /* how is RAFT_HOW_NONE if no leader has shown the end of its log */
};

/* An id of the protocol that was heard of. */
struct raft_peer {
    char id[RAFT_NODE_NAME];
    int node;    /* -1: not recorded, or not known to be */
    bool heard;  /* a node received something from it */
};

/* Nodes that may be members of one Raft group. */
struct raft_cluster {
    struct pages entries;      /* of struct raft_variant *, by index: what logs, messages and findings speak of now */
    size_t live, settle_at;    /* variants in `entries`; that many are looked at again */
    struct raft_settled settled; /* the rest */
    uint64_t committed;        /* highest index that a node was known to have committed */
    uint64_t compared;         /* its part of raft_model.compared */
    struct raft_term *term;    /* sorted by term */
    size_t terms;
    struct raft_peer *peer;
    size_t peers;
    const char *protocol;      /* of its nodes; NULL: only marks were seen */
    char id[RAFT_NODE_NAME];   /* the cluster id of the protocol; "" unknown */
    uint32_t group;            /* as raft_groups_of has it */
    uint32_t named_group;      /* as raft_fact has it */
    uint32_t part;             /* as raft_placement has it; 0: the cluster was not divided from another */
    struct raft_dialect stated_dialect; /* by a probe file; its protocol is NULL if there is none */
    size_t first_node, end_node;        /* Its nodes are in this range of the model's, perhaps among others. */
    size_t first_process, end_process;  /* likewise for the processes of these nodes, */
    size_t first_incident, end_incident; /* and for their incidents */
    char doubt[256];           /* why it may be more than one group; "" if there is no doubt */
    struct raft_basis basis;        /* of a finished model */
    bool has_had_breaks;            /* Otherwise its steps need not look at the breaks of the model. */
    bool states_roles;              /* A node has stated another role than follower. */
    uint64_t latest_change;         /* the highest index of a configuration */
    size_t view_node; /* the latest leader */
    uint64_t view_term, view_order; /* of that leader, and of the fact that gave it its configuration */
    char unmatched[RAFT_NODE_NAME]; /* a voter that may be one of the nodes under another name; "": none */
};

struct raft_process {
    uint32_t number;
    char name[RAFT_NODE_NAME];
    uint32_t incarnation;
    uint32_t forked_from; /* 0: it began with a program of its own */
    uint64_t start, end;
    uint64_t event_end; /* the number after that of its last event */
    bool complete;
    int status; /* as waitpid(2) gives it; -1: unknown, or not ended */
    int node; /* -1: no fact so far */
    char self[RAFT_NODE_NAME]; /* several nodes share the process: the id of this one. "": the process itself */
    uint32_t named_group;      /* the process is in several Raft groups: this one. 0: the process itself */
};

struct raft_finding; /* raft/properties.h */
struct raft_break;   /* raft/rule.h */
struct client_conflict; /* raft/conflict.h */

/* Something from outside that happened to a node: what sets the stage. */
struct raft_incident {
    struct raft_witness at;   /* node is UINT16_MAX for what drd fault was asked to do, about the nodes that `peer` names */
    uint64_t time;
    enum raft_fact_kind kind; /* RAFT_FACT_START, _FAULT, _WRITE_FAILED */
    enum fault_kind fault;    /* RAFT_FACT_FAULT */
    bool is_deletion;         /* RAFT_FACT_STOP: the node deleted its state */
    char text[48];
    char peer[RAFT_NODE_NAME];
};

/* Indexes of which all is to be kept. */
struct raft_keep {
    uint64_t first, last;
};
#define RAFT_KEEPS 32

struct raft_model {
    struct raft_keep keep[RAFT_KEEPS]; /* for the caller to fill in before the first fact */
    size_t keeps;
    struct raft_shared shared; /* processes that hold several nodes; set before the run is read */
    struct raft_groups groups; /* which nodes are one cluster; the same */
    struct raft_relays relays; /* processes whose facts are left out; the same */
    struct client_conflict *conflict; /* found by an earlier reading of the run; the same. The model frees them */
    size_t conflicts;
    uint64_t tail;             /* committed entries that stay in the log of a node; the caller may change it, too */
    struct raft_process *process;
    size_t processes;
    struct raft_node *node;
    size_t nodes;
    struct short_names short_names; /* of the finished model */
    struct raft_cluster *cluster;
    size_t clusters;
    struct map process_index, node_index, cluster_index; /* by the keys of raft/identity.c */
    struct raft_finding *finding;
    size_t findings;
    uint64_t found[16];        /* by property: all, kept in `finding` or not */
    struct raft_break *rule_break; /* in the order of their events */
    size_t breaks, breaks_capacity;
    struct situations situations;
    struct raft_break *unfounded; /* not reported: their cluster is not confirmed, or their order is not known */
    size_t unfoundeds;
    void **rule_state;         /* of the families of rules */
    struct raft_incident *incident; /* in the order of their events */
    size_t incidents;
    uint64_t facts;            /* steps so far */
    uint64_t committed;        /* (node, index) pairs seen or inferred to be committed, entry known */
    uint64_t compared;         /* those of them that another node had committed before */
    uint64_t messages;         /* facts that are messages */
    uint64_t late;             /* facts of an incarnation that came after facts of the next one: not used */
    char shared_name[RAFT_NODE_NAME]; /* of a finished model: two running nodes had this name; may be "" */
    char bounds[200];          /* that the run exceeded: "512 broken rules, 256 open reads" */
    bool unjudged;             /* set after its creation: the state alone is wanted, no rule is looked at */
    bool has_wrong_roles;      /* The messages contradict the guessed field for the role. */
    bool is_full;              /* too many nodes or processes: steps are ignored from then on */
};

struct raft_model *raft_model_create(void);
void raft_model_destroy(struct raft_model *m); /* accepts NULL */
/* Notes that the model has dropped something, because it keeps only `most` of `what`. */
void raft_model_bound(struct raft_model *m, unsigned most, const char *what);

/* Tell of a process before its first fact: the node it is, and when it lived (end 0: unknown). A process that was not
 * told of becomes a node "process N" of its own. */
void raft_model_process(struct raft_model *m, uint32_t number, const char *node, uint32_t incarnation, uint64_t start,
                        uint64_t end, bool complete);
/* How a process that was told of ended. */
void raft_model_status(struct raft_model *m, uint32_t number, int status);
/* Both, of all processes of a run. */
void raft_model_processes(struct raft_model *m, const struct store_process *process, size_t count);
/* False, and why: not all facts were taken in. */
bool raft_model_is_whole(const struct raft_model *m, struct drd_error *e);

/* Takes in one fact. Returns the index of its node, or -1 if it belongs to none. */
int raft_model_step(struct raft_model *m, const struct raft_fact *fact);
/* After the last one: what can only be judged when all ids are known. */
void raft_model_finish(struct raft_model *m);
/* Forget what broke: what was seen does not bear it. */
void raft_model_pardon(struct raft_model *m);
/* The node that a fact is of, as the model told them apart; -1: none. */
int raft_model_node(const struct raft_model *m, const struct raft_fact *fact);
/* A server without DRD_NODE has another process name in each life, and its node has the first of them. */
const char *raft_node_process_name(const struct raft_model *m, int node, uint64_t time);
bool raft_node_has_name(const struct raft_model *m, size_t node, const char *name);

/* What another walk should keep, to tell in full what this one found at indexes that were settled: how many. */
size_t raft_model_revisit(const struct raft_model *m, struct raft_keep keep[RAFT_KEEPS]);

/* The entry a node holds at an index; NULL if that is not known. */
struct raft_slot *raft_node_slot(struct raft_node *n, uint64_t index);
/* The term of the entry that the node last stated at this index in an earlier life; 0: none. */
uint64_t node_former_term(struct raft_node *n, uint64_t index);
/* Whether the node was seen to hold the entry now. Otherwise that is inferred. */
bool raft_slot_is_seen(const struct raft_node *n, const struct raft_slot *slot);
/* Whether the entry's leader has sent it, but has not yet shown it in its state. */
bool raft_entry_awaits_sample(const struct raft_model *m, const struct raft_variant *v);
/* The index of an inferred entry that the node lacks, if the latest fact is a refusal that shows this. Otherwise 0. */
uint64_t raft_node_denied(const struct raft_model *m, const struct raft_node *n);
/* First of the entries seen at an index, NULL if none. It stays until the end of the step. */
struct raft_variant *raft_cluster_entries(struct raft_cluster *c, uint64_t index);
struct raft_term *raft_cluster_term(struct raft_cluster *c, uint64_t term); /* NULL: nothing known of it */
struct raft_peer *raft_cluster_peer(const struct raft_cluster *c, const char *id); /* NULL: nobody has named the id */
int raft_cluster_peer_node(const struct raft_cluster *c, const char *id);          /* -1: not recorded, or unknown */
/* The Go test that made the cluster; NULL if that is not known. */
const char *raft_cluster_test(const struct raft_cluster *c);
/* The vote that a leader, by its id, gave itself: where its candidacy began. NULL: not seen. */
const struct raft_vote *raft_leader_own_vote(const struct raft_term *t, const struct raft_leader *l, const char *id);
/* Whether another's vote helped that leader into office. */
bool raft_vote_elected(const struct raft_term *t, const struct raft_vote *v, const struct raft_leader *l, const char *id);
/* Whether the content may be that of an entry, as an adapter tells it; false: it is another for certain. */
bool raft_variant_is(const struct raft_variant *v, const struct raft_entry *e, const char *protocol);
/* Whether this adapter gave the content this digest. */
bool raft_variant_shows(const struct raft_variant *v, uint64_t digest, const char *protocol);
/* Whether two entries of one index are different entries, as two witnesses show them. */
bool raft_entries_differ(const struct raft_variant *a, const struct raft_witness *wa, const struct raft_variant *b,
                         const struct raft_witness *wb);

/* Shown by a file of the node, not stated or sent. */
static inline bool raft_fact_is_of_file(const struct raft_fact *fact)
{
    return fact->written || fact->durable || fact->loaded;
}

#endif
