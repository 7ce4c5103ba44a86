/* What nodes were through, and told a client, in one run and not in another of the same command. */
#ifndef DRD_ACCOUNT_DIFFERED_H
#define DRD_ACCOUNT_DIFFERED_H

#include "diff/inputs.h"
#include "moment/observed.h"

struct differed {
    char text[700]; /* "": nothing that matters */
    char event[96]; /* in the run that failed */
};

/* A cut, a pause, a kill: done by the test, by drd fault or by somebody else. */
void differed_outside(const struct observed *failed, const struct observed *passed, struct differed *out);
/* A node that was never started. */
void differed_missing(const struct observed *failed, const struct observed *passed, struct differed *out);
/* A node that ended by itself, a disk that was slower by far. */
void differed_inside(const struct observed *failed, const struct observed *passed, struct differed *out);
/* A node answered the same question otherwise: what had reached it by then, in the one and not in the other. */
void differed_answers(const struct observed *failed, const struct observed *passed, const struct inputs *inputs,
                      struct differed *out);

#endif
