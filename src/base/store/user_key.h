/* Digests that only this user can compute. Their key is a random file in DRD's cache directory, and is never stored in
 * a run. So a digest in a run does not help anybody else to guess the value. */
#ifndef DRD_STORE_USER_KEY_H
#define DRD_STORE_USER_KEY_H

#include <stdbool.h>
#include <stddef.h>

#define USER_DIGEST 33 /* hex digits, and a null */

/* Returns false if there is no key, and `may_create` is not set or the cache directory cannot be written. */
bool user_key_digest(const void *data, size_t length, bool may_create, char out[USER_DIGEST]);

#endif
