/* Threads, goroutines and tasks that wait, as rows and as JSON. */
#ifndef DRD_SECTIONS_WAITS_H
#define DRD_SECTIONS_WAITS_H

#include "hang/hang.h"
#include "sections/explanation.h"

#define WAITERS_SHOWN 6 /* for each process; half as many beside a deadlock */
#define WAITER_FRAMES_SHOWN 2

const char *hang_noun(const struct hang *h);      /* "goroutine" */
const char *waiter_words(const struct waiter *w); /* " for a mutex" */
/* "at least 1.9 s". False, and "", if it is not known how long it has waited. */
bool waiter_duration_text(const struct waiter *w, uint64_t now, char *out, size_t size);
/* One line about all->forsaken. False if there is none. Accepts NULL. */
bool hangs_forsaken_text(const struct hangs *all, char *out, size_t size);

/* These functions ask for the excerpts of their rows, and note them in `x`. */
void waiter_rows(struct doc *d, struct explanation *x, const struct hang *h, const struct waiter *w, size_t frames);
void waiter_list_rows(struct doc *d, struct explanation *x, const struct hang *h, const struct waiter_list *list,
                      size_t most);
void blocked_section(struct doc *d, struct explanation *x, const struct hang *h);
void waiting_section(struct doc *d, struct explanation *x, const struct hang *h);
/* The excerpt of a frame of a waiter or a link. NULL if no row shows it. */
const struct excerpt *waiter_excerpt(const struct explanation *x, const struct replay_frame *place);

void hangs_json(const struct hangs *all, struct json_writer *j); /* the key "hangs" of an open object; accepts NULL */

#endif
