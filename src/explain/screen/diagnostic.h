/* The first screen of an explanation, as data. `drd explain`, `drd catch`, the HTML report and the CI summary only draw
 * it. Its texts may hold any character of the recorded program.
 *
 *     error: TestOrder fails if a goroutine pauses before this send            title
 *       --> apply_test.go:20, in (*Node).Commit                                place
 *       19 | n.mu.Unlock()
 *     > 20 | n.applied <- index   [index = 1]
 *          | ^ one goroutine paused here for 10 us                             its label
 *
 *     TestOrder failed: entry 2 was applied before entry 1                     notes
 *     proved: 7 of 7 new runs failed with the pause, and 0 of 7 without it
 *
 *     stop at the pause:  drd replay 4620ec1 --until t@412 --gdb               commands
 *
 * It points into no verdict, so a worker can pass it through shared memory.
 */
#ifndef DRD_SCREEN_DIAGNOSTIC_H
#define DRD_SCREEN_DIAGNOSTIC_H

#include <limits.h>

#include "raft/properties.h"
#include "raft/rule.h"
#include "source/excerpt.h"
#include "steps/logs_table.h"
#include "verdict/claim.h"

#define DIAGNOSTIC_PLACES 4
#define DIAGNOSTIC_NOTES 16
#define DIAGNOSTIC_COMMANDS 5
#define DIAGNOSTIC_NODES 9
#define DIAGNOSTIC_PAIRS 6
#define DIAGNOSTIC_WAITS 10
#define DIAGNOSTIC_FACTS (DIAGNOSTIC_NODES + 2 * DIAGNOSTIC_PAIRS + DIAGNOSTIC_WAITS + 11) /* and steps and lines */
#define DIAGNOSTIC_CELL 96
#define DIAGNOSTIC_MARK 32
#define DIAGNOSTIC_TEXT 600
#define DIAGNOSTIC_COLUMNS 80
#define DIAGNOSTIC_ROWS 22 /* A screen of 24 also holds the line above it, and the prompt. */

struct verdict_style;

struct diagnostic_place {
    struct replay_frame frame;
    char name[256];                          /* of its file, as it is shown */
    char function[128];                      /* likewise */
    struct excerpt_line line[EXCERPT_LINES]; /* none: the source was not found */
    size_t lines;
    char label[DIAGNOSTIC_TEXT]; /* what happened at the line; may be "" */
    bool is_context;             /* It is the first to go if the screen is too full. */
    bool is_test;                /* The test was here. As context it keeps its first row. */
    bool is_folded;              /* It has no lines, and its label is in its first row. */
    bool only_names_callers;     /* The label says nothing else. */
};

/* Notes are drawn in this order. A screen that is too full loses notes of the later kinds first. */
enum diagnostic_note_kind {
    NOTE_HARM,     /* what followed from the cause, and how the test failed; it has no prefix */
    NOTE_UNSEEN,   /* DRD saw no log; it has no prefix, and stays longest */
    NOTE_PROOF,    /* "proved:" what reruns showed about a failure that is the title */
    NOTE_EVIDENCE, /* how DRD knows the cause; its prefix is "proved:" or "seen:" */
    NOTE_RULE,     /* "rule:" what Raft requires */
    NOTE_POSSIBLE, /* "possible:" it has a link to the subject, but is not shown to be its cause */
    NOTE_HELP,     /* "help:" what makes the test pass */
    NOTE_ENDED,    /* "also:" a thread or a process that died; no section repeats it, so it may take several rows */
    NOTE_ASIDE,    /* "also:" another defect of the run, which has no link to the subject */
    NOTE_DETAIL,   /* "note:" */
    NOTE_NEXT,     /* "next:" a next step that is no command; it stays almost as long */
    NOTE_KINDS
};

struct diagnostic_note {
    enum diagnostic_note_kind kind;
    char text[DIAGNOSTIC_TEXT]; /* begins in lower case if it has a prefix */
};

enum diagnostic_fact_kind {
    FACT_STATE,
    FACT_STEP,
    FACT_LINE,
    FACT_PROGRESS,
    FACT_WAIT,
    FACT_WRITE,
    FACT_OPERATION,
    FACT_KINDS
};

/* A screen that is too full loses facts in this order, and the oldest step first. */
enum diagnostic_need { NEED_SPARE, NEED_USEFUL, NEED_IMPORTANT, NEED_KEY, NEED_LAST };

/* The columns of the table of nodes. */
enum node_column {
    COLUMN_NODE,
    COLUMN_ROLE,
    COLUMN_TERM,
    COLUMN_VOTE,
    COLUMN_LOG,
    COLUMN_COMMIT,
    COLUMN_MEMBERS,
    NODE_COLUMNS
};
extern const char *const node_column_names[NODE_COLUMNS];

/* What a node did before the failure, or how it was then. */
struct diagnostic_fact {
    enum diagnostic_fact_kind kind;
    enum diagnostic_need need;
    char name[128]; /* of the step or the node; the time of a write or an operation; "": it continues the row above */
    char text[DIAGNOSTIC_TEXT];
    char place[DIAGNOSTIC_TEXT / 2];          /* "log.c:12, in append, from step (raft.c:80)"; may be "" */
    uint64_t count;                           /* of equal steps, from this one on */
    char mark[DIAGNOSTIC_MARK];               /* "T17"; may be "" */
    char cell[NODE_COLUMNS][DIAGNOSTIC_CELL]; /* FACT_STATE is drawn as a row of the table. */
};

struct diagnostic_command {
    char label[32];
    char text[2 * PATH_MAX]; /* quoted for a shell */
    bool is_stop;            /* It stops a replay in a debugger. */
};

struct diagnostic {
    char title[DIAGNOSTIC_TEXT];  /* the cause, if one is proved or seen; otherwise what failed; "": nothing did */
    enum claim_evidence evidence; /* of the title; CLAIM_POSSIBLE: it names no cause */
    bool is_warning;              /* The command passed, and no property of Raft is known to be violated. */
    bool is_possible;             /* The title ends with the step that would decide it, so it is never cut. */
    enum raft_class class;        /* RAFT_T00: none */
    struct diagnostic_place place[DIAGNOSTIC_PLACES];
    size_t places;
    struct diagnostic_note note[DIAGNOSTIC_NOTES];
    size_t notes;
    struct diagnostic_fact fact[DIAGNOSTIC_FACTS]; /* in the order of their kinds */
    size_t facts;
    size_t left_out[FACT_KINDS];     /* facts that had no room */
    char group[RAFT_NODE_NAME];      /* of the table, if the servers have several Raft groups */
    char since[DIAGNOSTIC_TEXT / 2]; /* the heading of the repeats and waits of a stall; else "" */
    struct logs_table logs;          /* at a violation */
    const char *stop_label;          /* a constant: "stop at the pause"; NULL: the replay stops at the failure */
    char stop_event[96];             /* where that replay stops */
    struct diagnostic_command command[DIAGNOSTIC_COMMANDS];
    size_t commands;
    bool offers_step;      /* The last command shows one of the steps. */
    bool names_nodes;      /* It uses the short names of nodes. */
    bool has_inferred_end; /* of a log, in the table of nodes */
    bool is_tight;         /* Places are drawn without blank rows between them. */
    bool are_logs_extra;   /* The screen has DIAGNOSTIC_ROWS without its table of logs. */
};

/* diagnostic_text.c and diagnostic_fit.c */
void diagnostic_print(const struct diagnostic *d, const struct verdict_style *style, FILE *out);
/* Only the notes and commands, for the place below a screen. */
void diagnostic_print_addition(const struct diagnostic *d, const struct verdict_style *style, FILE *out);
char *diagnostic_text(const struct diagnostic *d);        /* 80 columns, without colors; to be freed */
void diagnostic_fit(struct diagnostic *d);                /* removes what matters least, until it has DIAGNOSTIC_ROWS */
const char *diagnostic_level(const struct diagnostic *d); /* "error" or "warning" */
const char *diagnostic_prefix(const struct diagnostic *d, enum diagnostic_note_kind kind); /* "help"; may be "" */
/* The heading that stands before this fact, to be freed. NULL: it has none. */
char *diagnostic_fact_heading(const struct diagnostic *d, const struct diagnostic_fact *f);
char *diagnostic_fact_suffix(const struct diagnostic_fact *f); /* " (3 times) <-- T17"; to be freed */

/* Returns the source line of a place, or NULL if the screen does not show it. Accepts NULL for `d`. */
const struct excerpt_line *diagnostic_line(const struct diagnostic *d, const struct replay_frame *place);
void diagnostic_json(const struct diagnostic *d, struct json_writer *j); /* the key "diagnostic" of an open object */

/* For the files that fill a diagnostic. What does not fit is left out. */
void diagnostic_title(struct diagnostic *d, enum claim_evidence evidence, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
/* Adds the label to a place that is already there. NULL if the frame has no line, or there is no room. */
struct diagnostic_place *diagnostic_place(struct diagnostic *d, const struct replay_frame *frame,
                                          const struct excerpt *excerpt, const char *format, ...)
    __attribute__((format(printf, 4, 5)));
void diagnostic_drop_repeats(struct diagnostic *d); /* of source lines, where places are close together */
void diagnostic_note(struct diagnostic *d, enum diagnostic_note_kind kind, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
struct diagnostic_fact *diagnostic_fact(struct diagnostic *d, enum diagnostic_fact_kind kind, enum diagnostic_need need,
                                        const char *name, const char *format, ...)
    __attribute__((format(printf, 5, 6)));
void diagnostic_fact_place(struct diagnostic_fact *f, const struct replay_frame *frame, size_t frames);
void diagnostic_command(struct diagnostic *d, const char *label, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
size_t diagnostic_fact_count(const struct diagnostic *d, enum diagnostic_fact_kind kind);

#endif
