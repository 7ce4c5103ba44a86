/* Finds the secrets in environment variables, and keeps them out of all that DRD prints. store/mask.h keeps them out of
 * runs.
 *
 * stdout, stderr and the files of cli/output.h are masked already. Open any other file that people read or upload with
 * secret_fopen. */
#ifndef DRD_UTIL_SECRET_H
#define DRD_UTIL_SECRET_H

#include <stdbool.h>
#include <stddef.h>
#include <stdio.h>

#define SECRET_PREFIX "MASK" /* of every placeholder */

/* A shorter value, such as "true" or "1", would match everywhere. */
#define SECRET_LEAST 8

/* The value and its placeholder have the same length. */
struct secret {
    const char *name; /* of the variable */
    const char *value;
    const char *placeholder;
    size_t length;
};

/* Reports the secrets in "NAME=VALUE": the value, if the name suggests a secret or `is_listed` is set, and the
 * credentials of any URL in the value. The secret that `found` gets is valid during the call. */
void secrets_find(const char *variable, size_t length, bool is_listed,
                  void (*found)(void *context, const struct secret *secret), void *context);

/* Replaces each occurrence of `from`. Both texts have `size` bytes. */
void secret_replace(void *bytes, size_t length, const char *from, const char *to, size_t size);

/* The length of the longest end of `bytes` that is a proper prefix of the secret. */
size_t secret_begun(const struct secret *secret, const void *bytes, size_t length);

/* ---- secret_output.c ---- */

/* Masks this secret in all output from now on. The secrets of DRD's own environment need no call. */
void secret_remember(const struct secret *secret);

void secret_hide(void *bytes, size_t length);

/* Returns a stream that masks what is written to it. Closing it closes `out`. Returns NULL if `out` is NULL. */
FILE *secret_stream(FILE *out);
FILE *secret_fopen(const char *path, const char *mode);

/* Masks stdout and stderr until the program ends. They have no fileno(3) afterwards. */
void secret_filter_standard(void);

/* Writes what the two streams hold back because it may begin a secret. This also happens at exit(3). */
void secret_flush_standard(void);

#endif
