/* An operation in the same words on every screen. */
#ifndef DRD_HISTORY_OPERATION_WORDS_H
#define DRD_HISTORY_OPERATION_WORDS_H

#include "history/operations.h"

#define OPERATION_WORDS 400

/* `c1 writes "b" to x on n3`. The second function adds the answer, unless that is a write's acknowledgement. */
const char *operation_request_words(const struct operation *op, char out[OPERATION_WORDS]);
const char *operation_words(const struct operation *op, char out[OPERATION_WORDS]);
const char *operation_noun(const struct operation *op, char out[OPERATION_WORDS]); /* `c1's write of "b"` */
char *operation_key_words(const struct operation *op); /* It is "" if the key is not known, and is to be freed. */

/* As in SQL. */
const char *operation_kind_name(enum operation_kind kind);
const char *operation_outcome_name(enum operation_outcome outcome);

#endif
