/* What servers complain about in their logs. Lines that differ only in numbers, ids and paths are one complaint. */
#ifndef DRD_FAILURE_COMPLAINTS_H
#define DRD_FAILURE_COMPLAINTS_H

#include <stdint.h>

#include "failure/problem.h"
#include "util/map.h"

#define COMPLAINT_REPEATS 3 /* from this count on, a line repeats */

/* In a log file that nobody recorded, `sequence` is the line number and `time` is 0. */
struct complaint_place {
    uint32_t process;
    uint64_t sequence, time;
};

struct complaint {
    uint32_t source;          /* the caller's number for who wrote it */
    uint64_t shape;           /* equal for the same template from another source */
    uint64_t ending;          /* equal for templates that end with the same error */
    enum problem_level level; /* PROBLEM_NONE: the level is harmless, and the words are not */
    bool is_specific;         /* it names a cause, such as a mismatch or a limit */
    bool is_symptom;          /* it only reports a timeout, a broken connection or a missing leader */
    uint64_t count;
    struct complaint_place first, last;
    char *text; /* of the first line, without its time and level; from a program, so escape it before printing */
};

/* All zeros is the empty list. It keeps the earliest complaints: errors of configuration are in the first seconds. */
struct complaints {
    struct complaint *item;
    size_t count;
    struct map index; /* by source and shape: 1 + the index, or the mark of a harmless template */
    size_t remarks;
};

/* `problem` is what problem_read made of the line. */
void complaints_see(struct complaints *all, uint32_t source, const char *line, const struct problem *problem,
                    struct complaint_place place);
void complaints_fini(struct complaints *all);

/* How much a complaint says about a cause, by its level, its words and its repeats. From COMPLAINT_WORTH on it is worth
 * a line. */
int complaint_weight(const struct complaint *c);
#define COMPLAINT_WORTH 45

#endif
