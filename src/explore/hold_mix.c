#include "explore/hold_mix.h"

#include <inttypes.h>
#include <string.h>

#include "trace/schedule.h"
#include "util/alloc.h"

#define STEP "holds "

/* Seed 1 has no holds, so that a plain failure is found in its plain form. Holds cost time, which a search with faults
 * needs for those. */
static enum schedule_kind kind_mixed(uint64_t seed, bool has_faults)
{
    static const enum schedule_kind mix[] = {
        SCHEDULE_SHORT, SCHEDULE_NONE,  SCHEDULE_SHORT, SCHEDULE_LONG,
        SCHEDULE_SHORT, SCHEDULE_SHORT, SCHEDULE_LONG,  SCHEDULE_SHORT,
    };
    const uint64_t count = sizeof mix / sizeof *mix;
    if (!has_faults)
        return mix[seed % count];
    return seed % 3 ? SCHEDULE_NONE : mix[seed / 3 % count];
}

char *hold_mix_plan(const char *choice, uint64_t seed, bool has_faults)
{
    const char *kind = strcmp(choice, "mixed") ? choice : schedule_kind_name(kind_mixed(seed, has_faults));
    if (!strcmp(kind, schedule_kind_name(SCHEDULE_NONE)))
        return NULL;
    return xasprintf(STEP "%s %" PRIu64 "\n", kind, seed);
}

bool hold_mix_is_continued(const char *plan)
{
    if (!plan)
        return false;
    const char *end = strchr(plan, '\n');
    return strncmp(plan, STEP, strlen(STEP)) != 0 || (end && end[1]);
}
