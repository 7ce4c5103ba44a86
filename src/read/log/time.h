/* The time that a log line states. */
#ifndef DRD_LOG_TIME_H
#define DRD_LOG_TIME_H

#include <stdint.h>

/* ns since 1970, as if the log's time zone were UTC. A line without a date is on the first day of 2000, and a date
 * without a year is in that year. 0: the line states no time. */
uint64_t log_time_read(const char *line);

#endif
