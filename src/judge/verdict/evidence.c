#include "verdict/evidence.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "protocol/mark.h"
#include "steps/step_words.h"
#include "util/alloc.h"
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
    struct evidence_counter *counter = context;
    (void)model;
    evidence_finish(counter);
    *counter = (struct evidence_counter){0};
}

/* A message whose fields the rules cannot use has only the name of its type. */
static bool is_raft_message(const struct raft_message *m)
{
    if (m->type == RAFT_OTHER)
        return step_type_is_raft(m->name);
    return m->type != RAFT_NONE && m->type < RAFT_OTHER;
}

/* A receipt counts only if the sending was not seen. */
static void message_count(struct evidence_counter *counter, const struct raft_fact *fact)
{
    const struct raft_message *m = fact->message;
    void *sending = NULL;
    if (m->id && fact->kind == RAFT_FACT_SENT)
        transit_put(&counter->flying, m->id, xmalloc(1));
    else if (m->id)
        sending = transit_take(&counter->flying, m->id);
    counter->evidence.messages += !sending;
    free(sending);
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
    struct evidence_counter *counter = context;
    struct evidence *evidence = &counter->evidence;
    const struct raft_fact *fact = seen->fact;
    if (fact->message && is_raft_message(fact->message))
        message_count(counter, fact);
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

struct raft_observer evidence_observer(struct evidence_counter *counter)
{
    return (struct raft_observer){counter, evidence_reset, evidence_see};
}

void evidence_finish(struct evidence_counter *counter)
{
    transit_fini(&counter->flying);
}
