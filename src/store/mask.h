/* Keeps secrets out of run files and of everything that is printed from them.
 *
 * A secret is the value of a variable in the recorder's environment whose name suggests one. The store replaces it by a
 * placeholder of the same length, wherever its bytes occur in one record or fact. The run fact "masked" lists the names
 * and lengths, and nothing about the values. A run without that fact holds real values, which are masked when read. */
#ifndef DRD_STORE_MASK_H
#define DRD_STORE_MASK_H

#include "store/store.h"

#define MASKED_FACT "masked" /* one line "LENGTH NAME" per variable */

#define MASK_PREFIX "MASK" /* of every placeholder */

/* A shorter value, such as "true" or "1", would match everywhere. */
#define MASK_VALUE_LEAST 8

bool mask_is_secret_name(const char *name, size_t length);

/* Masks the secrets of `environment`, and the variables in `names`, in all that is written to the new run. */
bool mask_begin(struct store *s, char *const *environment, const char *const *names, size_t count, struct drd_error *e);

/* Chooses between real values and placeholders for what is read from now on. Programs that run again need real values:
 * those in the run, or those that this process has in its own environment. Returns the previous choice. */
bool mask_reveal(struct store *s, bool reveal);

bool mask_is_stored(struct store *s); /* whether the file holds placeholders */

/* Replaces the real values in a text that was read while they were revealed. */
void mask_text(struct store *s, char *text);
void mask_bytes(struct store *s, void *bytes, size_t length);

/* Writes the names of the masked variables that this process cannot supply, separated by commas. Returns their number.
 */
size_t mask_missing(struct store *s, char *out, size_t size);

#endif
