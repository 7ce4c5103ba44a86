/* Why runs of a search were not judged. Reasons that differ only in numbers count as one. */
#ifndef DRD_EXPLORE_UNJUDGED_H
#define DRD_EXPLORE_UNJUDGED_H

#include <stdint.h>

#include "failure/phrase.h"
#include "store/refs.h"

#define UNJUDGED_REASONS 8 /* further reasons are not listed */
#define UNJUDGED_TEXT 400

struct unjudged_reason {
    char phrase[PHRASE_MAX];
    char text[UNJUDGED_TEXT]; /* of its first run */
    char run[REFS_ID + 1];    /* that was kept; "": none */
    uint64_t runs;
};

struct unjudged {
    struct unjudged_reason reason[UNJUDGED_REASONS];
    size_t reasons;
};

bool unjudged_is_new(const struct unjudged *u, const char *text); /* and there is room for it */
void unjudged_add(struct unjudged *u, const char *text, const char *run);

#endif
