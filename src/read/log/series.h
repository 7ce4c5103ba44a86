/* Follows the starts and stops of a server in one log, which may consist of rotated files. */
#ifndef DRD_LOG_SERIES_H
#define DRD_LOG_SERIES_H

#include <stddef.h>
#include <stdint.h>

#include "log/problem.h"
#include "log/version_line.h"

#define LOG_SERIES_OPENING 8

/* All zeros is the state before the first line. */
struct log_series {
    uint64_t id, time;
    uint64_t began;  /* the time of the current life */
    uint64_t lines;  /* of the current life */
    uint64_t signal; /* the time at which the server reported a stop signal; 0: it has not */

    uint64_t opening[LOG_SERIES_OPENING]; /* the first templates */
    size_t openings;
    uint64_t mark;        /* the first of them that occurs once, which is taken to mark each start; 0: none */
    bool is_mark_certain; /* by its words; other marks also occur while the server runs */
    struct version version;
    uint64_t version_shape;
    bool has_mark, has_version, has_error, has_died; /* in the current life */
    bool is_cut;                                     /* The log begins while the server runs. */
};

enum log_start {
    LOG_NO_START,
    LOG_POSSIBLE_START,
    LOG_START,
    LOG_START_CONFIRMED, /* The line begins no life, but shows that the current life began with a start. */
};

/* Returns whether the line begins a new life. Set `time` first. */
enum log_start log_series_see(struct log_series *s, const char *line, const struct problem *problem);
bool log_series_is_stopping(const struct log_series *s);

#endif
