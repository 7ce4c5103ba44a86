#include "simulate/calibration.h"

#include <assert.h>

#include "util/units.h"

#define READS_BETWEEN_MOST 8 /* A round needs two reads, and a line of a log needs another. */
#define GROWTHS_LEAST 2
#define ROUND_LEAST (250 * MILLISECOND) /* A counter of 32 bits may overflow in a round of twice this length. */

static bool has_grown(const struct calibration *c)
{
    return c->previous && c->round >= c->previous + c->previous / 2;
}

static void round_begin(struct calibration *c, uint64_t reads)
{
    const bool follows = reads - c->reads <= READS_BETWEEN_MOST;
    c->growths = follows && has_grown(c) ? c->growths + 1 : 0;
    c->previous = follows ? c->round : 0;
    c->round = 0;
    c->reads = reads;
}

uint64_t calibration_advance(struct calibration *c, uint64_t reads, uint64_t ns)
{
    assert(reads >= c->reads);
    if (c->is_timed)
        return ns;
    if (reads != c->reads)
        round_begin(c, reads);

    c->round += ns;
    c->is_timed = has_grown(c) && c->growths + 1 >= GROWTHS_LEAST && c->round >= ROUND_LEAST;
    return c->is_timed ? c->round : 0;
}
