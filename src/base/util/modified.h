/* When a file was last modified. */
#ifndef DRD_UTIL_MODIFIED_H
#define DRD_UTIL_MODIFIED_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/stat.h>

static inline int64_t time_ms(struct timespec time)
{
    return (int64_t)time.tv_sec * 1000 + time.tv_nsec / 1000000;
}

/* `time` is in ms since 1970. Whole seconds are too coarse: an editor saves a file and starts its test at once. */
static inline bool modified_after(const struct stat *file, int64_t time)
{
    return time_ms(file->st_mtim) > time;
}

#endif
