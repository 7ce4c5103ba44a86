#include "verdict/evidence.h"

#include <stdio.h>
#include <string.h>

#include "protocol/mark.h"
#include "util/text.h"

void raft_seen_add(struct raft_seen *all, const struct raft_seen *more)
{
    all->parts |= more->parts;
    all->causes |= more->causes;
    all->others |= more->others;
    if (!*all->guessed)
        text_copy(more->guessed, all->guessed, sizeof all->guessed);
    if (!*all->problem)
        text_copy(more->problem, all->problem, sizeof all->problem);
}

const char *raft_parts_words(unsigned parts, const char *last, char *out, size_t size)
{
    static const char *const words[] = {"nodes", "leaders", "votes", "logs", "commits"};
    *out = 0;
    for (unsigned rest = parts; rest; rest &= rest - 1) {
        const bool is_last = !(rest & (rest - 1));
        const size_t used = strlen(out);
        if (used && is_last)
            snprintf(out + used, size - used, " %s %s", last, words[__builtin_ctz(rest)]);
        else
            snprintf(out + used, size - used, "%s%s", used ? ", " : "", words[__builtin_ctz(rest)]);
    }
    return out;
}

static void evidence_reset(void *context, struct raft_model *model)
{
    (void)model;
    *(struct evidence *)context = (struct evidence){0};
}

static void unchecked_see(struct evidence *evidence, const struct raft_fact *fact)
{
    const bool is_of_all = fact->index == MARK_UNCHECKED_AT_ALL;
    if (!*evidence->unchecked || (is_of_all && !evidence->is_all_unchecked))
        text_copy(fact->text && *fact->text ? fact->text : "no reason was given", evidence->unchecked,
                  sizeof evidence->unchecked);
    evidence->is_all_unchecked |= is_of_all;
}

static void evidence_see(void *context, const struct raft_observation *seen)
{
    struct evidence *evidence = context;
    const struct raft_fact *fact = seen->fact;
    if (fact_is_unchecked(fact))
        unchecked_see(evidence, fact);
    if (seen->node < 0 || fact->again)
        return;

    evidence->entries += fact->kind == RAFT_FACT_APPEND;
    if (fact->kind == RAFT_FACT_APPLY) {
        evidence->applies++;
        evidence->states += fact->entry.digest != 0;
    } else if (fact->kind == RAFT_FACT_SENT) {
        evidence->responses += fact->message->type == RAFT_CLIENT_RESULT;
    } else {
        evidence->writes += fact->written || fact->durable;
    }
}

struct raft_observer evidence_observer(struct evidence *evidence)
{
    return (struct raft_observer){evidence, evidence_reset, evidence_see};
}
