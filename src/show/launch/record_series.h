/* `drd record --runs N` and `--until failure`: the same command, recorded many times. */
#ifndef DRD_LAUNCH_RECORD_SERIES_H
#define DRD_LAUNCH_RECORD_SERIES_H

#include "record/recorder.h"

struct record_series {
    struct recorder_options recorder; /* `output` is where the first failing run is kept */
    bool is_in_store;                 /* the user gave no --output */
    bool until_failure;
    bool packs;
    bool has_chaos;
    bool is_seed_given; /* otherwise the first run has no holds */
    uint64_t seed;      /* of the first run; the others count on */
    uint64_t runs;
    unsigned jobs;
};

/* Returns the exit status: 0 if all runs passed, 1 if one failed, 130 if it was stopped before a failure. If `e` is
 * set, the series could not be made. */
int record_series_run(const struct record_series *series, struct drd_error *e);

#endif
