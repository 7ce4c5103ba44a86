/* Fuzz target: what a batch of Java trials reports. */
#include <stdlib.h>
#include <string.h>

#include "trials/batch.h"
#include "util/alloc.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct batch b = {0};
    char words[BATCH_FAILURE];
    char place[BATCH_FAILURE];
    char *text = xasprintf("%.*s", (int)size, (const char *)data);
    for (char *rest = text; rest;)
        batch_take(&b, strsep(&rest, "\n"), b.trials == 1);
    if (b.passes > b.trials)
        abort();
    for (const struct proposal *p = b.proposal; p < b.proposal + b.proposals; p++) {
        batch_failure_split(p->failure, words, place);
        proposal_is_shown(p, words);
        free(plan_text(&p->plan));
    }
    batch_fini(&b);
    free(text);
    return 0;
}
