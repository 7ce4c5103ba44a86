/* A run with faults inside a process (trace/inside.h). Its test was not written for them, so the test's own checks do
 * not count. Violations, broken rules, the library's panics and deadlocks do. */
#ifndef DRD_CAUSE_INSIDE_H
#define DRD_CAUSE_INSIDE_H

#include <stdio.h>

#include "store/store.h"
#include "trace/schedule.h"
#include "util/json.h"
#include "util/sentence.h"

struct conclusion;
struct run;
struct failure;
struct failure_item;
struct raft_model;
struct verdict;

struct inside_event {
    struct schedule_sleep step; /* that repeats it */
    char place[SCHEDULE_PLACE];
    uint32_t node; /* of the goroutine that ran the line; 0: none */
    uint64_t event;
};

struct inside_run {
    struct inside_event *fault; /* in the order in which each process began them */
    size_t faults;
    struct inside_node {
        uint32_t process, number;
        uint64_t event;
        char id[SCHEDULE_PLACE];
    } *node;
    size_t nodes;
    bool are_needed; /* drd shrink found that the failure needs each one */
    bool are_in_chain;
};

bool inside_has_faults(struct store *s);
struct inside_run *inside_read(struct store *s); /* NULL: the run has no such faults */
void inside_free(struct inside_run *r);          /* accepts NULL */

/* ---- inside_judge.c ---- */

/* Makes the rules about time uncertain, since DRD has stopped goroutines. */
void inside_pardon(struct raft_model *m);
/* NULL: no goroutine of the library has panicked. */
const struct failure_item *inside_panic_find(struct store *s, const struct failure *f);
bool inside_is_test_code(const char *file, const char *function);

/* ---- inside_words.c ---- */

/* Reads the faults into c->verdict.inside, and adds the latest ones to the chain. */
void inside_conclude(struct conclusion *c, const struct run *run);
struct sentence inside_sentence(const struct verdict *v, const struct inside_event *f);
void inside_event_name(const struct verdict *v, const struct inside_event *f, char *out, size_t size);
void inside_json(const struct verdict *v, struct json_writer *j); /* the key "inside_faults" of an open object */

#endif
