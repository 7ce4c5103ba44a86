/* The recorder's side of holds (trace/schedule.h): the shared memory, and a thread that lists lines on request. */
#ifndef DRD_RECORD_SCHEDULE_H
#define DRD_RECORD_SCHEDULE_H

#include <stddef.h>

#include "trace/schedule.h"
#include "util/error.h"

struct schedule_options {
    enum schedule_kind kind;
    uint64_t seed;
    const struct schedule_hold *hold; /* SCHEDULE_ONLY_LISTED */
    size_t holds;
    const struct schedule_sleep *sleep;
    size_t sleeps;
    bool has_all_lines, has_delays, has_timed_loops, has_paths;
    uint64_t delay_seed;
    bool has_inside, has_inside_seed; /* trace/inside.h */
    uint64_t inside_seed;
    const char *visit_log; /* the absolute path of an empty struct visit_log; may be NULL */
    /* Writes the struct schedule_lines of an ELF file. */
    bool (*list_lines)(const char *path, bool has_paths, int output);
    bool (*find_sites)(const char *path, struct inside_sites *out); /* with `has_inside`; may be NULL */
    bool (*find_settings)(const char *path, struct lowering *out);  /* NULL: no setting is lowered */
};

struct schedule_server;
struct schedule_server *schedule_server_create(const struct schedule_options *options, const char *spool,
                                               struct drd_error *e);
void schedule_server_destroy(struct schedule_server *s); /* accepts NULL */

/* The kind of holds for a seed: two seeds in three get short ones. */
static inline enum schedule_kind schedule_kind_of(uint64_t seed)
{
    return seed % 3 ? SCHEDULE_SHORT : SCHEDULE_LONG;
}

#endif
