#include "cache/verdicts.h"

#include <assert.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>

#include "runner/words.h"
#include "store/own_probes.h"
#include "store/refs.h"
#include "store/states_option.h"
#include "triage/triage.h"
#include "util/alloc.h"

static struct words unjudged; /* paths of runs */
static struct words judged;
static struct triage_result *results; /* one for each path in `judged` */
static size_t result_count;

void verdicts_add_run(const char *run)
{
    char path[PATH_MAX];
    if (*run && refs_resolve(run, path, NULL))
        words_add(&unjudged, path);
}

void verdicts_add_result(const char *run, const struct triage_result *result)
{
    char path[PATH_MAX];
    if (!refs_resolve(run, path, NULL))
        return;
    words_add(&judged, path);
    *ARRAY_ADD(results, result_count) = *result;
}

void verdicts_keep(bool is_interrupted)
{
    assert(result_count == judged.count);
    if (!judged.count && !unjudged.count)
        return;

    signal(SIGINT, SIG_DFL); /* The answer is complete, and nothing is left to clean up. */
    signal(SIGTERM, SIG_DFL);
    fflush(NULL);
    if (!own_probes_is_chosen() && !states_option_is_set(NULL)) { /* drd ls has neither option. */
        own_probes_forget();
        for (size_t i = 0; i < judged.count; i++)
            triage_cache_put_brief(judged.word[i], &results[i]);
        if (unjudged.count && !is_interrupted)
            triage_cache_fill(unjudged.word, unjudged.count);
    }

    words_fini(&unjudged);
    words_fini(&judged);
    free(results);
}
