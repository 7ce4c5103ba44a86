/* Whether a failure in a native run is a known one. */
#include "catch/catch.h"

#include "triage/known.h"
#include "util/text.h"

static bool has_pair(const struct catch_outputs *all, const char *run, const char *output)
{
    for (const struct catch_output *o = all->item; o < all->item + all->count; o++) {
        if (text_is(o->output, output) && (!run || text_is(o->run, run)))
            return true;
    }
    return false;
}

void known_outputs_add(struct catch_outputs *all, const char *run, const char *output)
{
    if (!*output || all->count == CATCH_OUTPUTS || has_pair(all, run, output))
        return;
    struct catch_output *o = &all->item[all->count++];
    text_copy(run, o->run, sizeof o->run);
    text_copy(output, o->output, sizeof o->output);
}

bool known_outputs_have(const struct catch_outputs *all, const char *run, const struct symptom *native)
{
    return has_pair(all, run, native->fingerprint);
}

bool catch_lists_native(const struct catch *c, const struct symptom *native)
{
    return known_covers(c->options.search.known, native->fingerprint, native->aliases);
}
