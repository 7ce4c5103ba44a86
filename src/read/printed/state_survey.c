#include "printed/state_survey.h"

#include <sys/param.h>

#include "drd/drd.h"
#include "util/alloc.h"
#include "util/text.h"

static void numbers_see(struct state_survey *s, const struct state_line *line)
{
    const bool is_from_zero = line->has[STATE_FIRST] && line->first == 0;
    s->has_first |= line->has[STATE_FIRST];
    s->has_first_zero |= is_from_zero;
    s->has_entry_zero |= is_from_zero && line->entries && line->entry[0].term;
    s->has_commit_negative |= line->commit < 0;
    s->has_snapshot_negative |= line->snapshot < 0;

    const bool is_whole = is_from_zero || (!line->has[STATE_FIRST] && line->snapshot <= 0 && !line->snapshot_term);
    if (is_whole && line->entries && line->role == DRD_LEADER)
        s->commits_length |= line->commit == (int64_t)line->entries;
}

static uint64_t term_follow(struct state_survey *s, uint64_t id, const struct state_line *line)
{
    if (line->has[STATE_TERM] && line->term)
        map_put(&s->terms, id, (void *)(uintptr_t)line->term);
    else if (line->has[STATE_TERM])
        map_remove(&s->terms, id);
    return (uintptr_t)map_get(&s->terms, id);
}

/* A leader may adopt a higher term before it steps down, and does not lead that term. */
static void role_follow(struct state_survey *s, uint64_t id, uint64_t term, const struct state_line *line)
{
    const bool has_own_entry = line->entries && line->entry[line->entries - 1].term == term;
    if (line->role == DRD_LEADER && (!map_get(&s->leaders, id) || has_own_entry))
        map_put(&s->reigns, map_pair_key(id, term), s);
    if (line->role == DRD_LEADER)
        map_put(&s->leaders, id, s);
    else if (line->has[STATE_ROLE])
        map_remove(&s->leaders, id);
}

void state_survey_see(struct state_survey *s, uint32_t process, const struct state_line *line)
{
    const uint64_t id = map_text_key(line->id);
    const uint64_t *first_id = map_get(&s->processes, process);
    if (!first_id)
        map_put(&s->processes, process, xmemdup(&id, sizeof id));
    else if (*first_id != id)
        map_put(&s->shared, process, s);
    map_put(&s->ids, id, s);
    const uint64_t term = term_follow(s, id, line);
    role_follow(s, id, term, line);
    for (size_t i = 0; i < line->members; i++)
        s->lists_self |= text_is(line->member[i], line->id);
    const bool may_lead = line->role == DRD_LEADER || (!line->has[STATE_ROLE] && line->entries > 1);
    s->leads_term_zero |= may_lead && !term && line->entries && !line->entry[line->entries - 1].term;
    s->has_placeholder |= line->entries && !line->entry[0].term;
    s->has_late_line |= !line->is_watched || line->is_late;
    s->has_entries |= line->entries > 0;
    numbers_see(s, line);
    generations_see(&s->generations, process, line);
}

void state_survey_fini(struct state_survey *s)
{
    map_fini(&s->ids);
    map_fini(&s->reigns);
    map_fini(&s->leaders);
    map_fini(&s->terms);
    map_free(&s->processes);
    map_fini(&s->shared);
    generations_fini(&s->generations);
}

bool state_survey_has_id(const struct state_survey *s, const char *id)
{
    return map_get(&s->ids, map_text_key(id)) != NULL;
}

bool state_survey_has_member(const struct state_survey *s, const struct state_line *line)
{
    for (size_t i = 0; i < line->members; i++) {
        if (state_survey_has_id(s, line->member[i]))
            return true;
    }
    return false;
}

bool state_survey_leads(const struct state_survey *s, const char *id, uint64_t term)
{
    return map_get(&s->reigns, map_pair_key(map_text_key(id), term - s->leads_term_zero)) != NULL;
}

/* A commit index that is read too high invents violations, so any sign of another way to count decides. */
static bool commits_from_zero(const struct state_survey *s)
{
    const bool has_log_from_one = (s->has_placeholder && !s->leads_term_zero) || (s->has_first && !s->has_first_zero);
    return s->has_commit_negative && !s->commits_length && !has_log_from_one;
}

bool state_survey_counts_from_zero(const struct state_survey *s)
{
    return s->has_entry_zero || commits_from_zero(s);
}

static int64_t first_index(const struct state_survey *s, const struct state_line *line)
{
    if (line->has[STATE_FIRST])
        return MAX(0, line->first + state_survey_counts_from_zero(s));
    const bool is_placeholder = line->entries && !line->entry[0].term && !s->commits_length;
    return is_placeholder ? line->snapshot : line->snapshot + 1;
}

/* A snapshot of term 0 cannot be told from one without a term, and stays without. */
static void terms_raise(struct state_line *line)
{
    line->term++;
    line->snapshot_term += line->snapshot_term != 0;
    for (size_t i = 0; i < line->entries; i++)
        line->entry[i].term++;
}

void state_survey_renumber(const struct state_survey *s, struct state_line *line)
{
    const bool has_dropped_zero = line->snapshot_term || (line->snapshot == 0 && s->has_snapshot_negative);
    const bool has_snapshot = line->has[STATE_SNAPSHOT] && (line->snapshot > 0 || has_dropped_zero);
    line->snapshot = has_snapshot ? MAX(0, line->snapshot + state_survey_counts_from_zero(s)) : 0;
    if (s->leads_term_zero)
        terms_raise(line);
    line->first = first_index(s, line);

    line->commit = MAX(0, line->commit + commits_from_zero(s));
}
