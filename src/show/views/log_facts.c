#include "views/log_facts.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "protocol/fact_words.h"
#include "raft/shared.h"
#include "sources/probed.h"
#include "sources/walk.h"
#include "util/alloc.h"
#include "views/peers.h"

struct log_facts {
    struct walk *walk;
    struct peers peers;
    struct raft_shared shared;
    char author[RAFT_NODE_NAME + 32]; /* of the previous fact of the event at hand */
    char *text;                       /* of the event at hand: `length` bytes, and a zero behind them */
    size_t length, capacity;
    const struct step_names *names;
    log_fact_fn probed;
    void *context;
};

static void add(struct log_facts *f, const char *text)
{
    const size_t length = strlen(text);
    ARRAY_GROW(f->text, f->length + length + 1, f->capacity);
    memcpy(f->text + f->length, text, length + 1);
    f->length += length;
}

/* A process may hold several nodes, or a node in several groups. */
static void author_add(struct log_facts *f, const struct raft_fact *fact, bool is_shared)
{
    char author[sizeof f->author];
    char group[24] = "";
    if (fact->group)
        snprintf(group, sizeof group, "%sgroup %u", is_shared ? " of " : "", (unsigned)fact->group);
    snprintf(author, sizeof author, "%s%s%s", is_shared ? "node " : "", is_shared ? fact->self : "", group);
    if (*author && strcmp(author, f->author) != 0) {
        add(f, author);
        add(f, ": ");
    }
    memcpy(f->author, author, sizeof author);
}

static void probed_report(const struct log_facts *f, const struct raft_fact *fact)
{
    const int node = raft_model_node(f->names->model, fact);
    const struct step_at at = {fact->process, fact->part, fact->thread, fact->sequence, .time = fact->time};
    struct sentence says;
    char text[SENTENCE_MAX];
    sentence_begin(&says);
    fact_say(fact, step_id_name(f->names, node, fact_peer(fact)), FACT_FULL, &says);
    f->probed(f->context, node, &at, sentence_text(&says, text, sizeof text));
}

static void on_fact(void *context, const struct raft_fact *fact)
{
    struct log_facts *f = context;
    peers_see(&f->peers, fact);
    if (fact_is_probed(fact))
        raft_shared_see(&f->shared, fact);
    /* A start and a fault are events that say so themselves; what was written is told again when it is durable. */
    if (fact->kind == RAFT_FACT_START || fact->kind == RAFT_FACT_FAULT || fact->kind == RAFT_FACT_TEXT || fact->again)
        return;
    if (f->probed && fact_is_probed(fact)) {
        probed_report(f, fact);
        return;
    }
    struct sentence says;
    char text[SENTENCE_MAX];
    if (f->length)
        add(f, "; ");
    const bool is_shared = raft_shared_is(&f->shared, fact->process);
    if (fact_is_probed(fact))
        author_add(f, fact, is_shared);
    sentence_begin(&says);
    fact_say(fact, is_shared ? fact_peer(fact) : peers_name(&f->peers, fact_peer(fact)), FACT_FULL, &says);
    add(f, sentence_text(&says, text, sizeof text));
}

struct log_facts *log_facts_create(const struct run *run)
{
    struct log_facts *f = xcalloc(1, sizeof *f);
    const struct walk_listener listener = {.context = f, .fact = on_fact};
    f->peers = (struct peers){.process = run->process, .processes = run->processes};
    f->walk = walk_create(&listener);
    walk_attach(f->walk, run->store);
    return f;
}

void log_facts_split(struct log_facts *f, const struct step_names *names, log_fact_fn probed, void *context)
{
    f->names = names;
    f->probed = probed;
    f->context = context;
}

void log_facts_destroy(struct log_facts *f)
{
    if (!f)
        return;
    walk_destroy(f->walk); /* may tell facts */
    raft_shared_fini(&f->shared);
    free(f->text);
    free(f);
}

const char *log_facts_event(struct log_facts *f, const struct trace_event *event)
{
    f->length = 0;
    *f->author = '\0';
    walk_step(f->walk, event);
    return f->length ? f->text : "";
}
