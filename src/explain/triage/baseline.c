/* The baseline: failures that are known, a fingerprint a line.
 *
 * A line that the algorithm before made still counts. Where that took several failures for one, the line stands for the
 * one that was seen first, as that is the one somebody wrote down; the others are new. */
#include "triage/triage.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "fingerprint/aliases.h"
#include "triage/history.h"
#include "triage/known.h"
#include "util/alloc.h"

#define LINES_MOST 100000 /* of an older algorithm that are told of */

/* The first run of the group that an old line names; NULL: none. Runs stand in the order of their start. */
static const struct triage_run *run_before(const struct triage_group *g, const char *word)
{
    for (size_t i = 0; i < g->runs; i++) {
        if (!strcasecmp(g->run[i]->result.before, word))
            return g->run[i];
    }
    return NULL;
}

static bool is_current(const struct triage *t, const char *word)
{
    for (size_t i = 0; i < t->groups; i++) {
        if (known_is(word, t->group[i].run[0]->result.fingerprint))
            return true;
    }
    return false;
}

static bool is_alias(const struct triage *t, const char *word)
{
    for (const struct triage_group *g = t->group; g < t->group + t->groups; g++) {
        for (size_t i = 0; i < g->runs; i++) {
            if (known_is_alias(word, g->run[i]->result.aliases))
                return true;
        }
    }
    return false;
}

static void line_add(struct triage *t, const char *word, const struct triage_group *taken, size_t covered)
{
    struct triage_line *line = ARRAY_ADD(t->line, t->lines);
    *line = (struct triage_line){.covered = covered};
    snprintf(line->before, sizeof line->before, "%s", word);
    snprintf(line->now, sizeof line->now, "%s", taken->run[0]->result.fingerprint);
}

bool triage_covers(const struct triage_line *line, const struct triage_group *g)
{
    return run_before(g, line->before) != NULL;
}

/* False: it names no run. */
static bool known_before(struct triage *t, const char *word)
{
    struct triage_group *taken = NULL;
    const struct triage_run *oldest = NULL;
    size_t covered = 0;
    for (size_t i = 0; i < t->groups; i++) {
        const struct triage_run *run = run_before(&t->group[i], word);
        if (!run)
            continue;
        covered++;
        if (oldest && strcmp(run->result.started, oldest->result.started) >= 0)
            continue;
        oldest = run;
        taken = &t->group[i];
    }
    if (!taken)
        return false;
    taken->known = true;
    if (t->lines < LINES_MOST)
        line_add(t, word, taken, covered);
    return true;
}

/* A cause may group runs that had different fingerprints before. It is known if all of them were. A run that looked
 * healthy without probes had none. The runs of a failed check differed only in their command lines, or where a message
 * was cut. */
static bool is_known(const struct triage_group *g, const struct known *k)
{
    for (size_t i = 0; i < g->runs; i++) {
        const struct triage_result *r = &g->run[i]->result;
        const bool is_plain_check = r->kind == TRIAGE_CHECK && *r->test && !*r->rule_event;
        if (known_covers(k, r->fingerprint, is_plain_check ? r->aliases : ""))
            return true;
    }

    bool is_any_known = false;
    for (size_t i = 0; i < g->runs; i++) {
        const struct triage_result *r = &g->run[i]->result;
        const bool is_covered = known_covers(k, r->fingerprint, r->aliases);
        if (!r->needs_probes && !is_covered)
            return false;
        is_any_known |= is_covered;
    }
    return is_any_known;
}

static bool word_is_used(struct triage *t, const char *word)
{
    return is_current(t, word) || known_before(t, word) || is_alias(t, word);
}

static void unused_note(struct triage *t, const char *word, unsigned line)
{
    const long algorithm = strtol(word, NULL, 10);
    if (algorithm != FINGERPRINT_ALGORITHM && algorithm != FINGERPRINT_BEFORE) {
        t->other_algorithm += t->groups > 0;
    } else if (t->runs > t->count[TRIAGE_BROKEN]) {
        struct triage_unused *u = ARRAY_ADD(t->unused, t->unuseds);
        u->line = line;
        snprintf(u->fingerprint, sizeof u->fingerprint, "%s", word);
    }
}

char *triage_unused_text(const struct triage *t, const struct triage_unused *u)
{
    const size_t judged = t->runs - t->count[TRIAGE_BROKEN];
    if (judged == 1)
        return xasprintf("%s:%u does not match this run", t->baseline, u->line);
    return xasprintf("%s:%u matches none of these %zu runs", t->baseline, u->line, judged);
}

static void group_check(const struct triage *t, struct triage_group *g, const struct known *k)
{
    g->known |= is_known(g, k);
    if (!g->known) {
        g->similar = known_similar(k, &g->least->result);
        return;
    }

    const struct known_note *line = NULL;
    for (size_t run = 0; run < g->runs; run++) {
        g->warning = g->warning ?: known_warning(k, &g->run[run]->result);
        line = line ?: known_rate_line(k, &g->run[run]->result);
    }
    if (line && triage_is_failure(t, g))
        history_rate_check(t, g, line);
    g->known = !g->rate.is_worse;
}

bool triage_known(struct triage *t, const char *file, struct drd_error *e)
{
    struct known k;
    if (!known_read(&k, file, e))
        return false;
    t->baseline = file;
    for (size_t first = 0, next = 0; first < k.words; first = next) {
        bool is_used = false;
        for (; next < k.words && k.line[next].number == k.line[first].number; next++)
            is_used |= word_is_used(t, k.word[next]);
        if (!is_used)
            unused_note(t, k.word[first], k.line[first].number);
    }
    for (size_t i = 0; i < t->groups; i++)
        group_check(t, &t->group[i], &k);
    known_fini(&k);
    if (t->groups)
        qsort(t->group, t->groups, sizeof *t->group, triage_by_importance);
    return true;
}
