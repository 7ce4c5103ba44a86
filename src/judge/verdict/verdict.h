/* The verdict on a run: which property of Raft broke, where, and by which events it is seen; or that none did; or why
 * that cannot be told. */
#ifndef DRD_VERDICT_VERDICT_H
#define DRD_VERDICT_VERDICT_H

#include <stdio.h>

#include "checks/record.h"
#include "history/audit.h"
#include "history/key_difference.h"
#include "moment/moment.h"
#include "probe/probe.h"
#include "raft/properties.h"
#include "raft/read.h"
#include "replay/frames.h"
#include "replay/site.h"
#include "source/excerpt.h"
#include "sources/unread.h"
#include "store/lowered.h"
#include "store/store.h"
#include "util/json.h"
#include "verdict/chain.h"

enum verdict_status { VERDICT_NONE, VERDICT_VIOLATED, VERDICT_UNKNOWN };

extern const char *const verdict_status_names[3];

#define VERDICT_LIVE "live" /* the state of a snapshot of a run that is being recorded */

enum decision_place {
    PLACE_OF_DECISION,
    PLACE_OF_LOST_CHANGE, /* The node made a change there, and had lost it after a restart. */
    PLACE_NEAR_DECISION,  /* The result showed there. */
    PLACE_OF_TEST,   /* The node compared a message with its state there, and omitted a change or a test. */
    PLACE_OF_MESSAGE,     /* A field of the message got its value there. */
    PLACE_OF_RESET,       /* After a restart, the node overwrote there what it had loaded. */
    PLACE_OF_READ,        /* The node began to confirm a read there. Another task reported the result. */
    PLACE_OF_OTHER_WRITE, /* No write has the wrong value. The nearest write of the field was there. */
    DECISION_PLACES
};

/* What a second line has to do with a decision in C or C++. Runs store these numbers. */
enum decision_relation {
    RELATED_NOTHING,
    RELATED_HELPER, /* It made the condition or the value. */
    RELATED_VOTE,   /* It changed the node's earlier vote in the same term. */
    RELATED_THREAD, /* It had changed the term in another thread, whose function had not returned. */
    RELATED_RESTART, /* It set the field in the process that has lost the change. */
    DECISION_RELATIONS
};

#define DECISION_CALLEES 8

struct decision_detail {
    bool is_native;                               /* The first frame was chosen by cause/native_place.h. */
    struct replay_frame callee[DECISION_CALLEES]; /* from that frame's callee down to the write */
    size_t callees;
    enum decision_relation relation;
    struct replay_frame related;
    const struct excerpt *excerpt; /* of decision_second_place; may be NULL */
};

#define FINGERPRINT_ALIASES 320 /* bytes for a list such as "4:b40729-CHECK 4:d4fbce-CHECK" */

/* A name for the bug behind a run: fingerprint/fingerprint.h. */
struct verdict_fingerprint {
    int algorithm;  /* 0: there is none */
    char value[24]; /* "41c0a3-T07" */
    char text[256]; /* what the value is made of */
    /* Only a failure that is named after its statement has these: fingerprint/statement_name.h. */
    char second[24]; /* a value that survives other edits than `value` does; may be "" */
    char symptom[3]; /* the first digits of each value for the same symptom */
};

struct why;

struct verdict {
    enum verdict_status status;               /* of Raft's properties */
    enum run_outcome outcome;                 /* of the whole run (conclusion_read) */
    struct check_record record;               /* owned */
    struct claims claims;                     /* what the run is about (conclusion_read) */
    const struct raft_model *model;           /* not owned */
    const struct store_process *process;      /* of the run; not owned */
    size_t processes;
    const struct raft_finding *finding;       /* the one to tell first, or NULL. Beside a failure, it was seen. */
    struct verdict *possible;                 /* owned: a possible violation beside a failure; may be NULL */
    struct moment moment;                     /* when the test failed */
    bool is_after_failure; /* The finding and its cause, or else the broken rule, came later: they did not fail the test. */
    bool is_violation_apart;         /* The command failed before the finding, or in a test with another cluster. */
    struct verdict *other_violation; /* owned: the violation in that test's own cluster; may be NULL */
    const struct raft_cluster *failed_cluster; /* that the failed command or test used; NULL: none is known */
    uint64_t violated, worked_until; /* ns since the start: the finding, and its cluster's last commit if that came clearly later; else 0 */
    struct cause cause;                       /* of it; without one, of the first break of a rule */
    struct replay_frame frame[FRAMES_MAX];    /* where the node was at the event of the cause, innermost first */
    size_t frames;
    const struct excerpt *excerpt;            /* of the first frame that is shown; may be NULL */
    struct excerpt_visit visit;               /* to that frame's line, if a graph gave the stack */
    enum decision_place place;                /* what that line has to do with the decision */
    struct decision_detail detail;
    struct first_answer *first_answer;        /* owned (conclusion_read); NULL: drd why has none, or was not asked */
    bool can_follow_failure;                  /* drd why --failure has code to start from */
    struct checked *checked;                  /* owned (conclusion_read): a history that failed the test; may be NULL */
    struct excerpts excerpts;                 /* owned (conclusion_read): source lines and values of all places */
    uint64_t acting; /* the event whose stack it is: where the node acts on what it was told */
    enum replay_site site; /* the kind of that event */
    char frames_note[256];                    /* why there are none, or what would give their lines; "" */
    struct verdict_fingerprint fingerprint;   /* of the whole run (conclusion_read); algorithm 0: what broke in Raft is named */
    struct proof *proof;                      /* owned (verdict_proof); NULL: the run keeps none of this cause */
    struct step_index *steps; /* owned, and lent to `other_violation`; may be NULL (verdict_steps_read) */
    bool has_short_names; /* for verdict_node and verdict_event; verdict/names.c sets it in a copy */
    bool has_reported_stack; /* `frame` is from a state line, and not from a replay */
    bool is_print_stack; /* `frame` is where the node printed its state */
    char numbers_legend[128]; /* PROBE_LEGEND_FACT; may be "" */
    struct history_counts history;        /* what the check of the client histories covered */
    struct key_difference key_difference; /* if databases differ */
    struct account *account; /* owned: what is told of a command that failed (conclusion_read); NULL: not asked for */
    struct failed_test *other; /* owned (conclusion_read): the failures that this verdict does not explain */
    size_t others;
    struct test_checks *tests; /* owned (conclusion_read); NULL: the run shows no tests, or no account is wanted */
    bool is_rule_apart;        /* There is no finding, and the rule was broken in a test that did not fail. */
    struct stalls *stalls; /* owned (conclusion_read); NULL: there is none */
    struct clues *clues; /* owned (conclusion_read); NULL: there are none */
    struct compared_states *states; /* owned (conclusion_read); NULL: the nodes' data were not compared */
    struct last_steps *last_steps; /* owned (conclusion_read); NULL: nothing failed, or no account is wanted */
    struct hangs *hangs; /* owned (conclusion_read); NULL: nothing hung */
    struct promise *promise; /* owned (conclusion_read); NULL: no workload reported a broken promise */
    struct refusals *refusals; /* owned (conclusion_read); NULL: no node stopped after damage to its files */
    struct exhaustion *exhaustion; /* owned (conclusion_read); NULL: the memory limit was not reached */
    struct lowered lowered;
    bool is_service; /* The command runs a Procfile. */
    bool has_inside_faults; /* cause/inside.h */
    struct inside_run *inside; /* owned (conclusion_read); NULL: the run has none, or they were not read */
    struct autopsy_report *autopsy; /* owned; if the run was made from data directories, this is its verdict */
};

/* record.c. A gap that leaves the verdict open also makes a status of "none" unknown. */
void verdict_gap_add(struct verdict *v, enum gap_kind kind, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
void verdict_cluster_gap_add(struct verdict *v, size_t cluster, enum gap_kind kind, const char *format, ...)
    __attribute__((format(printf, 4, 5)));
/* Replaces the gaps of this kind. */
void verdict_gap_set(struct verdict *v, enum gap_kind kind, const char *reason);
/* The reason of the first gap of this kind; NULL: there is none. */
const char *verdict_gap(const struct verdict *v, enum gap_kind kind);
/* Why the run has not passed even if nothing failed; NULL: there is no such gap. */
const char *verdict_unchecked(const struct verdict *v);
/* The workload checked nothing, or a server quit. Stalls and waits follow from that, and explain nothing. */
bool verdict_is_unplanned(const struct verdict *v);
/* The run is unchecked because the project's own probe file or state lines did not work. */
bool verdict_has_lost_source(const struct verdict *v);
/* The test's program exited in mid-test, or the recorder was killed. So the rest of the test may have failed. */
bool verdict_lacks_end(const struct verdict *v);
/* The run is unchecked for one of these two reasons, or DRD could not replay it on this machine. No gate may pass. */
bool verdict_has_error(const struct verdict *v);
/* Why a Raft that the program seems to have was not read, or not to its end; NULL: nothing suggests that. */
const char *verdict_problem(const struct verdict *v);
/* Whether the run has nodes, or any sign of them. Otherwise it has no VERDICT beside its failure. */
bool verdict_has_raft(const struct verdict *v);
bool verdict_is_guessed(const struct verdict *v);
void verdict_record_fini(struct verdict *v);

/* checked.c: takes the counter's evidence, and adds a gap for each kind of evidence that the run lacks. */
void verdict_evidence(struct verdict *v, struct evidence_counter *counter);

/* unread.c: where no message of Raft was read between nodes although there were messages, that is a gap. It leaves
 * the verdict open unless marks or files stand in for them. */
void verdict_unread(struct verdict *v, const struct protocol_unread *u);
/* The same file: what broke only because the node seemed not to have been told something, and may have been, is forgotten. */
void unread_pardon(struct raft_model *m, const struct protocol_unread *u);

/* Whether a node of the model is a member of a cluster, and not a tool that wrote its files. */
bool verdict_member(const struct verdict *v, size_t node);

/* The claim that the sections are about. That is the failure, with two exceptions: an autopsy has
 * its report even without a problem, and a violation is shown even if it is unfounded or a promise is broken too. */
enum claim_kind verdict_kind(const struct verdict *v);
/* The verdict whose violation may be the subject: `v`, or its `other_violation`. NULL: there is none. */
const struct verdict *verdict_violation(const struct verdict *v);
/* Whether the first screen is about the finding of `v`, and whether its broken rule is the title. */
bool verdict_is_about_finding(const struct verdict *v);
bool verdict_is_about_rule(const struct verdict *v);
/* Under faults inside a process, a broken rule is the failure whether or not the test failed. */
bool verdict_is_rule_under_faults(const struct verdict *v);
/* The doubts of the finding, or else of the broken rule (raft/grade.h); 0 if it was seen, or there is neither. */
unsigned verdict_doubts(const struct verdict *v);

/* verdict_words.c and source.c: phrases that the judges and all formats share. */
void verdict_headline(const struct verdict *v, const struct raft_finding *f, FILE *out);
char *verdict_headline_text(const struct verdict *v, const struct raft_finding *f); /* the same, to be freed */
void verdict_entry(const struct raft_variant *entry, char *out, size_t size); /* "A" (term 2) */
void verdict_event(const struct verdict *v, const struct raft_witness *w, char *out, size_t size); /* s0@1873 */
const char *verdict_node(const struct verdict *v, const struct raft_side *side, const struct raft_witness *w);
const char *verdict_how(const struct raft_witness *w); /* "its commit index reached this index" */
bool verdict_has_place(const struct verdict *v);     /* whether that stack may be shown as the place of the cause */
/* Whether the place of a state line is in a language that neither drd why nor gdb can show. */
bool verdict_is_in_script(const struct verdict *v);
size_t verdict_frame_first(const struct verdict *v); /* the first frame to show: the Raft library's, at a socket or disk call */
struct function_name {
    char text[128];
};
struct function_name verdict_go_name(const char *function); /* without the import path and the type arguments */
struct function_name verdict_function_name(const struct replay_frame *f); /* that, if the frame is Go's */
const char *verdict_site_id(const struct verdict *v);    /* "socket_write"; NULL unless the stack is that of I/O */
const char *verdict_site_words(const struct verdict *v); /* "socket write"; the same */
/* The earliest event of a finding. NULL if it has none. */
const struct raft_witness *verdict_first(const struct raft_finding *f);

#endif
