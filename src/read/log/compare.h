/* How a log line differs from the lines of its template in other starts and on other nodes. */
#ifndef DRD_LOG_COMPARE_H
#define DRD_LOG_COMPARE_H

#include "log/complaints.h"

/* As log_quote, for a line of `c`. If the quote must be shortened, it keeps the fields that differ. */
void log_compare_quote(const struct complaints *all, const struct complaint *c, const char *line, char *out,
                       size_t size);
/* Whether another node logged the template of `c`, and its first such line has other values than `line`. */
bool log_compare_nodes_differ(const struct complaints *all, const struct complaint *c, const char *line);

#endif
