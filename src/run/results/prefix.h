/* What collectors of logs and CI systems put in front of each line that a program wrote. */
#ifndef DRD_RESULTS_PREFIX_H
#define DRD_RESULTS_PREFIX_H

#include <stddef.h>

/* The end of "2026-12-23T13:25:14.252Z", "2026/12/23 13:25:35", "Dec 23 13:28:37" or "[13:28:37.123". NULL: the text
 * begins with no time. */
const char *prefix_time_end(const char *p);
/* The rest of a line after such a time and one blank, or NULL. */
const char *prefix_skip_time(const char *line);

/* Behind all of it; `name` is who wrote the line, "" where that is not said. */
const char *prefix_skip(const char *line, char *name, size_t size);
/* "[n1] text", as concurrently and many a test's own code write. It may be another mark as well: only where all lines
 * of an output have one it is a name. NULL: it has none. */
const char *prefix_bracket(const char *line, char *name, size_t size);
/* The same of lines that are JSON: docker's log files, `journalctl -o json`, `go test -json`. NULL: it is no such line,
 * else the text, which is "" where nothing was written. */
const char *prefix_unwrap(const char *line, char *out, size_t out_size, char *name, size_t size);

#endif
