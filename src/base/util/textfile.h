/* Files of text. They are UTF-8, and may have its byte order mark and the line ends of Windows. */
#ifndef DRD_UTIL_TEXTFILE_H
#define DRD_UTIL_TEXTFILE_H

#include <stdbool.h>
#include <stddef.h>
#include <string.h>

#include "util/buffer.h"
#include "util/error.h"

#define TEXTFILE_MOST (64u << 20) /* bytes; plans and lists are a thousandth of that */
#define TEXTFILE_MARK "\xef\xbb\xbf"

/* The file at `path` ("-": standard input), without a mark, and with lines that end with '\n'. To be freed. NULL: it
 * cannot be read, is too long, or is no text; `e` then has `code`. */
char *textfile_read(const char *path, enum drd_exit code, struct drd_error *e);
/* Adds the file's bytes as they are, unless it has more than `most`. */
bool textfile_load(const char *path, size_t most, struct buffer *out, enum drd_exit code, struct drd_error *e);
/* Sets the error for a file that has zero bytes, and returns false. */
bool textfile_refuse(const char *path, enum drd_exit code, struct drd_error *e);

/* For text that comes from elsewhere, such as a run: the length of the mark at its start, or 0. */
static inline size_t textfile_mark_length(const char *text)
{
    return strncmp(text, TEXTFILE_MARK, strlen(TEXTFILE_MARK)) ? 0 : strlen(TEXTFILE_MARK);
}

/* A new file of this text, or the old one with it. False: errno says why. */
bool textfile_write(const char *path, const char *text);

#endif
