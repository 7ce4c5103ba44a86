#include "checks/evidence.h"

#include <stdlib.h>
#include <string.h>

#include "protocol/mark.h"
#include "sources/source_join.h"
#include "steps/step_words.h"
#include "util/alloc.h"
#include "util/text.h"

const char *const sight_source_ids[SIGHT_SOURCES] = {[FROM_MESSAGES] = "messages",
                                                     [FROM_FILES] = "files",
                                                     [FROM_MARKS] = "marks",
                                                     [FROM_PROBES] = "probes",
                                                     [FROM_LINES] = "lines"};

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

static void unchecked_see(struct evidence_counter *counter, const struct raft_fact *fact)
{
    const bool is_of_all = fact->index == MARK_UNCHECKED_AT_ALL;
    if (!*counter->unchecked || (is_of_all && !counter->is_all_unchecked))
        text_copy(fact->text && *fact->text ? fact->text : "no reason was given", counter->unchecked,
                  sizeof counter->unchecked);
    counter->is_all_unchecked |= is_of_all;
}

/* A state line with terms alone gives each entry an empty command. Such entries are equal whatever the nodes hold. */
static unsigned entry_sight(const struct raft_entry *entry)
{
    const bool has_command = entry->type == 'c' && entry->digest && *entry->text;
    return SIGHT_LOG | (has_command ? SIGHT_COMMANDS : 0);
}

static unsigned message_sight(const struct raft_fact *fact)
{
    const struct raft_message *m = fact->message;
    const bool is_sent = fact->kind == RAFT_FACT_SENT;
    unsigned sight = SIGHT_MESSAGES | SIGHT_TERMS;
    switch (m->type) {
    case RAFT_REQUEST_VOTE:
    case RAFT_REQUEST_VOTE_RESULT: return sight | SIGHT_VOTES;
    case RAFT_APPEND_ENTRIES:
        for (size_t i = 0; i < m->entries && !(sight & SIGHT_COMMANDS); i++)
            sight |= entry_sight(&m->entry[i]);
        return sight | SIGHT_ROLES;
    case RAFT_CLIENT_RESULT: return is_sent ? SIGHT_CLIENTS : 0;
    case RAFT_NONE:
    case RAFT_OTHER:
    case RAFT_CLIENT_REQUEST: return 0;
    default: return sight;
    }
}

static unsigned fact_sight(const struct raft_fact *fact)
{
    switch (fact->kind) {
    case RAFT_FACT_SENT:
    case RAFT_FACT_RECEIVED: return message_sight(fact);
    case RAFT_FACT_TERM: return SIGHT_TERMS;
    case RAFT_FACT_VOTE: return SIGHT_TERMS | SIGHT_VOTES;
    case RAFT_FACT_ROLE: return SIGHT_TERMS | SIGHT_ROLES;
    case RAFT_FACT_APPEND:
    case RAFT_FACT_COMMITTED: return entry_sight(&fact->entry);
    case RAFT_FACT_APPLY: return SIGHT_APPLIES | (fact->entry.digest ? SIGHT_STATES : 0);
    case RAFT_FACT_CONFIGURATION: return SIGHT_MEMBERS;
    default: return 0;
    }
}

static enum sight_source fact_source(const struct raft_fact *fact)
{
    switch (source_of(fact)) {
    case SOURCE_MARKS: return FROM_MARKS;
    case SOURCE_PROBE: return FROM_PROBES;
    case SOURCE_LINES: return FROM_LINES;
    default: return fact->message ? FROM_MESSAGES : FROM_FILES;
    }
}

static void sight_add(struct evidence *evidence, const struct raft_observation *seen)
{
    const struct raft_fact *fact = seen->fact;
    const struct raft_node *n = &seen->model->node[seen->node];
    while (evidence->nodes <= (size_t)seen->node)
        *ARRAY_ADD(evidence->node, evidence->nodes) = (struct node_sight){0};

    unsigned sight = fact_sight(fact);
    struct node_sight *own = &evidence->node[seen->node];
    if (sight || !own->first.process) {
        own->last = (struct node_fact){fact->process, fact->sequence, fact->time};
        own->first = own->first.process ? own->first : own->last;
    }

    /* The model also infers commits and members, from messages and from entries. */
    sight |= n->commit ? SIGHT_COMMITS : 0;
    sight |= n->book.configurations ? SIGHT_MEMBERS : 0;
    sight |= fact->written || fact->durable ? SIGHT_DISK : 0;

    const unsigned news = sight & ~own->all;
    if (news) {
        own->all |= news;
        own->from[fact_source(fact)] |= news;
    }
}

static void evidence_see(void *context, const struct raft_observation *seen)
{
    struct evidence_counter *counter = context;
    struct evidence *evidence = &counter->evidence;
    const struct raft_fact *fact = seen->fact;
    if (fact->message && is_raft_message(fact->message))
        message_count(counter, fact);
    if (fact_is_unchecked(fact))
        unchecked_see(counter, fact);
    if (seen->node < 0 || fact->again)
        return;

    sight_add(evidence, seen);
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
    free(counter->evidence.node);
}
