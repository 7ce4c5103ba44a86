/* A simulated process that reached the plan's memory limit. That counts as a crash. */
#ifndef DRD_PROMISE_EXHAUSTION_H
#define DRD_PROMISE_EXHAUSTION_H

#include "fingerprint/fingerprint.h"
#include "promise/fault_story.h"
#include "util/json.h"

struct exhaustion {
    const struct store_process *process; /* NULL: the simulated files reached the limit */
    uint64_t allocated, limit;           /* bytes */
    bool follows_damage;                 /* to the files of its node */
    char headline[300];
    struct fault_sentence fault[2]; /* from exhaustion_explain: the node's last damage and last other fault */
    size_t faults;
};

/* NULL if the limit was not reached. Otherwise it becomes the only item of c->failure. The caller frees the result. */
struct exhaustion *exhaustion_read(struct conclusion *c, const struct conclusion_run *run);
/* Fills in the faults of c->verdict.exhaustion, if there is one. */
void exhaustion_explain(struct conclusion *c, const struct conclusion_run *run);

void exhaustion_title(const struct exhaustion *x, char *out, size_t size); /* the same in all runs of a fingerprint */
void exhaustion_fingerprint(const struct exhaustion *x, struct verdict_fingerprint *out);
void exhaustion_json(const struct exhaustion *x, struct json_writer *j); /* the key "memory"; nothing for NULL */

#endif
