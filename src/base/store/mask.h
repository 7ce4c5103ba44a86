/* Keeps secrets (util/secret.h) out of run files.
 *
 * The store replaces a secret by a placeholder of the same length, wherever its bytes occur in one record, derived
 * record or fact. Closing a file masks the texts of all other tables (sweep.c), and pack_add refuses a file that
 * contains a secret. Callers need to do nothing. The run fact "masked" lists the names and lengths. A run without that
 * fact holds real values, which are masked when read.
 *
 * The recorder learns more secrets from the processes, and then masks again what it has stored. Their values are in no
 * file, so a later command has them only if the user sets the listed variables. */
#ifndef DRD_STORE_MASK_H
#define DRD_STORE_MASK_H

#include "store/store.h"

#define MASKED_FACT "masked"               /* one line "LENGTH NAME" per secret */
#define MASK_DIGESTS_FACT "masked_digests" /* one line "DIGEST NAME" per secret: store/user_key.h */

struct mask_sources {
    char *const *environment;
    const char *const *names; /* more variables that are secrets */
    size_t count;
    struct store *parent; /* NULL, or the run that the new run is made from */
};

/* Masks the secrets of these sources, and those of secrets_note, in all that is written to the new run. */
bool mask_begin(struct store *s, const struct mask_sources *sources, struct drd_error *e);

/* A secret_variable_function for a masked run that is being recorded: masks the secrets of the variable from now on. */
void mask_learn(void *store, const char *variable, bool is_listed);
/* Within a transaction: lists the learned secrets, and masks them in the streams that were stored earlier. */
bool mask_settle(struct store *s, struct drd_error *e);
/* Gives them to secret_share, which only the main thread may call. False: none was learned. */
bool mask_remember_learned(struct store *s);

/* Chooses between real values and placeholders for what is read from now on. Programs that run again need real values:
 * those in the run, or those that this process has in its environment or command. Returns the previous choice. */
bool mask_reveal(struct store *s, bool reveal);

bool mask_is_stored(struct store *s); /* whether the file holds placeholders */

bool mask_has_values(struct store *s); /* whether the three functions below may change anything */

/* Replaces the real values in a text that was read while they were revealed. */
void mask_text(struct store *s, char *text);
void mask_bytes(struct store *s, void *bytes, size_t length);

/* The same for bytes that were cut off, perhaps in the middle of a secret. */
void mask_truncated(struct store *s, void *bytes, size_t length);

/* Writes the names of the masked variables that are unset here, or not known to have their recorded values, separated
 * by commas. Returns their number. */
size_t mask_missing(struct store *s, char *out, size_t size);

#endif
