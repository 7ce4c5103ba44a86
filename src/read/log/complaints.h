/* The entries of servers' logs, by template. Entries of one source that differ only in numbers, ids and paths are one
 * complaint, also if they are harmless. */
#ifndef DRD_LOG_COMPLAINTS_H
#define DRD_LOG_COMPLAINTS_H

#include <stdint.h>

#include "log/words.h"
#include "log/problem.h"
#include "util/map.h"

#define COMPLAINT_REPEATS 3 /* from this count on, a line repeats */
#define COMPLAINT_TEXT 1500

/* In a log file that nobody recorded, `sequence` is the line number and `time` is the log's own. */
struct complaint_place {
    uint32_t process;
    uint64_t sequence, time;
};

struct complaint_line {
    struct complaint_place at;
    char *raw; /* see log_quote */
};

/* One life of a node. */
struct complaint_source {
    uint32_t number;
    const char *node;
    size_t node_number; /* complaints_add_source sets it */
    uint64_t program;   /* equal for peers */
    uint64_t start;
    uint64_t stop; /* when it was sent a signal to end it; 0: not known */
};

struct complaint {
    uint32_t source; /* the caller's number for who wrote it */
    struct log_template template;
    struct log_words words;
    enum problem_level level; /* PROBLEM_NONE: the level is harmless */
    bool is_log;              /* see struct problem */
    bool is_of_shutdown;      /* the source had received a stop signal */
    uint64_t count;
    struct complaint_place first, last;
    struct complaint_line *line; /* the first and the latest lines; all of them while there is room */
    size_t lines;
    struct complaint_line series; /* the first line after the last long pause; `raw` is NULL if there was none */
    uint64_t series_count;        /* lines since that pause */
    uint64_t seen;                /* complaints.seen at its latest line */
};

/* All zeros is the empty list. Its memory is bounded. When it is full, it keeps the earliest templates, since errors of
 * configuration are in the first seconds, and those that were seen last. */
struct complaints {
    struct complaint *item;
    size_t count;
    struct map index;  /* by source and shape: 1 + the index */
    uint64_t seen;     /* lines */
    size_t bytes;      /* of all lines */
    size_t evicted;    /* templates */
    unsigned halvings; /* of the number of lines that a template may keep */
    struct complaint_source *source;
    size_t sources;
};

/* `problem` is what problem_read made of the line. Readers of logs call log_entry_feed instead. */
void complaints_see(struct complaints *all, uint32_t source, const char *line, const struct problem *problem,
                    struct complaint_place place, bool is_of_shutdown);
/* Says who a source is. The caller keeps `node` alive. */
void complaints_add_source(struct complaints *all, struct complaint_source source);
void complaints_fini(struct complaints *all);

/* The line with which the latest series of repeats began. */
const struct complaint_line *complaint_series(const struct complaint *c);
/* Whether that series went on until `end`. */
bool complaint_lasts(const struct complaint *c, uint64_t end);
/* Sets *first to the first line of a period that was kept. Returns the number of lines from there to its last one. */
uint64_t complaint_lines_in(const struct complaint *c, uint64_t from, uint64_t until,
                            const struct complaint_line **first);

#endif
