/* What reruns showed about the cause of a violation. */
#include <string.h>

#include "proof/proof.h"
#include "sections/raft.h"
#include "util/alloc.h"
#include "util/text.h"

#define CURVE 10
#define TRIED_SHOWN 6

static void other_outcomes_append(struct doc *d, const struct proof_count *c)
{
    if (c->other)
        doc_append(d, ", another violation in %u", c->other);
    if (c->open)
        doc_append(d, ", %u cannot be checked", c->open);
}

static void trial_say(struct doc *d, const struct proof_trial *t, bool is_first)
{
    const struct proof_count *c = &t->changed;
    doc_line(d, "%-7s%s: gone in %u of %u", is_first ? "tried" : "", *t->option ? t->option : t->text, c->gone,
             c->runs);
    if (c->same)
        doc_append(d, ", still there in %u", c->same);
    other_outcomes_append(d, c);
    if (c->gone && c->broke)
        doc_append(d, " (the rule is broken in %u)", c->broke);
    if (t->unchanged.same < t->unchanged.runs)
        doc_append(d, "; without the change it occurs in %u of %u", t->unchanged.same, t->unchanged.runs);
    if (*t->option)
        doc_say(d, DOC_EXTRA, NULL, "%s", t->text)->indent = 2;
}

static void other_trials_say(struct doc *d, const struct proof *p)
{
    size_t shown = 0;
    for (size_t i = 0; i < p->trials; i++) {
        if (p->state == PROOF_PROVED && i == p->proving)
            continue;
        if (shown == TRIED_SHOWN) {
            doc_line(d, "and more (drd explain --json)");
            return;
        }
        trial_say(d, &p->trial[i], shown++ == 0);
    }
}

/* "--drop n3@536", "--draw n1@7=1 --draw n2@9=1": it stands in the run's file, which may be anybody's. */
static bool are_options(const char *text)
{
    for (const char *end; text_starts(text, "--"); text = end + 1) {
        size_t length = strspn(text, "-abcdefghijklmnopqrstuvwxyz");
        if (length == 2 || text[length] != ' ' || text[length + 1] == '-' || !text[length + 1])
            return false;
        end = strchr(text + length + 1, ' ');
        if (!end)
            return true;
    }
    return false;
}

static void whatif_say(struct doc *d, const struct explanation *x, const struct proof_trial *t)
{
    if (x->is_redacted || !are_options(t->option))
        return;

    char option[sizeof t->option];
    text_copy(t->option, option, sizeof option);
    doc_say(d, DOC_COMMAND, NULL, "drd whatif");
    doc_append_word(d, x->run);
    for (char *rest = option, *word; (word = strsep(&rest, " "));) {
        if (text_starts(word, "--"))
            doc_append(d, " %s", word);
        else
            doc_append_word(d, word);
    }
    doc_append(d, " --seeds %u", t->changed.runs);
}

static void proof_section(struct doc *d, const struct explanation *x, const struct proof *p)
{
    char words[2 * PROOF_WORDS];
    proof_words(p, words, sizeof words);
    doc_section(d, SECTION_PROOF);
    doc_say(d, p->state == PROOF_PROVED ? DOC_GOOD : DOC_PLAIN, NULL, "%s%s", words,
            p->stopped ? " (stopped early)" : "");
    if (p->state == PROOF_PROVED) {
        const struct proof_trial *t = &p->trial[p->proving];
        if (t->changed.passed != t->changed.runs)
            doc_line(d, "each of these runs continued past that point%s; the command succeeded in %u",
                     t->decision ? "" : ", and the rule was not broken", t->changed.passed);
        whatif_say(d, x, t);
    }
    other_trials_say(d, p);
}

static void point_say(struct doc *d, const struct proof_point *point)
{
    const struct proof_count *c = &point->count;
    const unsigned full = c->runs ? (c->same * CURVE + c->runs / 2) / c->runs : 0;
    char number[16] = "", bar[CURVE + 1] = "";
    if (point->step)
        snprintf(number, sizeof number, "%u", point->step);
    for (unsigned i = 0; i < CURVE; i++)
        bar[i] = i < full ? '#' : '.';

    struct doc_row *row = doc_line(d, "%u of %u", c->same, c->runs);
    row->lead = xasprintf("%-3s %-12.40s %s  ", number, point->step ? point->event : "another seed", bar);
    other_outcomes_append(d, c);
}

void proof_sections(struct doc *d, const struct explanation *x)
{
    const struct proof *p = x->verdict->proof;
    if (!p)
        return;

    proof_section(d, x, p);
    if (!p->points)
        return;
    doc_section(d, SECTION_DECIDED);
    doc_line(d, "share of runs that still fail when resumed from each step with new seeds");
    for (size_t i = 0; i < p->points; i++)
        point_say(d, &p->point[i]);
}
