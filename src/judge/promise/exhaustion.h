/* A simulated process that reached the plan's memory limit. That counts as a crash. */
#ifndef DRD_PROMISE_EXHAUSTION_H
#define DRD_PROMISE_EXHAUSTION_H

#include "fingerprint/fingerprint.h"
#include "util/json.h"

struct exhaustion {
    const struct store_process *process; /* NULL: the simulated files reached the limit */
    uint64_t allocated, limit;           /* bytes */
    bool follows_damage;                 /* to the files of its node */
    char headline[300];
};

bool exhaustion_is_noted(struct store *s);
/* NULL if the limit was not reached. Otherwise it becomes the only item of c->failure. The caller frees the result. */
struct exhaustion *exhaustion_read(struct conclusion *c, const struct run *run);

void exhaustion_title(const struct exhaustion *x, char *out, size_t size); /* the same in all runs of a fingerprint */
void exhaustion_fingerprint(const struct exhaustion *x, struct verdict_fingerprint *out);
void exhaustion_json(const struct exhaustion *x, struct json_writer *j); /* the key "memory"; nothing for NULL */

#endif
