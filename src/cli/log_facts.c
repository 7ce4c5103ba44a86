#include "cli/log_facts.h"

#include <stdlib.h>
#include <string.h>

#include "cli/peers.h"
#include "protocol/fact_words.h"
#include "protocol/walk.h"
#include "util/alloc.h"

struct log_facts {
    struct walk *walk;
    struct peers peers;
    char *text; /* of the event at hand: `length` bytes, and a zero behind them */
    size_t length, capacity;
};

static void add(struct log_facts *f, const char *text)
{
    const size_t length = strlen(text);
    ARRAY_GROW(f->text, f->length + length + 1, f->capacity);
    memcpy(f->text + f->length, text, length + 1);
    f->length += length;
}

static void on_fact(void *context, const struct raft_fact *fact)
{
    struct log_facts *f = context;
    peers_see(&f->peers, fact);
    /* A start and a fault are events that say so themselves; what was written is told again when it is durable. */
    if (fact->kind == RAFT_FACT_START || fact->kind == RAFT_FACT_FAULT || fact->kind == RAFT_FACT_TEXT || fact->again)
        return;
    struct sentence says;
    char text[SENTENCE_MAX];
    if (f->length)
        add(f, "; ");
    sentence_begin(&says);
    fact_say(fact, peers_name(&f->peers, fact_peer(fact)), FACT_FULL, &says);
    add(f, sentence_text(&says, text, sizeof text));
}

struct log_facts *log_facts_create(struct store *s, const struct store_process *process, size_t count)
{
    struct log_facts *f = xcalloc(1, sizeof *f);
    const struct walk_listener listener = {.context = f, .fact = on_fact};
    f->peers = (struct peers){.process = process, .processes = count};
    f->walk = walk_create(&listener);
    walk_attach(f->walk, s);
    return f;
}

void log_facts_destroy(struct log_facts *f)
{
    if (!f)
        return;
    walk_destroy(f->walk); /* may tell facts */
    free(f->text);
    free(f);
}

const char *log_facts_event(struct log_facts *f, const struct trace_event *event)
{
    f->length = 0;
    walk_step(f->walk, event);
    return f->length ? f->text : "";
}
