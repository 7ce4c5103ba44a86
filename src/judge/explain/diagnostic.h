/* The first screen of an explanation, as data. `drd explain`, `drd catch`, the HTML report and the CI summary only draw
 * it. Its texts may hold any character of the recorded program.
 *
 *     error: TestOrder fails if a goroutine pauses before this send            title
 *       --> apply_test.go:20, in Commit                                        place
 *     19 | n.mu.Unlock()
 *     20 | n.applied <- index
 *        | ^ index = 1: one goroutine paused here for 10 us                    its values and its label
 *
 *       --> apply_test.go:27, in TestOrder                                     the place of the failure
 *     27 | if first := <-n.applied; first != 1 {
 *        | ^ first = 2
 *
 *     TestOrder failed: entry 2 was applied before entry 1                     notes
 *     proved: with the pause 9 of 9 reruns failed, and without it none
 *
 *     stop at the pause:  drd replay 4620ec1 --until t@412 --gdb               commands
 */
#ifndef DRD_EXPLAIN_DIAGNOSTIC_H
#define DRD_EXPLAIN_DIAGNOSTIC_H

#include "explain/claim.h"
#include "source/excerpt.h"

#define DIAGNOSTIC_PLACES 4
#define DIAGNOSTIC_NOTES 16
#define DIAGNOSTIC_TEXT 600

struct verdict;

struct diagnostic_place {
    struct replay_frame frame;
    const struct excerpt *excerpt; /* its source lines and their values; may be NULL */
    char label[DIAGNOSTIC_TEXT];   /* what happened at the line; may be "" */
};

/* Notes are drawn in this order. A screen that is too full loses notes of the later kinds first. */
enum diagnostic_note_kind {
    NOTE_HARM,     /* what followed from the cause, and how the test failed; it has no prefix */
    NOTE_EVIDENCE, /* how DRD knows the cause; its prefix is "proved:" or "seen:" */
    NOTE_POSSIBLE, /* "possible:" a cause without evidence */
    NOTE_HELP,     /* "help:" what makes the test pass, or the rule to follow */
    NOTE_DETAIL,   /* "note:" */
    NOTE_KINDS
};

struct diagnostic_note {
    enum diagnostic_note_kind kind;
    char text[DIAGNOSTIC_TEXT]; /* begins in lower case if it has a prefix */
};

struct diagnostic {
    char title[DIAGNOSTIC_TEXT];  /* the cause, if one is proved or seen; otherwise what failed */
    enum claim_evidence evidence; /* of the title; CLAIM_POSSIBLE: it names no cause */
    struct diagnostic_place place[DIAGNOSTIC_PLACES];
    size_t places;
    struct diagnostic_note note[DIAGNOSTIC_NOTES];
    size_t notes;
    const char *stop_label; /* "stop at the pause"; NULL: the replay stops at the failure */
    char stop_event[96];    /* where that replay stops */
};

/* For the files that fill a diagnostic. What does not fit is left out. */
void diagnostic_title(struct diagnostic *d, enum claim_evidence evidence, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
/* Adds the label to a place that is already there. Does nothing if the frame has no line. */
void diagnostic_place(struct diagnostic *d, const struct replay_frame *frame, const struct excerpt *excerpt,
                      const char *format, ...) __attribute__((format(printf, 4, 5)));
void diagnostic_note(struct diagnostic *d, enum diagnostic_note_kind kind, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

/* diagnostic_flaky.c: the cause that reruns found, or the delays that may be one. The caller adds the failed check, its
 * message and the commands. True: it has set the title. */
bool diagnostic_from_reruns(struct diagnostic *d, const struct verdict *v);

#endif
