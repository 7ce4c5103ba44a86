/* Each change of a field, from replays with watchpoints. docs/dev/why.md explains how. */
#ifndef DRD_FIELDS_CHANGES_H
#define DRD_FIELDS_CHANGES_H

#include "fields/homes.h"
#include "fields/sample.h"
#include "tracer/inspector.h"

#define ACCESS_LINES 3 /* a statement and two callers */
#define FIELD_READS_MOST 2000

/* A statement that accessed a field, itself or in a library. */
struct field_access {
    struct tracer_visit visit;
    uint64_t next_pc; /* after the instruction or the call in followed code; 0: the stack has no such code */
    const struct code_line *line[ACCESS_LINES]; /* the rest is NULL */
};

struct field_change {
    const struct home *home;
    struct field_access access; /* If its visit has no number, the struct had this value when it was first seen. */
    char text[SAMPLE_TEXT];     /* as of field_samples_differ */
    char whole[SAMPLE_TEXT];    /* the same, as if the field had not existed before */
    bool is_in_bytes;           /* Only the watchpoints on the bytes of a text saw it. */
};

struct field_changes {
    struct field_change *change; /* by home, and then by time */
    size_t count;
    char value[SAMPLE_TEXT]; /* of the last home, at the end; "" if it has none */
    bool omits_elements, omits_bytes;
    bool misses_change; /* At its end, a home had another value than after its last change. */
    uint64_t cut_at;    /* not 0: the field was written so often that the replay ended at this event */

    struct field_reader {
        struct field_access access;
        uint64_t times;
    } *reader; /* in the last home, since its last change */
    size_t readers;
    uint64_t reads, last_read; /* their number, and an event */
    bool is_unread;            /* There is no reader, and none can have been missed. */
};

struct changes_request {
    const struct field_scope *scope;
    const struct homes *homes;
    struct tracer_visit end; /* Optional: a breakpoint's visit just before scope.until. */
    bool wants_readers;
};

bool field_changes_read(struct field_changes *out, const struct changes_request *r, struct drd_error *e);
void field_changes_fini(struct field_changes *c);

/* ---- access.c ---- */

/* NULL without an error: the budget has refused. */
struct inspector *field_replay_open(const struct field_scope *scope, bool goes_back, struct drd_error *e);

enum access_kind {
    ACCESS_DIRECT,
    ACCESS_BY_LIBRARY,
    ACCESS_BY_ALLOCATOR, /* The memory is being released, or cleared for another object. */
};

/* Describes the instruction that has just run. It leaves the visit alone. */
enum access_kind field_access_read(struct field_access *out, struct inspector *in, struct code *code);
bool field_accesses_share_lines(const struct field_access *a, const struct field_access *b);
/* Counts the reads of a word from where the inspector is, up to an event. */
void field_readers_find(struct field_changes *out, struct inspector *in, struct code *code, struct tracer_point word,
                        uint64_t until);
/* How often the instruction at `pc` has begun since the previous event, when the visit comes; 0 if it never does. */
uint32_t field_visit_translate(const struct field_scope *scope, const struct tracer_visit *visit, uint64_t pc);

#endif
