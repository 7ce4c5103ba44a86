#include "views/step_fields.h"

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
