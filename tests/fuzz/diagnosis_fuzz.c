/* Fuzz target: the stored result of shrink's experiments, and its words. Input: the JSON of the fact "diagnosis". */
#include <stdlib.h>

#include "account/diagnosis.h"
#include "sections/account.h"
#include "source/excerpt.h"
#include "util/alloc.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char *text = xstrndup(size ? (const char *)data : "", size);
    struct diagnosis *d = xmalloc(sizeof *d);
    struct excerpts excerpts = {0};
    if (diagnosis_parse(text, d))
        diagnosis_want_excerpts(d, &excerpts); /* It makes all the words. */
    excerpts_fini(&excerpts);
    free(d);
    free(text);
    return 0;
}
