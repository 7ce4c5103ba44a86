/* The changed functions that ran in a failed test, as `drd diff` prints them. */
#ifndef DRD_VIEWS_DIFF_CHANGES_H
#define DRD_VIEWS_DIFF_CHANGES_H

#include "changes/changes.h"
#include "util/json.h"

#define CHANGES_SHOWN 5 /* functions, without -v */

/* Prints nothing if both runs have the same commit, without edits. */
void changes_print(const struct changed_code *c, bool is_verbose, FILE *out);
/* Why there is no list, to be freed; or NULL. */
char *changes_problem_text(const struct changed_code *c);
/* The next value of `j`: docs/schemas/diff.changes.schema.json. */
void changes_json(const struct changed_code *c, struct json_writer *j);

#endif
