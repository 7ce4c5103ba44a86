#include "checks/seen.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <sys/param.h>

#include "util/text.h"

const char *const run_outcome_ids[RUN_OUTCOMES] = {
    [RUN_PASSED] = "passed", [RUN_FAILED] = "failed", [RUN_UNCHECKED] = "unchecked"};

/* In the order of a sentence. */
static const struct sight_name {
    enum raft_sight bit;
    const char *id, *words;
} names[SIGHTS] = {
    {SIGHT_TERMS, "terms", "terms"},
    {SIGHT_ROLES, "roles", "leaders"},
    {SIGHT_VOTES, "votes", "votes"},
    {SIGHT_LOG, "log", "logs"},
    {SIGHT_COMMANDS, "commands", "commands"},
    {SIGHT_COMMITS, "commits", "commits"},
    {SIGHT_APPLIES, "applies", "applied entries"},
    {SIGHT_STATES, "states", "digests of the state"},
    {SIGHT_MESSAGES, "messages", "messages"},
    {SIGHT_DISK, "disk", "writes to disk"},
    {SIGHT_CLIENTS, "clients", "responses to clients"},
    {SIGHT_MEMBERS, "members", "lists of members"},
};

const char *sight_id(unsigned bit)
{
    const struct sight_name *name = names;
    while (name->bit != bit) {
        name++;
        assert(name < names + SIGHTS);
    }
    return name->id;
}

unsigned sight_of_id(const char *id)
{
    for (const struct sight_name *name = names; name < names + SIGHTS; name++) {
        if (text_is(name->id, id))
            return name->bit;
    }
    return 0;
}

const char *sight_words(unsigned sight, const char *last, char out[SIGHT_WORDS])
{
    *out = '\0';
    for (const struct sight_name *name = names; name < names + SIGHTS; name++) {
        if (!(sight & name->bit))
            continue;
        sight &= ~(unsigned)name->bit;
        if (*out && !sight)
            text_appendf(out, SIGHT_WORDS, " %s %s", last, name->words);
        else
            text_appendf(out, SIGHT_WORDS, "%s%s", *out ? ", " : "", name->words);
    }
    return out;
}

unsigned raft_reach_parts(const struct raft_reach *reach)
{
    const unsigned idle = (reach->led ? 0 : SIGHT_ROLES) | (reach->index ? 0 : SIGHT_COMMITS);
    return reach->sight & ~idle;
}

static void reach_raise(struct raft_reach *all, const struct raft_reach *more)
{
    all->sight |= more->sight;
    all->nodes = MAX(all->nodes, more->nodes);
    all->logs = MAX(all->logs, more->logs);
    all->led = MAX(all->led, more->led);
    all->index = MAX(all->index, more->index);
    all->has_compared |= more->has_compared;
    situations_add(&all->situations, &more->situations);
}

void raft_reach_lower(struct raft_reach *need, const struct raft_reach *reach)
{
    need->sight &= reach->sight;
    need->nodes = MIN(need->nodes, reach->nodes);
    need->logs = MIN(need->logs, reach->logs);
    need->led = MIN(need->led, reach->led);
    need->index = MIN(need->index, reach->index);
    need->has_compared &= reach->has_compared;
    if (need->situation.kind == reach->situation.kind)
        need->situation.states |= reach->situation.states;
}

bool raft_reach_covers(const struct raft_reach *reach, const struct raft_reach *need)
{
    const bool has_nodes = reach->nodes >= need->nodes && reach->logs >= need->logs;
    const bool has_worked = reach->led >= need->led && reach->index >= need->index;
    const bool has_facts = !(need->sight & ~reach->sight) && reach->has_compared >= need->has_compared;
    return has_nodes && has_worked && has_facts && !reach->is_doubtful;
}

/* Without nodes or a leader, most facts are missing too. So those come first. */
void raft_reach_lack_words(const struct raft_reach *reach, const struct raft_reach *need, char *out, size_t size)
{
    char words[SIGHT_WORDS];
    assert(!raft_reach_covers(reach, need));
    if (reach->is_doubtful)
        snprintf(out, size, "a violation of Raft is possible");
    else if (need->nodes && !reach->nodes)
        snprintf(out, size, "DRD saw no Raft node");
    else if (reach->nodes < need->nodes)
        snprintf(out, size, "DRD saw only %u of %u nodes", reach->nodes, need->nodes);
    else if (need->led && !reach->led)
        snprintf(out, size, "DRD saw no leader");
    else if (reach->led < need->led)
        snprintf(out, size, "DRD saw a leader in only %u of %u clusters", reach->led, need->led);
    else if (need->sight & ~reach->sight)
        snprintf(out, size, "DRD saw no %s", sight_words(need->sight & ~reach->sight, "or", words));
    else if (reach->logs < need->logs)
        snprintf(out, size, "DRD saw the logs of only %u of %u nodes", reach->logs, need->logs);
    else if (reach->index < need->index)
        snprintf(out, size, "no node was seen to commit index %" PRIu64, need->index);
    else
        snprintf(out, size, "no index was seen to be committed on two nodes");
}

void raft_seen_add(struct raft_seen *all, const struct raft_seen *more)
{
    reach_raise(&all->reach, &more->reach);
    all->causes |= more->causes;
    all->others |= more->others;
    if (!*all->open)
        text_copy(more->open, all->open, sizeof all->open);
    all->is_watched |= more->is_watched;
    if (!*all->guessed)
        text_copy(more->guessed, all->guessed, sizeof all->guessed);
    if (!*all->problem || (more->has_unfit_file && !all->has_unfit_file))
        text_copy(more->problem, all->problem, sizeof all->problem);
    all->has_unfit_file |= more->has_unfit_file;
}
