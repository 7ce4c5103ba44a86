/* The latest run of each command that passed, kept aside: passed/ of the store directory. `drd record --keep failure`
 * puts it there, and `drd explain` compares a failure with it. It is none of the store's runs: neither @ nor drd
 * triage, which takes all that ends in .drd, sees it. */
#ifndef DRD_STORE_PASSED_H
#define DRD_STORE_PASSED_H

#include <limits.h>
#include <stdbool.h>
#include <stdint.h>

#include "store/refs.h"
#include "util/error.h"

struct store;

/* Move the finished run `path` there, in the place of an earlier one of this command. `to` receives its new path. */
bool passed_keep(const char *path, const char *command, char to[PATH_MAX], struct drd_error *e);

#define PASSED_NAME "@passed"
/* The command under which a search keeps its passing run. passed_find does not see that run, since all that differs
 * in it follows from the search's own seeds and plans. */
#define PASSED_BY_SEARCH "drd search"
/* This fact marks a run whose command exited with 0 although a test failed. It has not passed. */
#define PASSED_WITH_FAILED_TEST "failed_test"

/* The run that was kept aside last, of any command. */
bool passed_latest(char out[PATH_MAX]);

/* Makes the kept run with the command of `run` the latest. False: there is none. */
bool passed_renew(const char *run);
/* The file of @passed. It warns if that is a run of another command than @. */
bool passed_resolve(char out[PATH_MAX], struct drd_error *e);

/* The latest other run that passed with this command in the directory of the run `but`: aside, or in the store. */
bool passed_find(const char *command, const char *but, char out[PATH_MAX]);

/* ---- ids ----
 *
 * The next pass of its command replaces a kept run. A *held* run survives that, and has an id: its file is HASH-ID.run,
 * and the command's HASH.run is a symbolic link to it. */

/* Does nothing for a run that is not kept aside, or if the store cannot be written. */
void passed_hold(const char *path);
bool passed_id(const char *path, char id[REFS_ID + 1]); /* False: the run is not held. */
bool passed_find_id(const char *id, char out[PATH_MAX]);
/* Deletes the held runs that a later pass has replaced. Returns their bytes. */
uint64_t passed_sweep(void);

/* ---- passes in CI ----
 *
 * A job publishes the store's runs/, and a passing run is not there. So a pass leaves a receipt: a run file that has
 * only the command, the commit and the time. It is none of the store's runs either, but drd triage counts it. */

#define PASSED_RECEIPT_WORDS "this file only notes that a run passed"

/* Whether a CI system named the run's commit. */
bool passed_needs_receipt(struct store *run);
bool passed_receipt_write(struct store *run, struct drd_error *e);
bool passed_is_receipt(struct store *s);

/* A search or a series keeps a run because it failed, so such runs give no rate. Other runs have this fact. */
#define PASSED_SAMPLE_FACT "sample"
#define PASSED_SAMPLE_ALWAYS "always"
#define PASSED_SAMPLE_BY_RECEIPT "by receipt" /* The run is a sample only if a pass would have left a receipt. */
bool passed_is_sample(struct store *s);

#endif
