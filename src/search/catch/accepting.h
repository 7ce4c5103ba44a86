/* What a file of known failures means for a catch, beyond which failures are known: the rates that it accepts, and the
 * lines that it lacks. */
#ifndef DRD_CATCH_ACCEPTING_H
#define DRD_CATCH_ACCEPTING_H

#include "catch/catch.h"

/* Whether the failure is known, but only up to a rate. */
bool accepting_has_rate(const struct catch *c, const struct catch_failure *f);
/* Whether it occurs more often than that. */
bool accepting_is_exceeded(const struct catch *c, const struct catch_failure *f);
/* "in 9 of 10 native runs; known.txt:3 accepts 10 of 60", to be freed. The failure must have a rate. */
char *accepting_rate_text(const struct catch *c, const struct catch_failure *f);

/* Lists the lines for the run's other failures that are not known. `all` are its results, and `own` is one of them. */
void accepting_others_list(const struct catch *c, const struct triage_result *own, const struct triage_result *all,
                           size_t count, char out[CATCH_OTHER_LINES]);

/* These print rows. */
void accepting_lines_print(const struct catch *c, const struct catch_failure *f, FILE *out);
void accepting_rates_print(const struct catch *c, FILE *out);

#endif
