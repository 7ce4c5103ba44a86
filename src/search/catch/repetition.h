/* One of many recordings of the same command: what drd catch and `drd record --runs` share. */
#ifndef DRD_CATCH_REPETITION_H
#define DRD_CATCH_REPETITION_H

#include "record/recorder.h"

/* The holds and delays of `drd record --chaos --seed SEED`. */
struct schedule_options repetition_holds(uint64_t seed);

/* The ms after which a recording counts as a hang. `slowest` is the longest time that a passing recording took, and
 * both arguments are seconds. */
uint64_t repetition_timeout(double slowest, unsigned margin);

/* Records without input, and with all output in the file `log`; NULL discards it. This replaces the caller's standard
 * streams, so the caller is a worker. */
bool repetition_record(const struct recorder_options *o, const char *log, struct recorder_result *result,
                       struct drd_error *e);

/* In CI, leaves the receipt of a recording (store/passed.h). The caller has checked that it passed. */
void repetition_note_passing(const char *path);

/* Leaves that receipt, and moves a passing recording to where drd explain finds it, to compare a failure of the same
 * command with it. */
bool repetition_keep_passing(const char *path, char kept[PATH_MAX]);

#endif
