/* The answer of `drd explain` or `drd report` for a long run, in the user's cache (store/result_cache.h), so that the
 * same question does not read the run again. `options` describe the command's own. */
#ifndef DRD_CACHE_CACHED_ANSWER_H
#define DRD_CACHE_CACHED_ANSWER_H

#include "util/basis.h"
#include "views/run_view.h"

/* The caller frees the text. NULL: there is none, or it is out of date. */
char *cached_answer_find(const struct run_view *v, const char *options, int *exit_code);
void cached_answer_store(const struct run_view *v, const char *options, struct basis basis, const char *text,
                         int exit_code);

#endif
