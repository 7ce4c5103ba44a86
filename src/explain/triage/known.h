/* A baseline: failures that are known, a fingerprint a line, the first in it. All else in the line is a comment, as are
 * lines that begin with '#'. Case does not matter. */
#ifndef DRD_TRIAGE_KNOWN_H
#define DRD_TRIAGE_KNOWN_H

#include <stdbool.h>
#include <stddef.h>

#include "util/error.h"

struct triage_result;

struct known {
    const char *file; /* borrowed; NULL if the words are not of a file */
    char *text;       /* of the file; the words below stand in it */
    char **word;
    unsigned *line; /* of each word, if they are of a file */
    size_t words;
    unsigned unread; /* lines without a fingerprint: said on stderr once */
};

bool known_read(struct known *k, const char *file, struct drd_error *e);
void known_fini(struct known *k);
/* Whether a word of a baseline names this fingerprint. Of a broken rule that is the cause, algorithms 3 and 4 make one
 * value. */
bool known_is(const char *word, const char *fingerprint);
bool known_has(const struct known *k, const char *fingerprint);
/* The same for a list of aliases, with blanks between. */
bool known_is_alias(const char *word, const char *aliases);
/* Whether a failure is known, by any of its names. A run is known only if all its failures are. `k` may be NULL. */
bool known_covers(const struct known *k, const char *fingerprint, const char *aliases);
/* A warning with the better line for the file, if only a weak alias makes the failure known; otherwise NULL. The caller
 * frees it. It has text from the recorded program. */
char *known_warning(const struct known *k, const struct triage_result *r);
/* Prints that warning on stderr, for a search. */
void known_warn(const struct known *k, const struct triage_result *r);

#endif
