/* The version that a server logs when it starts. */
#ifndef DRD_LOG_VERSION_LINE_H
#define DRD_LOG_VERSION_LINE_H

#include <stdbool.h>

struct version {
    char product[48]; /* in lower case if it comes from a log; "" if the line does not name it */
    char number[48];  /* "3.4.3", "1.2.0-rc1"; "" if there is none */
};

/* Reads lines such as "etcd Version: 3.4.3" and "Starting RabbitMQ 3.10.8". False: the line has no version, or only the
 * version of a runtime, a protocol or another node. */
bool version_line_read(const char *line, struct version *out);

/* Positive if `a` is the later release, negative if `b` is. 0: their numbers do not tell. */
int version_order(const char *a, const char *b);

#endif
