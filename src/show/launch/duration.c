#include "launch/duration.h"

#include "util/args.h"

bool duration_read(const char *text, uint64_t *seconds, struct drd_error *e)
{
    double value;
    if (!args_duration(text, &value) || value <= 0 || value >= 1e12)
        return error_set(e, DRD_EXIT_USAGE, "--for %s: not a duration; expected a time such as 90s, 10min or 2h", text);
    *seconds = (uint64_t)(value + 0.999);
    return true;
}
