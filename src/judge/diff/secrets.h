/* Keeps passwords, tokens and keys out of what a comparison quotes. Its output ends up in CI logs and bug reports. */
#ifndef DRD_DIFF_SECRETS_H
#define DRD_DIFF_SECRETS_H

#include <stdbool.h>
#include <stddef.h>

/* The values of environment variables with secret names. All zeros is the empty list. */
struct secrets {
    char **value;
    size_t count;
};

void secrets_fini(struct secrets *s);
/* Remembers the value of NAME=VALUE if the name suggests a secret. */
void secrets_see(struct secrets *s, const char *variable);
/* A copy of the text, to free(3), with "***" for each known value, for the rest of a line after a secret name and `=`
 * or `:`, for the argument of a secret option, and for the password of a URL. It has as many lines as the text. */
char *secrets_hide(const struct secrets *s, const char *text);
/* The same for the known values alone: for a sentence, whose rest must stay readable. */
char *secrets_hide_known(const struct secrets *s, const char *text);

#endif
