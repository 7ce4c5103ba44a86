#include "views/step_fields.h"

#include <assert.h>
#include <inttypes.h>
#include <sys/param.h>

#include "protocol/fact_words.h"
#include "util/alloc.h"
#include "util/text.h"

#define ENTRIES_KEPT 8
#define ENTRY_WORDS 256
#define LINE_SIZE (ENTRY_WORDS + 64)

static void number_add(struct step_fields *f, const char *name, uint64_t value)
{
    f->item[f->count++] = (struct step_field){name, value, false};
}

static void flag_add(struct step_fields *f, const char *name, bool value)
{
    f->item[f->count++] = (struct step_field){name, value, true};
}

struct step_fields step_fields_of(const struct step_message *m)
{
    struct step_fields f = {0};
    if (m->term)
        number_add(&f, "term", m->term);
    if (m->pre_vote)
        flag_add(&f, "preVote", true);
    switch (m->type) {
    case RAFT_REQUEST_VOTE:
        number_add(&f, "lastLogIndex", m->prev_index);
        number_add(&f, "lastLogTerm", m->prev_term);
        break;
    case RAFT_REQUEST_VOTE_RESULT: flag_add(&f, "voteGranted", m->success); break;
    case RAFT_APPEND_ENTRIES:
        if (!m->commit_only) {
            number_add(&f, "prevLogIndex", m->prev_index);
            number_add(&f, "prevLogTerm", m->prev_term);
        }
        number_add(&f, "entries", m->entries);
        number_add(&f, "leaderCommit", m->commit);
        break;
    case RAFT_INSTALL_SNAPSHOT:
        number_add(&f, "lastIncludedIndex", m->prev_index);
        number_add(&f, "lastIncludedTerm", m->prev_term);
        break;
    case RAFT_APPEND_ENTRIES_RESULT:
    case RAFT_INSTALL_SNAPSHOT_RESULT:
    case RAFT_CLIENT_RESULT:
        flag_add(&f, "success", m->success);
        if (m->match)
            number_add(&f, m->success ? "index" : "hint", m->match);
        break;
    default: break;
    }
    return f;
}

const char *step_message_type(const struct step_message *m)
{
    return *raft_type_name(m->type) ? raft_type_name(m->type) : m->name;
}

struct step_entries *step_entries_of(const struct raft_message *m)
{
    if (!m || m->type != RAFT_APPEND_ENTRIES || !m->entry || !m->entries)
        return NULL;

    const size_t count = MIN(m->entries, ENTRIES_KEPT);
    struct step_entries *kept = xmalloc(sizeof *kept + count * sizeof *kept->item);
    kept->count = count;
    for (size_t i = 0; i < count; i++) {
        kept->item[i] = m->entry[i];
        kept->item[i].members = NULL;
    }
    return kept;
}

static void fields_write(const struct step_message *m, char line[LINE_SIZE])
{
    const struct step_fields fields = step_fields_of(m);
    *line = '\0';
    for (const struct step_field *f = fields.item; f < fields.item + fields.count; f++) {
        text_appendf(line, LINE_SIZE, "%s%s ", *line ? ", " : "", f->name);
        if (f->is_flag)
            text_appendf(line, LINE_SIZE, "%s", f->value ? "true" : "false");
        else
            text_appendf(line, LINE_SIZE, "%" PRIu64, f->value);
    }
}

void step_message_lines(const struct step_message *m, const struct step_entries *entries,
                        void (*put)(void *context, const char *line), void *context)
{
    char line[LINE_SIZE], words[ENTRY_WORDS];
    fields_write(m, line);
    if (*line)
        put(context, line);

    if (!entries && *m->text) {
        snprintf(line, sizeof line, "%s%s", entry_words('c', m->text, 0, words, sizeof words),
                 m->entries > 1 ? ", ..." : "");
        put(context, line);
    }
    if (!entries)
        return;

    assert(entries->count && entries->count <= ENTRIES_KEPT);
    for (size_t i = 0; i < entries->count; i++) {
        const struct raft_entry *e = &entries->item[i];
        snprintf(line, sizeof line, "index %" PRIu64 " (term %" PRIu64 "): %s", e->index, e->term,
                 entry_words(e->type, e->text, e->digest, words, sizeof words));
        put(context, line);
    }
    if (m->entries > entries->count) {
        snprintf(line, sizeof line, "and %zu more", m->entries - entries->count);
        put(context, line);
    }
}
