/* Values that differ between any two runs: temporary names, ports, pids, times, ids and tokens.
 *
 * Some values have a telling form, such as a UUID. Others are ordinary words and numbers, and count as noise only
 * because a run created a directory of that name, listened on that port or had that pid. So `--timeout 5000` stays a
 * difference. */
#ifndef DRD_DIFF_NOISE_H
#define DRD_DIFF_NOISE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "util/map.h"

/* What one run generated, and what it did not. */
struct noise_run {
    struct map names;          /* of new files and directories */
    struct map given;          /* the words of its scripts, files, command line and environment */
    struct map pids;           /* as numbers, like the ports */
    struct map chosen_ports;   /* named in bind() */
    struct map assigned_ports; /* picked by the kernel */
    char *directory;           /* in which the command started; NULL: unknown */
    char *build;               /* diff_setup.program of twins; else NULL */
    uint64_t began;            /* seconds since 1970 */
};

struct noise {
    struct noise_run run[2];
};

enum noise_level {
    NOISE_SETTING, /* text that somebody wrote: a number is meant, unless there is evidence against it */
    NOISE_OUTPUT,  /* text that a program computed: long numbers and fractions are counters and measurements */
};

/* These maps are sets. Returns whether the key is new. */
static inline bool set_add(struct map *set, uint64_t key)
{
    const size_t count = set->count;
    map_put(set, key, set);
    return set->count > count;
}

void noise_fini(struct noise *n);
/* Adds the words of a text to `given`. */
void noise_see_given(struct noise_run *run, const char *text);

/* A copy of the text with '*' for each such value, to free(3). It has as many lines as the text. */
char *noise_mask(const struct noise *n, const char *text, enum noise_level level);
/* Shells, terminals and CI services set this environment variable to a new value for each run. */
bool noise_is_variable(const char *name);
/* "NAME=VALUE" without what DRD itself adds to it, to free(3). NULL: nothing is left. */
char *noise_variable_as_given(const char *entry);

#endif
