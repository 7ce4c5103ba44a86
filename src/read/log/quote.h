/* A log line as DRD quotes it. The text is from a program, so escape it before printing. */
#ifndef DRD_LOG_QUOTE_H
#define DRD_LOG_QUOTE_H

#include <stddef.h>

/* The message and the fields of a line, without its time and level. It is shortened to fit. */
void log_quote(const char *line, char *out, size_t size);
/* Shortens a quote in place to at most `most` bytes, which is at least 40. It keeps the beginning and the error. */
void log_quote_shorten(char *text, size_t most);
/* Where the last error of a quote begins. NULL: it marks none. */
const char *log_quote_error(const char *text);

#endif
