/* Whether one line of a program's output reports a problem, and its message without time, level and thread. */
#ifndef DRD_LOG_PROBLEM_H
#define DRD_LOG_PROBLEM_H

#include <stdbool.h>

enum problem_level {
    PROBLEM_NONE,
    PROBLEM_SUSPECT, /* no level says so, but the words sound like a problem */
    PROBLEM_WARNING,
    PROBLEM_ERROR,
    PROBLEM_FATAL,
};

struct problem {
    enum problem_level level;
    bool is_log; /* the line has a time or a level, also a harmless one */
    char message[512];
};

void problem_read(const char *line, struct problem *out);
/* "Exiting JVM with code 1", "exit status 1": the message announces the end and does not give the reason. */
bool problem_is_farewell(const char *message);

#endif
