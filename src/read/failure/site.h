/* A line of source that a test's output names. */
#ifndef DRD_FAILURE_SITE_H
#define DRD_FAILURE_SITE_H

/* What this checkout has at a line that a report names. The report may be of another commit. */
enum standing {
    STANDING_UNKNOWN,
    STANDING_CURRENT, /* The line can fail in the reported way. */
    STANDING_MOVED,   /* It cannot, and one other line can. */
    STANDING_GONE,    /* The file is missing, or the test has moved out of it. */
};

struct site {
    char file[128]; /* without folders */
    char function[128];
    unsigned line; /* 0: not known */
    enum standing standing;
    unsigned now; /* the nearest line of this checkout that can fail in the reported way; 0: not known */
};

#endif
