/* Guesses a probe file for a project's own Raft. The rest of DRD needs only this header. */
#ifndef DRD_GUESS_GUESS_H
#define DRD_GUESS_GUESS_H

#include "probe/probe.h"

/* The name of a struct or variable in one of the run's programs that looks like the state of a Raft node. This does not
 * replay. */
bool probe_guess_struct(const struct probe_request *r, char *out, size_t size);
/* Whether only a program in C or C++ can have that struct. */
bool probe_guess_is_native(const struct probe_request *r);
/* Writes a probe file for that struct, to be freed. There may be one even if this fails: the user must complete it.
 * `r` has `runs` requests. The first one gives the struct, and all give samples. */
bool probe_guess(const struct probe_request *r, size_t runs, char **text, struct drd_error *e);
/* The same from the first part of one run, or from the whole run if that part gives no complete file. `is_short` tells
 * whether the rest of the run was left out. */
bool probe_guess_briefly(const struct probe_request *r, char **text, bool *is_short, struct drd_error *e);
/* Whether a guessed file reads all that a guess looks for: roles, votes, entries, commits and applies. */
bool probe_guess_is_complete(const char *text);

#endif
