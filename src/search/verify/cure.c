/* Whether the new build was seen to decide rightly where the old build broke a rule (raft/situation.h). */
#include "verify/check.h"

#include <stdlib.h>
#include <string.h>

#include "source/excerpt.h"
#include "util/alloc.h"
#include "util/text.h"
#include "util/textfile.h"
#include "verify/baseline.h"

/* The passes have already met the level of the stopping rule. This second test only rules out that they are due to a
 * rarer situation. A true fix meets the situation as often as the old build, and must seldom fail here by chance. */
#define CURE_LEVEL 0.05

void cure_count(struct check *k)
{
    struct verify_cure *cure = &k->result->cure;
    const struct raft_reach *need = &k->subject.need;
    const struct situation in_any_state = {need->situation.kind, UINT16_MAX};
    cure->runs = cure->met = cure->near = 0;
    for (const struct raft_reach *run = k->reach; run < k->reach + k->reaches; run++) {
        if (!raft_reach_covers(run, need))
            continue;
        cure->runs++;
        cure->has_messages |= (run->sight & SIGHT_MESSAGES) != 0;
        if (situation_is_broken(&run->situations, need->situation) ||
            situation_is_harmless(&run->situations, need->situation))
            continue;
        cure->met += situation_is_met(&run->situations, need->situation);
        cure->near += situation_is_met(&run->situations, in_any_state);
    }
}

void cure_see(struct check *k, const struct triage_result *run)
{
    const struct situation wanted = k->subject.need.situation;
    const struct situations *all = &run->raft_seen.reach.situations;
    if (situation_is_broken(all, wanted))
        k->result->cure.broken++;
    else if (situation_is_harmless(all, wanted))
        k->result->cure.harmless++;
    if (!wanted.kind || run->has_lost_source || run_outcome_of(run->kind) == RUN_UNCHECKED)
        return;
    *ARRAY_ADD(k->reach, k->reaches) = run->raft_seen.reach;
    cure_count(k);
}

bool cure_is_unrecognized(const struct check *k)
{
    return k->result->baseline && !k->subject.need.situation.kind && case_failure_is_of_rule(&k->subject.failure);
}

/* The old build may have decided rightly in this situation too. The more often it did, the more runs a cure needs. */
enum verify_doubt cure_doubt(const struct check *k)
{
    const struct verify_case *old = &k->subject;
    const struct verify_cure *cure = &k->result->cure;
    const struct rates decisions = {{old->failed + old->right, old->failed}, {cure->met, 0}};
    if (!old->need.situation.kind)
        return cure_is_unrecognized(k) && *cure->unchanged ? DOUBT_UNMET : DOUBT_NONE;
    if (cure->broken) /* If the test passes nevertheless, the rule was not the cause of its failure. */
        return case_failure_is_of_raft(&old->failure) ? DOUBT_BROKEN : DOUBT_NONE;
    if (cure->harmless)
        return DOUBT_BROKEN;
    const bool accepts_less = k->options->runs || !old->failed;
    return cure->met && (accepts_less || rates_p_value(decisions) <= CURE_LEVEL) ? DOUBT_NONE : DOUBT_UNMET;
}

/* ---- the line of the wrong decision ---- */

static bool line_is(const char *line, const char *wanted)
{
    wanted = text_unindented(wanted);
    line = text_unindented(line);
    return text_starts(line, wanted) && strspn(line + strlen(wanted), " \t") == strcspn(line + strlen(wanted), "\n");
}

/* The excerpt may have moved as a whole. */
static bool text_has_excerpt(const char *text, const struct excerpt *x)
{
    for (const char *first = text; *first; first += strcspn(first, "\n"), first += *first != '\0') {
        const char *line = first;
        size_t found = 0;
        for (unsigned number = x->line[0].number; found < x->lines && *line; number++) {
            if (number == x->line[found].number && !line_is(line, x->line[found++].text))
                break;
            if (found == x->lines)
                return true;
            line += strcspn(line, "\n");
            line += *line != '\0';
        }
    }
    return false;
}

/* The excerpt ends with the line that acts. A line with values before it is its condition. Returns 0 if no line has
 * values: the place may then only be where the node printed its state. */
static unsigned deciding_line(const struct excerpt *x)
{
    unsigned number = 0;
    for (const struct excerpt_line *line = x->line; line < x->line + x->lines; line++)
        if (line->values && (!number || line->number < x->place.line))
            number = line->number;
    return number;
}

/* A run has the old source lines only if drd explain has shown them. */
void cure_line_compare(struct verify_result *r)
{
    struct excerpts all = {0};
    struct store *run = r->baseline ? store_open(baseline_origin(r->baseline)->path, STORE_READ, NULL) : NULL;
    if (run)
        excerpts_load(&all, run);
    store_close(run);

    for (size_t i = 0; i < all.count; i++) {
        const struct excerpt *x = all.item[i];
        char path[PATH_MAX];
        if (x->role != EXCERPT_CAUSE || !deciding_line(x) || !source_in_checkout(x->place.file, path))
            continue;
        char *text = textfile_read(path, DRD_EXIT_CANNOT, NULL);
        if (text && text_has_excerpt(text, x))
            snprintf(r->cure.unchanged, sizeof r->cure.unchanged, "%.80s:%u", text_base_name(path), deciding_line(x));
        free(text);
        break;
    }
    excerpts_fini(&all);
}
