/* Lines of logs: what level, and what they say behind times, names of threads and the like. */
#ifndef DRD_LOG_LINE_H
#define DRD_LOG_LINE_H

#include <stdbool.h>
#include <stddef.h>

enum log_level {
    LOG_NONE,     /* no log line */
    LOG_HARMLESS, /* trace to warning */
    LOG_UNKNOWN,  /* a time in front, and no level: Go's package log */
    LOG_ERROR,
    LOG_FATAL, /* fatal, critical, panic, alert, emergency */
};

struct log_line {
    enum log_level level;
    bool is_warning; /* among the harmless levels */
    bool reads_all;  /* the message is read even if the level is harmless */
    char message[512];
    char file[256];
    unsigned line;
};

/* Reads what zap, zerolog, logrus, slog, hclog, glog, klog, log4j, Logback, log4c, spdlog, syslog, env_logger, tracing
 * and Python's logging write, and others that put a time and a level in front. */
enum log_level log_read(const char *line, struct log_line *out);
/* The same, but also with the message of a harmless line. */
enum log_level log_read_all(const char *line, struct log_line *out);

#endif
