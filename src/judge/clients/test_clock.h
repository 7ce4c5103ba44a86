/* When the operations of a check happened in the run. A test stamps them with a clock of its own choice. */
#ifndef DRD_CLIENTS_TEST_CLOCK_H
#define DRD_CLIENTS_TEST_CLOCK_H

#include "clients/porcupine.h"
#include "flow/flow.h"
#include "util/map.h"

/* The values that a process got from its clocks. */
struct readings {
    struct reading {
        uint64_t value; /* ns */
        struct flow_at at;
    } *item;
    size_t count;
    struct map by_value; /* 1 + the index of the first reading with that value */
};

void readings_read(struct readings *all, const struct checked_process *p);
void readings_fini(struct readings *all);

/* Finds the origin from which every call's stamp is a reading: 0, or an earlier reading as with time.Since. False: the
 * stamps are counters, or have another unit. */
bool test_clock_origin(const struct readings *all, const struct check *c, uint64_t *origin);
const struct flow_at *test_clock_at(const struct readings *all, uint64_t origin, int64_t stamp); /* may be NULL */

/* For a check without such a clock: replays up to the check, and finds the events at which an operation's input and
 * output were put into their interfaces. An event is 0 if the value is a constant. */
void boxing_events_find(const struct checked_process *p, const struct check *c, const struct checked_operation *op,
                        uint64_t *input, uint64_t *output);
uint64_t boxing_address(const struct boxed *b); /* whose last store those events are; 0: it has none */

#endif
