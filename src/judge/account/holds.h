/* The holds of a run (trace/schedule.h). */
#ifndef DRD_ACCOUNT_HOLDS_H
#define DRD_ACCOUNT_HOLDS_H

#include "cause/shrunk.h"
#include "store/store.h"
#include "trace/record.h"
#include "trace/schedule.h"
#include "util/json.h"

#define HOLDS_SHOWN 3

struct run_hold {
    enum trace_hold kind;
    struct schedule_hold hold;
    char place[SCHEDULE_PLACE];
    uint64_t event, time;
    uint64_t ns; /* hold.ns has only 32 bits, which a sleep may exceed */
};

/* The chosen and the fenced holds and the sleeps, in the order of time. The result is to be freed. */
struct run_hold *holds_read(struct store *s, size_t *count);

/* Whether an error message says that a deadline was missed. */
bool holds_is_timeout(const char *message);

struct account_holds {
    size_t count; /* up to the failure; 0: there is nothing to tell */
    uint64_t longest;
    struct run_hold last[HOLDS_SHOWN]; /* at different places, the latest first */
    char event[HOLDS_SHOWN][96];
    size_t lasts, places; /* `places` counts up to HOLDS_SHOWN + 1 */
    bool are_needed;
    bool are_proved; /* by a comparison on new seeds */
    bool may_cause_timeout;
    char other[SCHEDULE_PLACE];
};

struct account;
struct conclusion;
struct run;
/* Fills a->holds. */
void holds_summarize(struct account *a, const struct conclusion *c, const struct run *run);
/* Adds the longest sleep that lasted until shortly before the cause, in its process, to the verdict's chain. */
void holds_chain_extend(struct conclusion *c, const struct run *run);
void holds_json(const struct account_holds *h, struct json_writer *j);

#endif
