/* Finds the secrets in environment variables, commands and credential files, and keeps them out of all that DRD
 * prints. store/mask.h keeps them out of runs.
 *
 * stdout, stderr and the files of outputs/output.h are masked already. Open any other file that people read or upload
 * with secret_fopen. */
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

/* Reports the secrets in "NAME=VALUE": the value, if the name suggests a secret or `is_listed` is set, the credentials
 * of any URL or setting in the value, and secret arguments in a variable such as GOFLAGS. Their base64 forms follow
 * them. The secret that `found` gets is valid during the call. */
void secrets_find(const char *variable, size_t length, bool is_listed,
                  void (*found)(void *context, const struct secret *secret), void *context);

/* The same for a variable of a recorded process. Such a variable often holds the test's data, so only
 * secret_is_credential decides. The secrets are named `label`, and secrets_find finds them in "LABEL=VALUE". */
void secrets_learn(const char *variable, const char *label, bool is_listed,
                   void (*found)(void *context, const struct secret *secret), void *context);

/* Whether a variable, a flag or a setting with this name and value is a secret, and not a test's data. */
bool secret_is_credential(const char *name, const char *value);

/* Replaces each occurrence of `from`. Both texts have `size` bytes. */
void secret_replace(void *bytes, size_t length, const char *from, const char *to, size_t size);

/* The length of the longest end of `bytes` that is a proper prefix of the secret. */
size_t secret_begun(const struct secret *secret, const void *bytes, size_t length);

/* Whether the text has a placeholder of this variable. */
bool secret_is_masked_in(const char *text, const char *name);
/* The first placeholder of any variable in the text, or NULL. Its first SECRET_LEAST bytes stand for the name. */
const char *secret_placeholder_find(const char *text);

/* ---- secret_command.c ---- */

/* Receives the arguments for secrets_find. The flag --api-token is reported as the variable API_TOKEN. */
typedef void secret_variable_function(void *context, const char *variable, bool is_listed);

void secrets_in_command(char *const *command, secret_variable_function *found, void *context);
void secrets_in_arguments(const char *text, secret_variable_function *found, void *context); /* separated by blanks */
/* For secrets_learn. A word such as token=7 is no flag here, and may be data. */
void secrets_in_child_command(char *const *command, secret_variable_function *found, void *context);
char *secret_variable_name(const char *name, size_t length); /* "--api-token" and "-Dapi.token" become API_TOKEN */

/* From now on, this process treats the secrets of this command like those of its environment. */
void secrets_note(char *const *command);
void secrets_noted(secret_variable_function *found, void *context);
/* Puts the noted secrets into the environment, for another drd that has to repeat a run. */
void secrets_export(void);

/* A copy of the text in which placeholders are replaced by the values of their variables, if those are set. */
char *secret_restore(const char *text);

/* ---- secret_settings.c ---- */

/* Reports the secrets among settings such as `Password=...;` or `"token": "..."`. */
void secrets_in_settings(const char *text, secret_variable_function *found, void *context);
void secrets_in_header(const char *text, secret_variable_function *found, void *context); /* Authorization: ... */

/* The kind of credential file that the path names, or that a variable such as KUBECONFIG leads to. NULL: none. */
const struct credential_file *credential_file_of(const char *path);
const struct credential_file *credential_file_named_by(const char *variable);
/* Reports variables for secrets_learn. The password in .netrc is NETRC_PASSWORD. */
void secrets_in_file(const struct credential_file *kind, const char *text, secret_variable_function *found,
                     void *context);

/* ---- secret_output.c ---- */

/* A default such as "password", a short number, a part of the current directory, or a placeholder. */
bool secret_is_ordinary(const char *value);

/* Masks this secret in all output from now on. The secrets of DRD's own environment need no call. */
void secret_remember(const struct secret *secret);

/* The same for all processes that this command has forked, or will fork. A search records in a child, and prints the
 * output of native runs in the parent. */
void secret_share(const struct secret *secret);
/* Reports the shared and the remembered secrets. */
void secrets_shared(void (*found)(void *context, const struct secret *secret), void *context);

void secret_hide(void *bytes, size_t length);

/* These skip a default such as "password", which most programs contain. */
bool secret_any_distinctive(void);
void secret_hide_distinctive(void *bytes, size_t length);
const char *secret_find_distinctive(const void *bytes, size_t length); /* the variable's name, or NULL */

/* Returns a stream that masks what is written to it. Closing it closes `out`. Returns NULL if `out` is NULL. */
FILE *secret_stream(FILE *out);
FILE *secret_fopen(const char *path, const char *mode);

/* Masks stdout and stderr until the program ends. They have no fileno(3) afterwards. */
void secret_filter_standard(void);

/* Writes what the two streams hold back because it may begin a secret. This also happens at exit(3). */
void secret_flush_standard(void);

#endif
