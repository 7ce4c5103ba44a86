/* The source lines of the places that an explanation names, with the values of their variables. A run keeps them, so it
 * explains itself on a machine without the source. A redacted run has none. */
#ifndef DRD_SOURCE_EXCERPT_H
#define DRD_SOURCE_EXCERPT_H

#include "replay/frames.h"
#include "source/files.h"
#include "tracer/tracer.h"
#include "util/json.h"

#define EXCERPT_FACT "excerpts"
#define EXCERPT_LINES 6
#define EXCERPT_VALUES 4
#define EXCERPT_TEXT 200

struct failure_item;
struct inspector;

enum excerpt_role {
    EXCERPT_FAILURE, /* the check that failed, or the crash */
    EXCERPT_CAUSE,   /* where a node broke a rule */
    EXCERPT_CALLER,
    EXCERPT_WAITER,
    EXCERPT_HOLDER, /* where another thread took the lock, or used the channel */
    EXCERPT_ACCESS, /* one side of a race detector's report */
    /* The experiments of drd shrink find the others. */
    EXCERPT_EARLY,
    EXCERPT_LATE,
    EXCERPT_STALE,
    EXCERPT_CHANGE,
    EXCERPT_DELAY,
    EXCERPT_TIMER,
    EXCERPT_INPUT,
    EXCERPT_WAIT,
    EXCERPT_ROLES
};

struct excerpt_value {
    char name[48]; /* as the line has it: "w.ready", "len(queue)" */
    char text[72];
    char written[72]; /* after the line of a decision, if that line changed the value; else "" */
};

/* Its texts are valid UTF-8 with secrets masked, but may hold any character. */
struct excerpt_line {
    unsigned number;
    char text[EXCERPT_TEXT];                    /* without the indentation that all lines of the excerpt have */
    struct excerpt_value value[EXCERPT_VALUES]; /* as they were when the line began */
    size_t values;
};

/* Which visit to a line is meant: the last one that the task began before the event. */
struct excerpt_visit {
    uint32_t process; /* 0: it is not known, so no values are read */
    uint64_t task;    /* a goroutine's id, or a thread's number plus 1; 0: the task that makes the event */
    uint64_t event;   /* 0: it is not known */
    /* Optional: the visit in which the task first hits this point, after the previous event. Without a task, the point
     * must be hit only once in that time. */
    struct tracer_point anchor;
    /* Not 0: the point may be hit often. This hit counts, from 1, among those that stop at `anchor_pc`. */
    size_t anchor_number;
    uint64_t anchor_pc;
    /* Not 0: the point counts from before this event on. If it is never hit, a single visit in that time stands in. */
    uint64_t anchor_from;
    bool is_here;                      /* The task is stopped in the line at the event, so the values are read there. */
    const struct failure_item *report; /* of a failure: what the test printed. Borrowed; may be NULL. */
};

struct excerpt {
    enum excerpt_role role;
    struct replay_frame place; /* its function, file and line */
    struct excerpt_visit visit;
    uint64_t step;                           /* a key of the visit that has these values; 0: it is not known */
    struct excerpt_line line[EXCERPT_LINES]; /* ascending, perhaps with gaps; one is that of `place` */
    size_t lines;                            /* 0: the source was not found */
    struct replay_frame caller;              /* of a failure, in the user's code; its line is 0 if there is none */
    struct replay_frame test;                /* of a failure: the frame of the test's own function; likewise */
    const struct excerpt *called_by;         /* the excerpt of `caller`; may be NULL */
    bool is_from_checkout;                   /* The file was found at another path. */
    bool has_replayed;
    bool is_wanted; /* The current explanation names it. */
};

struct excerpts {
    struct excerpt **item;
    size_t count;
    char doubt[SOURCE_DOUBT]; /* of the first wanted excerpt that has one; may be "" */
};

/* Returns the excerpt for this role, place and visit. If there is none yet, it adds one without values. NULL if the
 * place has no line. `visit` may be NULL, and without an event it means any visit of its task. The result lasts until
 * excerpts_fini. */
struct excerpt *excerpts_want(struct excerpts *all, enum excerpt_role role, const struct replay_frame *place,
                              const struct excerpt_visit *visit);
void excerpts_fini(struct excerpts *all);

void excerpts_load(struct excerpts *all, struct store *s);
void excerpts_parse(struct excerpts *all, const char *json);
/* Works on a store that was opened for reading, and does nothing if its file cannot be written. */
void excerpts_store(const struct excerpts *all, struct store *s);
/* The key "places" of an open object, if any are wanted and have lines. */
void excerpts_json(const struct excerpts *all, struct json_writer *j);

/* The text of the place's own line; "" if `x` is NULL, or if its source was not found. */
const char *excerpt_text(const struct excerpt *x);

/* "a = 3 (was 1)" */
#define EXCERPT_VALUE_TEXT (sizeof(struct excerpt_value) + sizeof " =  (was ), ")
const char *excerpt_value_text(const struct excerpt_value *v, char out[EXCERPT_VALUE_TEXT]);
/* "a = 1, b = 2"; "" if the line has no values. */
#define EXCERPT_VALUES_TEXT (EXCERPT_VALUES * EXCERPT_VALUE_TEXT)
const char *excerpt_values_text(const struct excerpt_line *line, char out[EXCERPT_VALUES_TEXT]);

/* ---- reading.c ---- */

/* Reads the lines and values that the wanted excerpts lack, and stores them in the run. */
void excerpts_complete(struct excerpts *all, const struct run *run);
/* The same for a caller whose inspector is open, without storing. It moves the inspector and clears its points. */
void excerpts_complete_with(struct excerpts *all, struct inspector *in);

#endif
