#include "runner/failed_margin.h"

#include <stdio.h>
#include <string.h>

#define DIGITS "0123456789"

void margin_learn(struct margin *m, const char *line, const char *start)
{
    if ((size_t)(start - line) < sizeof m->sample)
        snprintf(m->sample, sizeof m->sample, "%.*s", (int)(start - line), line);
}

/* The sample may end with output that lacked its line feed, so a part of it counts, up to a blank. */
const char *margin_skip(const struct margin *m, const char *line)
{
    const char *sample = m->sample;
    const char *rest = line;
    while (*sample && *line) {
        const size_t digits = strspn(line, DIGITS);
        if (digits && strspn(sample, DIGITS)) {
            sample += strspn(sample, DIGITS);
            line += digits;
        } else if (*sample++ != *line++) {
            return rest;
        } else if (strchr(" \t", line[-1])) {
            rest = line;
        }
    }
    return line;
}
