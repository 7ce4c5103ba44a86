/* The place `chan<-(NAME TYPE)`: a function of the file's Go package sends a value of that type, also in a select. The
 * variable `channel` is the channel. */
#ifndef DRD_PROBE_SENDS_H
#define DRD_PROBE_SENDS_H

#include "probe/binding.h"

#define SENDS_PLACE "chan<-"
#define SENDS_CHANNEL "channel"

/* Leaves the place without sites if the program lacks the type. */
void sends_bind(const struct binding *b, struct program *program, struct bound_place *p, const char *signature);
void sends_destroy(struct sends *s); /* accepts NULL */
/* Whether the site is a select, so that sends_hit needs its return too. */
bool sends_may_refuse(const struct bound_place *p, size_t site);
bool sends_hit(struct action *a, const struct bound_place *p);

#endif
