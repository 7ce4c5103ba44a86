#include "catch/accepting.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "triage/known.h"
#include "util/alloc.h"
#include "util/text.h"

/* ---- rates ---- */

bool accepting_has_rate(const struct catch *c, const struct catch_failure *f)
{
    const bool is_failure = f->is_known && !f->is_warning && f->stage != CATCH_DROPPED;
    return is_failure && known_rate_line(c->options.search.known, &f->result);
}

/* A native failure counts only if no other failure of the test looks like it. */
static bool is_only_one_like(const struct catch *c, const struct catch_failure *f, const struct tally_kind *native)
{
    for (const struct catch_failure *other = c->failure; other < c->failure + c->failures; other++) {
        const bool is_rival =
            other != f && other->test == f->test && other->stage != CATCH_DROPPED && !other->has_passed;
        if (is_rival && !other->is_native && catch_is_like_native(c, other, native))
            return false;
    }
    return catch_is_like_native(c, f, native);
}

/* The search provokes failures, so only native runs can be compared with the rate that a team has seen. */
static struct rate rate_of(const struct catch *c, const struct catch_failure *f)
{
    const struct catch_test *t = &c->test[f->test];
    const struct tally *failed = &t->natives.failed;
    struct rate seen = {.runs = (unsigned)t->native.runs};
    for (const struct tally_kind *k = failed->kind; k < failed->kind + failed->kinds; k++)
        seen.failed += !f->has_passed && is_only_one_like(c, f, k) ? (unsigned)k->runs : 0;
    seen.failed = seen.failed < seen.runs ? seen.failed : seen.runs;
    return seen;
}

bool accepting_is_exceeded(const struct catch *c, const struct catch_failure *f)
{
    return accepting_has_rate(c, f) &&
           known_is_exceeded(known_rate_line(c->options.search.known, &f->result), rate_of(c, f), 1);
}

char *accepting_rate_text(const struct catch *c, const struct catch_failure *f)
{
    const struct known *k = c->options.search.known;
    const struct known_note *line = known_rate_line(k, &f->result);
    const struct rate seen = rate_of(c, f);
    assert(line);
    if (!seen.runs)
        return xasprintf("had no native runs to compare with the rate of %s:%u", k->file, line->number);
    return xasprintf("in %u of %u native run%s; %s:%u accepts %u of %u", seen.failed, seen.runs, text_plural(seen.runs),
                     k->file, line->number, line->accepted.failed, line->accepted.runs);
}

void accepting_rates_print(const struct catch *c, FILE *out)
{
    for (const struct catch_failure *f = c->failure; f < c->failure + c->failures; f++) {
        if (!accepting_has_rate(c, f))
            continue;
        char *text = accepting_rate_text(c, f);
        fprintf(out, "%-10s ", accepting_is_exceeded(c, f) ? "WORSE" : "RATE");
        catch_text_name(c, f->test, out);
        fprintf(out, " (%s) ", f->result.fingerprint);
        text_plain(text, out);
        fputc('\n', out);
        free(text);
    }
}

/* ---- missing lines ---- */

void accepting_others_list(const struct catch *c, const struct triage_result *own, const struct triage_result *all,
                           size_t count, char out[CATCH_OTHER_LINES])
{
    *out = '\0';
    for (const struct triage_result *r = all; r < all + count; r++) {
        if (text_is(r->fingerprint, own->fingerprint) || !triage_kinds[r->kind].failure ||
            known_covers(c->options.search.known, r->fingerprint, r->aliases))
            continue;
        /* Each failure gets its share of the room, so that a long title costs no fingerprint. */
        char *line = known_line(r);
        const size_t used = strlen(out);
        const size_t share = (CATCH_OTHER_LINES - used) / (count - (size_t)(r - all));
        assert(share > 2 * sizeof r->fingerprint);
        snprintf(out + used, share, "%.*s\n", (int)share - 2, line);
        free(line);
    }
}

static void row_print(const char *label, const char *text, FILE *out)
{
    fprintf(out, "%-10s ", label);
    text_plain(text, out);
    fputc('\n', out);
}

void accepting_lines_print(const struct catch *c, const struct catch_failure *f, FILE *out)
{
    const struct known *k = c->options.search.known;
    if (f->is_known || f->is_warning || (!k && !*f->other_lines))
        return;

    char *similar = known_similar(k, &f->result);
    if (similar)
        row_print("SIMILAR", similar, out);
    free(similar);

    char *own = known_line(&f->result);
    row_print("",
              *f->other_lines ? "The run has several failures. To accept them, list these as known:"
                              : "To accept this failure, list it as known:",
              out);
    row_print("", own, out);
    free(own);
    char line[CATCH_OTHER_LINES];
    for (const char *rest = f->other_lines; triage_also(&rest, line, sizeof line);)
        row_print("", line, out);
}
