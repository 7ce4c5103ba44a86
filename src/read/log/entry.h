/* Joins the lines of one log entry: a message and its exception with the root cause, or the lines of an Erlang report.
 */
#ifndef DRD_LOG_ENTRY_H
#define DRD_LOG_ENTRY_H

#include "log/complaints.h"

#define LOG_ENTRY_LONGEST 4096

struct log_entry_origin {
    uint32_t source;
    struct complaint_place at;
    bool is_of_shutdown;
    bool may_be_data; /* a line without a time, a level or a problem begins no entry */
};

/* The unfinished entry of one stream. All zeros is the state before the first line. */
struct log_entry {
    struct log_entry_origin origin;
    struct problem problem; /* of the first line */
    size_t length;          /* 0: there is no entry */
    size_t head;            /* the length of the first line */
    size_t cause;           /* where a deeper "Caused by" replaces the previous one; 0: there is no exception yet */
    char text[LOG_ENTRY_LONGEST];
};

/* `problem` is what problem_read made of the line. A finished entry goes to `all`. */
void log_entry_feed(struct log_entry *e, struct complaints *all, const char *line, const struct problem *problem,
                    struct log_entry_origin origin);
void log_entry_end(struct log_entry *e, struct complaints *all);

#endif
