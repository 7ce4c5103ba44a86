#include "export/words.h"

#include <inttypes.h>
#include <string.h>

#include "protocol/fact_words.h"
#include "util/text.h"

char *words_clean(char *text)
{
    for (char *p = text; *p; p++)
        if ((unsigned char)*p < 0x20 || (unsigned char)*p > 0x7e)
            *p = '?';
    return text;
}

const char *words_token(const char *name, char *out, size_t size)
{
    snprintf(out, size, "%s", *name ? name : "?");
    for (char *p = words_clean(out); *p; p++)
        if (*p == ' ')
            *p = '_';
    return out;
}

/* --- messages --- */

/* Behind what stands there. */
static void add_fact(const struct raft_fact *f, char *out, size_t size)
{
    struct sentence says;
    const size_t used = strlen(out);
    sentence_begin(&says);
    fact_say(f, f->peer, FACT_LINE, &says);
    sentence_text(&says, out + used, size - used);
    words_clean(out + used);
}

void words_message(const struct raft_message *m, char *out, size_t size)
{
    if (out[0])
        text_appendf(out, size, "; ");
    add_fact(&(struct raft_fact){.kind = RAFT_FACT_SENT, .message = m}, out, size);
}

const char *words_feed(const struct feed_message *m, char *out, size_t size)
{
    char name[sizeof m->name];
    if (m->text[0])
        snprintf(out, size, "%s", m->text);
    else
        snprintf(out, size, "%s, %" PRIu64 " byte%s", words_clean(strcpy(name, m->name)), m->length,
                 text_plural(m->length));
    return out;
}

const char *words_peer(const struct run_nodes *nodes, const struct feed_message *m, bool of_sender, char out[FEED_TEXT])
{
    const int peer = of_sender ? m->from_node : m->to_node;
    if (peer >= 0)
        return nodes->word[peer];
    snprintf(out, FEED_TEXT, "%s", m->address[0] ? m->address : "a program that is not recorded");
    return words_clean(out);
}

/* --- changes --- */

void words_change(const struct raft_view_change *c, char *out, size_t size)
{
    out[0] = '\0';
    switch (c->kind) {
    case RAFT_VIEW_FOLLOWER: text_appendf(out, size, "becomes follower in term %" PRIu64, c->node->term); break;
    case RAFT_VIEW_CANDIDATE: text_appendf(out, size, "becomes candidate of term %" PRIu64, c->node->term); break;
    case RAFT_VIEW_LEADER: text_appendf(out, size, "becomes leader of term %" PRIu64, c->node->term); break;
    case RAFT_VIEW_VOTE:
        text_appendf(out, size, "votes for %.63s in term %" PRIu64, c->candidate, c->node->vote_term);
        break;
    case RAFT_VIEW_COMMIT: text_appendf(out, size, "commits up to %" PRIu64, c->node->commit); break;
    case RAFT_VIEW_TRUNCATE:
    case RAFT_VIEW_SNAPSHOT:
    case RAFT_VIEW_MEMBERS:
    case RAFT_VIEW_APPEND:
    case RAFT_VIEW_APPLY: add_fact(c->fact, out, size); break;
    case RAFT_VIEW_SPEAKS: text_appendf(out, size, "is a Raft server in term %" PRIu64, c->node->term); break;
    }
    words_clean(out);
}

bool words_incident(const struct raft_fact *f, char *out, size_t size)
{
    const bool is_incident = f->kind == RAFT_FACT_START || f->kind == RAFT_FACT_STOP || f->kind == RAFT_FACT_FAULT ||
                             f->kind == RAFT_FACT_WRITE_FAILED || f->kind == RAFT_FACT_TEXT;
    out[0] = '\0';
    if (is_incident)
        add_fact(f, out, size);
    return is_incident;
}
