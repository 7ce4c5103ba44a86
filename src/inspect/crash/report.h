/* Compares the constants of a call with the lines that the process printed before it died. */
#ifndef DRD_CRASH_REPORT_H
#define DRD_CRASH_REPORT_H

#include "crash/call_site.h"
#include "crash/last_output.h"
#include "replay/frames.h"

struct crash_report {
    /* The printed constants in alphabetical order, without names of files. Of a format, its longest literal part. */
    struct call_text text[CALL_TEXTS];
    size_t texts;
    bool has_argument;               /* The call itself was given a printed constant. */
    bool has_location;               /* The constants have a source file, or the call's line number. */
    bool passes_location;            /* The call itself was given that, too. */
    const struct printed_line *line; /* that has the most of the constants; NULL: no constant was printed */
    const char *start;               /* of the first constant in that line */
};

void crash_report_read(struct crash_report *out, const struct call_site *call, const struct replay_frame *frame,
                       const struct last_output *output);
/* The last line that has the frame's "FILE:LINE", or NULL. */
const struct printed_line *crash_report_naming(const struct replay_frame *frame, const struct last_output *output);

#endif
