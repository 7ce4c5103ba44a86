/* Which process of a run ended as it should not, and the last that it said. */
#ifndef DRD_MOMENT_ENDS_H
#define DRD_MOMENT_ENDS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct failure_endings;
struct store;
struct store_process;

/* Which exits with an error count as crashes. */
enum ends_exits { EXITS_NONE, EXITS_OF_PANICS, EXITS_OF_MEMBERS };

/* Whether a node died although neither DRD nor the test killed it. */
bool ends_is_crash(const struct failure_endings *n, const struct store_process *process, size_t count,
                   const bool *member, size_t which, enum ends_exits exits);
/* Whether a server died in a way that its user wants to know of, even if that is no failure of the run. */
bool ends_is_notable(const struct failure_endings *n, const struct store_process *process, size_t count,
                     const bool *member, size_t which);
/* A process that died although nobody recorded killed it: of `count` processes the index of the first, by its end. -1:
 * none. member[i]: it ran a member of the cluster. `red`: nonzero exit codes count. */
long ends_crash(const struct failure_endings *n, const struct store_process *process, size_t count, const bool *member,
                bool red);
/* A node that ended badly before `until`, and nobody had asked it to: the first, as above. */
long ends_left(const struct failure_endings *n, const struct store_process *process, size_t count, uint64_t until);
/* A server that had accepted a connection, and exited unasked between these times, with any status; -1: none. */
long ends_quit(const struct failure_endings *n, const struct store_process *process, size_t count, uint64_t from,
               uint64_t until);
/* The first node that panicked, or died of a signal of its own; -1: none. A workload need not notice that. */
long ends_panic(const struct failure_endings *n, const struct store_process *process, size_t count, const bool *member);
/* Whether the process exited without a panic, after DRD's operator had stopped it or begun to remove it. */
bool ends_obeys_operator(const struct failure_endings *n, size_t which);
/* "SIGSEGV", "exit 3" */
void ends_status(int status, char *out, size_t size);
/* The last line that the process wrote to descriptor 2, or else 1; "" if there is none near its end. Fingerprints are
 * made from it, so it must not begin to read copies of these descriptors. */
void ends_words(struct store *s, const struct store_process *p, char *out, size_t size);

#endif
