/* The previous answer of `drd why` about a run, to which row numbers refer. It is kept in the user's cache. */
#ifndef DRD_CACHE_WHY_LAST_H
#define DRD_CACHE_WHY_LAST_H

#include <limits.h>

#include "why/why.h"

struct why_last {
    char *path; /* NULL if the user has no cache */
    char also[PATH_MAX];
    struct why_answer answer;
};

/* Also gives `w` the windows of that answer. */
void why_last_load(struct why_last *last, struct why *w);
bool why_last_store(const struct why_last *last, const struct why *w, const struct why_answer *a);
void why_last_fini(struct why_last *last);

#endif
