/* Names a failure after the statement at which it happened, so that it stays known when the code is rearranged.
 *
 * No one value survives every harmless edit, so a failure gets two:
 * - its symptom and the statement's text. This survives a move to another function. It exists only if the program has
 *   the statement once, because two equal statements are two bugs.
 * - its symptom, its function and the statement's shape. This survives new names in the statement, and a copy of it.
 *
 * A list of known failures may have nothing but a value. So the first two digits of both values depend on the symptom
 * alone, and show which lines are similar to a new failure. */
#ifndef DRD_FINGERPRINT_STATEMENT_NAME_H
#define DRD_FINGERPRINT_STATEMENT_NAME_H

#include "failure/statement.h"
#include "verdict/verdict.h"

struct statement_naming {
    struct statement_mark statement;
    struct verdict_fingerprint symptom; /* the failure's fingerprint without its place */
    bool is_assertion;                  /* The symptom has the statement's condition. */
};

/* `name` is the fingerprint by function. It becomes an alias, unless the statement is not known. */
void statement_name(const struct statement_naming *n, struct verdict_fingerprint *name,
                    char aliases[FINGERPRINT_ALIASES], char weak[FINGERPRINT_ALIASES]);

#endif
