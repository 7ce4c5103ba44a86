/* A baseline: failures that are known, one per line. A line has a fingerprint, perhaps "or" with a second fingerprint
 * of the same failure, and perhaps an accepted rate such as "rate=10/60". All else in the line is a comment, as are
 * lines that begin with '#'. Case does not matter. */
#ifndef DRD_TRIAGE_KNOWN_H
#define DRD_TRIAGE_KNOWN_H

#include <stdbool.h>
#include <stddef.h>

#include "util/error.h"
#include "util/rates.h"

struct triage_result;

/* The line that has a word. */
struct known_note {
    unsigned number;
    struct rate accepted; /* without runs: any rate is accepted */
    const char *comment;
};

struct known {
    const char *file; /* borrowed; NULL if the words are not of a file */
    char *text;       /* of the file; the words below stand in it */
    char **word;
    struct known_note *line; /* of each word, if they are of a file */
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
/* The line that makes a failure known and states a rate; or NULL. `k` may be NULL. */
const struct known_note *known_rate_line(const struct known *k, const struct triage_result *r);
/* Whether so many failures show that the line's rate is exceeded. `tests`: how many counts the caller tries. */
bool known_is_exceeded(const struct known_note *line, struct rate seen, size_t tests);

/* The line that would make a failure known, to be freed. It has text from the recorded program. */
char *known_line(const struct triage_result *r);
/* For a new failure: words that name a line which may mean the same bug, to be freed; or NULL. `k` may be NULL. */
char *known_similar(const struct known *k, const struct triage_result *r);
/* A warning with the better line for the file, if only a weak alias makes the failure known; otherwise NULL. The caller
 * frees it. It has text from the recorded program. */
char *known_warning(const struct known *k, const struct triage_result *r);
/* Prints that warning on stderr, for a search. */
void known_warn(const struct known *k, const struct triage_result *r);

#endif
