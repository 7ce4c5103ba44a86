/* Phrases that the sections of a diagnosis and its first screen share. */
#ifndef DRD_SECTIONS_DIAGNOSIS_WORDS_H
#define DRD_SECTIONS_DIAGNOSIS_WORDS_H

#include "account/account.h"
#include "account/diagnosis.h"

#define DIAGNOSIS_BUSY_NS 10000000u /* A scheduler delays a thread this long only under load. */

/* Returned by value, so that a sentence can use several. */
struct wording {
    char text[400];
};

struct wording wording_of(const char *format, ...) __attribute__((format(printf, 1, 2)));
struct wording wording_duration(uint64_t ns);
struct wording wording_function(const struct diagnosis *d, const char *function);
/* "line 72" in the file that the failure names, otherwise "store.go:72". */
struct wording wording_line(const struct account *a, const struct diagnosis_frame *f);
struct wording wording_hold_place(const char *place); /* "at store.go:72", or "before read()" */
/* "7 of 7 new runs failed with the pause, and 0 of 7 without it", from "with the pause" and "without it". */
struct wording wording_rates(const struct diagnosis *d, struct rates rates, const char *with, const char *without);
const char *wording_tester(const struct account *a); /* "the test", or "the program" */
const char *wording_variable(const struct diagnosis_race *r);

#endif
