/* One guess for the passing runs of a command, until its programs are built again. It is kept in the user's cache. As
 * in a series, a run gets a guess of its own if the borrowed file accuses it or fails to read it. */
#ifndef DRD_GUESS_BUILD_GUESS_H
#define DRD_GUESS_BUILD_GUESS_H

#include "probe/probe.h"
#include "util/basis.h"

/* Identifies a run's command, environment, programs and libraries. 0: one of them is unknown. */
uint64_t build_guess_key(const struct probe_request *r);
char *build_guess_load(uint64_t key); /* to be freed; NULL: there is none */
/* Keeps the file only if no other run could show a field that it lacks. */
void build_guess_store(uint64_t key, struct basis basis, const char *text);

#endif
