/* Small operations on files. None allocates memory, so the recorder may use them. */
#ifndef DRD_UTIL_FILE_H
#define DRD_UTIL_FILE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* These transfer all the bytes, or return false. */
bool file_has_any(const char *path, char *const text[], size_t texts); /* false also if it cannot be read */
bool file_write_all(int fd, const void *data, size_t length);
bool file_write_at(int fd, const void *data, size_t length, uint64_t offset);
bool file_read_at(int fd, void *out, size_t length, uint64_t offset);

/* Copies all that follows the position of `from`. Accepts -1 for either. */
bool file_copy(int from, int to);

/* The start of a small file, such as one of /proc, as a string. Returns its length; 0 if it cannot be read. */
size_t file_head_read(const char *path, char *out, size_t size);
/* The target of a symbolic link, as a string; "" if there is none. */
bool file_link_read(const char *path, char *out, size_t size);

/* These follow symbolic links. */
bool file_is_regular(const char *path);
bool file_is_directory(const char *path);

/* For its owner alone, unless it exists. False: errno says why. */
bool file_directory_make(const char *path);
/* Creates the directories above `path` for their owner alone. Errors show when the caller uses the path. */
void file_parents_make(char *path);

#endif
