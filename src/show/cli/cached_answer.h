/* The answer of `drd explain` or `drd report` for a long run, cached so that the same question does not read the run
 * again. It is in the user's cache and not in the run, because it names this machine's files, and a run may come from a
 * stranger. The answer is valid until one of the files changes that were looked for to make it (util/consulted.h). */
#ifndef DRD_CLI_CACHED_ANSWER_H
#define DRD_CLI_CACHED_ANSWER_H

#include "views/run_view.h"

struct verdict;

/* Describes what the answer depends on, besides the run's file, those files and the build of DRD. `options` are the
 * command's own. The caller frees the result. NULL: the answer is not worth caching. */
char *cached_answer_question(const struct run_view *v, const char *options);

/* False if another attempt may find more with the same files. `has_obstacle`: the answer says that this machine cannot
 * replay the run. */
bool cached_answer_is_final(const struct verdict *v, bool has_obstacle);

/* The caller frees the result. NULL: there is none, or it is out of date. */
char *cached_answer_find(const struct run_view *v, const char *question, int *exit_code);
/* The run must be closed, because a change of its file discards the answer. `files` is from consulted_text. */
void cached_answer_store(const char *path, const char *question, const char *files, const char *text, int exit_code);

#endif
