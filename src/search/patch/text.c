/* What is printed about a patch. Any test fails after a long enough sleep, so no sentence calls the failure confirmed.
 */
#include "patch/patch.h"

#include "util/text.h"

void patch_print_effect(const struct patch *p, FILE *out)
{
    fprintf(out, "With a sleep of %u ms at ", p->ms);
    text_plain(p->place, out);
    if (p->first_visit == p->last_visit)
        fprintf(out, " (visit %u)", p->first_visit);
    else
        fprintf(out, " (visits %u to %u)", p->first_visit, p->last_visit);
    fprintf(out, ", the test failed this way in %u of %u runs without DRD. Unpatched: %u of %u.", p->with.failed,
            p->with.runs, p->without.failed, p->without.runs);
}

static void lack_print(const struct patch *p, FILE *out)
{
    fputs("none: ", out);
    if (p->outcome == PATCH_IMPOSSIBLE) {
        text_plain(p->reason, out);
    } else if (p->outcome == PATCH_NEEDLESS) {
        fprintf(out, "the unpatched test failed this way in %u of %u runs without DRD", p->without.failed,
                p->without.runs);
    } else if (p->outcome == PATCH_UNFINISHED) {
        fputs("the time was over before DRD had tested one", out);
    } else {
        fputs("without DRD, a sleep at ", out);
        text_plain(p->place, out);
        fprintf(out, " did not reproduce this failure (%u variant%s tried)", p->variants, text_plural(p->variants));
    }
}

void patch_print(const struct patch *p, FILE *out)
{
    if (p->outcome == PATCH_UNTRIED)
        return;
    fprintf(out, "%-10s ", "PATCH");
    if (p->outcome == PATCH_MADE) {
        patch_print_effect(p, out);
        fprintf(out, "\n%-10s %s", "", p->command);
    } else {
        lack_print(p, out);
    }
    fputc('\n', out);
}

static void tally_json(const char *key, struct patch_tally tally, struct json_writer *j)
{
    jw_put_object(j, key);
    jw_put_uint(j, "runs", tally.runs);
    jw_put_uint(j, "failed", tally.failed);
    jw_end(j);
}

void patch_json(const struct patch *p, struct json_writer *j)
{
    static const char *const names[] = {[PATCH_MADE] = "made",
                                        [PATCH_INEFFECTIVE] = "ineffective",
                                        [PATCH_NEEDLESS] = "needless",
                                        [PATCH_UNFINISHED] = "unfinished",
                                        [PATCH_IMPOSSIBLE] = "impossible"};
    if (p->outcome == PATCH_UNTRIED)
        return;
    jw_put_object(j, "patch");
    jw_put_string(j, "outcome", names[p->outcome]);
    jw_put_string(j, "place", p->place);
    jw_put_uint(j, "variants", p->variants);
    tally_json("unpatched", p->without, j);
    if (p->outcome == PATCH_IMPOSSIBLE)
        jw_put_string(j, "reason", p->reason);
    if (p->outcome == PATCH_MADE) {
        tally_json("patched", p->with, j);
        jw_put_string(j, "file", p->path);
        jw_put_string(j, "command", p->command);
        jw_put_uint(j, "sleep_ms", p->ms);
        jw_put_uint(j, "first_visit", p->first_visit);
        jw_put_uint(j, "last_visit", p->last_visit);
    }
    jw_end(j);
}
