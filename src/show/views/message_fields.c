#include "views/message_fields.h"

#include <inttypes.h>
#include <string.h>

#include "protocol/fact_words.h"
#include "util/text.h"

static void put_quoted(const char *text, FILE *out)
{
    char quoted[256];
    fputs(text_quote(text, strlen(text), quoted, sizeof quoted), out);
}

static void put_entry(const struct raft_entry *entry, FILE *out)
{
    char words[256];
    fputs(entry_words(entry->type, entry->text, entry->digest, words, sizeof words), out);
    if (entry->type == 'm' && entry->members)
        fprintf(out, " %s", entry->members);
}

static void put_number(const char *name, uint64_t value, FILE *out)
{
    fprintf(out, "  %-16s %" PRIu64 "\n", name, value);
}

static void put_text(const char *name, const char *text, FILE *out)
{
    if (!*text)
        return;
    fprintf(out, "  %-16s ", name);
    put_quoted(text, out);
    putc('\n', out);
}

static void put_plain(const char *name, const char *text, FILE *out)
{
    if (*text)
        fprintf(out, "  %-16s %s\n", name, text);
}

static void put_result(const struct raft_message *m, FILE *out)
{
    fprintf(out, "  %-16s %s\n", "success", m->success ? "true" : "false");
    if (m->type == RAFT_REQUEST_VOTE_RESULT)
        put_plain("votedFor", m->vote, out);
    else
        put_number("matchIndex", m->match, out);
}

void message_fields(const struct raft_message *m, FILE *out)
{
    const char *type = raft_type_name(m->type);
    bool own_word = *type && strcmp(type, m->name) != 0;
    fprintf(out, "  %-16s %s%s%s%s\n", "type", *type ? type : m->name, own_word ? " (" : "", own_word ? m->name : "",
            own_word ? ")" : "");
    put_plain("from", m->from, out);
    put_plain("to", m->to, out);
    bool client = m->type == RAFT_CLIENT_REQUEST || m->type == RAFT_CLIENT_RESULT;
    if (!client)
        put_number("term", m->term, out);
    switch (m->type) {
    case RAFT_REQUEST_VOTE:
    case RAFT_TIMEOUT_NOW:
        put_number("lastLogIndex", m->prev_index, out);
        put_number("lastLogTerm", m->prev_term, out);
        break;
    case RAFT_APPEND_ENTRIES:
        put_number("prevLogIndex", m->prev_index, out);
        put_number("prevLogTerm", m->prev_term, out);
        put_number("leaderCommit", m->commit, out);
        break;
    case RAFT_INSTALL_SNAPSHOT:
        put_number("lastIncludedIndex", m->prev_index, out);
        put_number("lastIncludedTerm", m->prev_term, out);
        break;
    case RAFT_REQUEST_VOTE_RESULT:
    case RAFT_APPEND_ENTRIES_RESULT:
    case RAFT_INSTALL_SNAPSHOT_RESULT:
    case RAFT_CLIENT_RESULT: put_result(m, out); break;
    default: break;
    }
    put_text("request", m->client.request, out);
    put_text("key", m->client.key, out);
    for (size_t i = 0; i < m->entries; i++) {
        const struct raft_entry *entry = &m->entry[i];
        fprintf(out, "  %-16s %" PRIu64 " of term %" PRIu64 ": ", i ? "" : "entries", entry->index, entry->term);
        put_entry(entry, out);
        putc('\n', out);
    }
}
