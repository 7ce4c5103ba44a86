#include "raft/situation.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

#include "raft/rule.h"
#include "util/text.h"

_Static_assert(SITUATION_KINDS <= SITUATIONS_MOST, "room for each kind");

const struct situation_row situation_rows[SITUATION_KINDS] = {
#define SITUATION(name, id, breaks, absent, answer) [SITUATION_##name] = {id, breaks, absent, answer},
#include "raft/situations.def"
#undef SITUATION
};

static enum situation_kind kind_listing(const char *name)
{
    const size_t length = strlen(name);
    for (enum situation_kind kind = SITUATION_NONE + 1; kind < SITUATION_KINDS; kind++) {
        for (const char *at = situation_rows[kind].breaks; (at = strstr(at, name)); at += length) {
            if (!at[length] || at[length] == ' ')
                return kind;
        }
    }
    return SITUATION_NONE;
}

enum situation_kind situation_of_break(const struct raft_break *b)
{
    char name[64];
    snprintf(name, sizeof name, "%s:%s", raft_classes[b->class].id, b->shape ?: "");
    return kind_listing(name) ?: kind_listing(raft_classes[b->class].id);
}

enum situation_kind situation_of_id(const char *id)
{
    for (enum situation_kind kind = SITUATION_NONE + 1; kind < SITUATION_KINDS; kind++) {
        if (text_is(situation_rows[kind].id, id))
            return kind;
    }
    return SITUATION_NONE;
}

bool situation_is_met(const struct situations *all, struct situation wanted)
{
    assert(wanted.kind < SITUATION_KINDS);
    return all->decided[wanted.kind] & wanted.states;
}

bool situation_is_broken(const struct situations *all, struct situation wanted)
{
    return wanted.kind && all->broken & UINT64_C(1) << wanted.kind;
}

bool situation_is_harmless(const struct situations *all, struct situation wanted)
{
    assert(wanted.kind < SITUATION_KINDS);
    return all->harmless[wanted.kind] & wanted.states;
}

void situations_add(struct situations *all, const struct situations *more)
{
    for (size_t i = 0; i < SITUATION_KINDS; i++) {
        all->decided[i] |= more->decided[i];
        all->harmless[i] |= more->harmless[i];
    }
    all->broken |= more->broken;
}
