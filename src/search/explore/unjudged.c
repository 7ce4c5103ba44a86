#include "explore/unjudged.h"

#include "util/text.h"

static size_t reason_find(const struct unjudged *u, const char *text, char phrase[PHRASE_MAX])
{
    size_t i = 0;
    phrase_make(NULL, 0, text, phrase, PHRASE_MAX);
    while (i < u->reasons && !text_is(u->reason[i].phrase, phrase))
        i++;
    return i;
}

bool unjudged_is_new(const struct unjudged *u, const char *text)
{
    return u->reasons < UNJUDGED_REASONS && reason_find(u, text, (char[PHRASE_MAX]){0}) == u->reasons;
}

void unjudged_add(struct unjudged *u, const char *text, const char *run)
{
    struct unjudged_reason first = {0};
    const size_t i = reason_find(u, text, first.phrase);
    if (i == UNJUDGED_REASONS)
        return;
    if (i == u->reasons) {
        text_copy(text, first.text, sizeof first.text);
        text_copy(run, first.run, sizeof first.run);
        u->reason[u->reasons++] = first;
    }
    u->reason[i].runs++;
}
