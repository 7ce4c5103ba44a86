/* The memory of the process that asks. */
#ifndef DRD_SIMULATE_USER_H
#define DRD_SIMULATE_USER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct iovec;
struct machine;
struct task;

bool user_get(struct machine *m, const struct task *t, void *to, int64_t address, size_t size);
bool user_put(struct machine *m, const struct task *t, int64_t address, const void *from, size_t size);
/* Fills one part after the other, until the bytes or the parts end. */
bool user_scatter(struct machine *m, const struct task *t, const struct iovec *part, size_t parts, const uint8_t *from,
                  size_t size);
/* A struct timespec, in ns; NEVER for a null pointer. */
bool user_span(struct machine *m, const struct task *t, int64_t address, uint64_t *ns);
/* A string; NULL if it is not readable or longer than PATH_MAX. Static storage of `slot` (0..1). */
const char *user_text(struct machine *m, const struct task *t, int64_t address, int slot);
/* An array of strings as execve(2) takes it, `most` of them and NULL. It and each of them is to be freed. */
char **user_words(struct machine *m, const struct task *t, int64_t address, size_t most);

#endif
