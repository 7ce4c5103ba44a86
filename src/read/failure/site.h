/* A line of source that a test's output names. */
#ifndef DRD_FAILURE_SITE_H
#define DRD_FAILURE_SITE_H

#include <stdbool.h>

/* What this checkout has at a line that a report names. The report may be of another commit. */
enum standing {
    STANDING_UNKNOWN,
    STANDING_CURRENT, /* The line can fail in the reported way. */
    STANDING_MOVED,   /* It cannot, and one other line can. */
    STANDING_GONE,    /* The file is missing, or the test has moved out of it. */
};

#define SITE_NAME 128 /* bytes */

struct site {
    char file[SITE_NAME]; /* without folders */
    char function[SITE_NAME];
    unsigned line; /* 0: not known */
    enum standing standing;
    unsigned now; /* the nearest line of this checkout that can fail in the reported way; 0: not known */
};

void site_set(struct site *site, const char *path, unsigned line, const char *function);
bool site_is(const struct site *a, const struct site *b);
/* "example.com/kv.(*Store).Get.func1" is "Get". The numbers of closures change with the source. */
void site_function_shorten(const char *function, char out[SITE_NAME]);

#endif
