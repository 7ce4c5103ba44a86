/* The one rule that hides secrets in the values that DRD shows. A program may read a secret from anywhere, and
 * explanations go to the logs of CI. docs/ci.md states the rule.
 *
 * Code compares the real values, and applies the rule last. So the rule may change freely. A recording also
 * masks by these names (secret.c), but a replay restores what its run lists. */
#ifndef DRD_UTIL_SECRET_VALUE_H
#define DRD_UTIL_SECRET_VALUE_H

#include <stdbool.h>
#include <stddef.h>

#define SECRET_MASKED "(masked)"
#define SECRET_KEY_LEAST 16 /* In a table of tokens, a shorter key is a name. */

/* Whether a field, a variable or a map's key names a secret: "signingKey" and "db_pass", but not "key". */
bool secret_is_name(const char *name, size_t length);
/* The same for an option, a file or an environment variable. A setting called "key" is a secret too. */
bool secret_is_setting(const char *name, size_t length);
/* "Token" of "_authToken". */
const char *secret_last_word(const char *name);
/* Whether any name in a path such as `n.config["password"].old` names a secret. */
bool secret_is_path(const char *path);

/* Hides the secrets that the bytes themselves show: parts of masked variables, passwords in URLs, and all that follows
 * `password=` or `"password":`. Call it before a text is cut. */
void secret_text_hide(char *text, size_t length);
/* Whether the text has a URL or a secret's name. Its end must then not be kept alone, because it would look harmless.
 */
bool secret_may_be_in(const char *text, size_t length);

/* Hides the secrets in the printed value at a path, such as `{user:"ann" keys:[1 2]}`. The result is to be freed. */
char *secret_value_shown(const char *path, const char *value);
/* The same in place. */
void secret_value_hide(const char *path, char *value, size_t size);

/* secret_output.c: masks each part of a masked variable that has at least SECRET_LEAST bytes. False: there is none. */
bool secret_parts_hide(char *text, size_t length);

#endif
