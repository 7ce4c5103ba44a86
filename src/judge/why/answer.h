/* The answer to one question of `drd why`. It needs no graph, so a run can keep it. */
#ifndef DRD_WHY_ANSWER_H
#define DRD_WHY_ANSWER_H

#include <stdio.h>

#include "fields/sample.h"
#include "graph/namer.h"
#include "source/excerpt.h"
#include "steps/step_words.h"

#define WHY_TEXT 400
#define WHY_TITLE (WHY_TEXT + 32)
#define WHY_NOTES 6

/* An operation, named so that another graph or a debugger finds it again. */
struct why_point {
    uint32_t process; /* 0: the statement did not run */
    uint32_t visit;
    uint32_t part; /* among the operations of that visit, from 0 */
    uint64_t event, pc;
};

enum why_role {
    WHY_RAN, /* a line of a listing, or the line that was asked about */
    WHY_TESTED,
    WHY_STORED,
    WHY_COMPUTED,
    WHY_PASSED,
    WHY_SENT,
    WHY_SAVED,
    WHY_GUARDED,
    WHY_TURNED_AWAY,
    WHY_ROLES
};

struct why_row {
    enum why_role role;
    struct why_point point;
    struct replay_frame place;
    char step[STEP_NAME_SIZE];
    char text[EXCERPT_TEXT];
    struct named_values values;
    char remark[160]; /* "skips log.c:88"; "" */
    uint64_t times;   /* how often it turned away, or ran in a loop; 0: it was not counted */
    unsigned parent;  /* the row that depended on this one, from 1; 0: the question */
    unsigned depth;   /* of calls, in a listing; in a brief WHY_NOT, the guards and queues up to the goal */
    unsigned folded;  /* lines of its callees that a listing leaves out */
};

enum why_view { WHY_TRAIL, WHY_LISTING, WHY_NOT, WHY_VIEWS };

#define WHY_CALLERS 2

/* A statement that changed a field, or read it. If it did so several times in a row, this is the last time. */
struct why_access {
    char heading[STEP_NAME_SIZE]; /* of the rows from this one on, such as "restarted"; may be "" */
    char step[STEP_NAME_SIZE], first_step[STEP_NAME_SIZE];
    char change[SAMPLE_TEXT]; /* "" for a read */
    uint64_t times;
    uint64_t skipped;                           /* changes just before it that were left out */
    struct replay_frame place[1 + WHY_CALLERS]; /* Those that are not known have no file. */

    uint32_t process;
    struct tracer_visit visit;
    uint64_t next_pc; /* as in field_access */
};

struct why_history {
    char field[WHY_TEXT];    /* "n5's state"; "" if the answer has no history */
    char value[SAMPLE_TEXT]; /* at the end; "" if it is not known */
    struct why_access *row;  /* the changes, and then the reads */
    size_t rows;
    bool has_readers;               /* DRD has looked for them. */
    char reads_end[STEP_NAME_SIZE]; /* Not "": it stopped counting there. */
};

struct why_answer {
    enum why_view view;
    char title[WHY_TEXT];
    struct why_row *row;
    size_t rows;
    bool is_cut;                    /* Rows were left out to fit a screen. */
    char note[WHY_NOTES][WHY_TEXT]; /* what was left out, and where a trail ends */
    size_t notes;
    struct why_history history;
};

void why_answer_fini(struct why_answer *a);
/* Adds a sentence, unless the answer has it. */
void why_note(struct why_answer *a, const char *format, ...) __attribute__((format(printf, 2, 3)));

/* "voted_for = 0 (was 1), term = 2" */
const char *why_values_text(const struct named_values *values, char out[WHY_TEXT]);
const char *why_title_text(const struct why_answer *a, char out[WHY_TITLE]);
const char *why_function_text(const char *function, char out[WHY_TEXT]); /* without its package */
/* " (led to 2)": how the row with this number belongs to the others */
const char *why_relation_text(const struct why_row *r, size_t number, char out[WHY_TEXT]);
int why_row_height(const struct why_row *r); /* in lines of a terminal */
void why_answer_print(const struct why_answer *a, FILE *out, bool color);
void why_answer_json(const struct why_answer *a, struct json_writer *j); /* members of an open object */
void why_frame_json(const struct replay_frame *f, struct json_writer *j);
bool why_answer_parse(struct why_answer *a, const char *json);
void why_history_print(const struct why_history *h, FILE *out, bool color);

#endif
