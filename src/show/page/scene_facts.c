/* What a fact is drawn as, and what it says. */
#include <inttypes.h>
#include <string.h>

#include "protocol/fact_words.h"
#include "page/scene.h"

const char *scene_peer(const struct scene_walk *w, const char *id)
{
    for (size_t i = 0; i < w->scene->lanes; i++) {
        if (w->scene->lane[i].id[0] && !strcmp(w->scene->lane[i].id, id))
            return w->scene->lane[i].name;
    }
    return id;
}

/* --- what it is --- */

static uint8_t message_group(const struct raft_message *m, bool to_heartbeat)
{
    switch (m->type) {
    case RAFT_REQUEST_VOTE: case RAFT_REQUEST_VOTE_RESULT: case RAFT_TIMEOUT_NOW:
        return SCENE_ELECTIONS;
    case RAFT_APPEND_ENTRIES:
        return m->entries ? SCENE_ENTRIES : SCENE_HEARTBEATS;
    case RAFT_APPEND_ENTRIES_RESULT:
        return to_heartbeat && m->success ? SCENE_HEARTBEATS : SCENE_ENTRIES;
    case RAFT_INSTALL_SNAPSHOT: case RAFT_INSTALL_SNAPSHOT_RESULT:
        return SCENE_ENTRIES;
    case RAFT_CLIENT_REQUEST: case RAFT_CLIENT_RESULT:
        return SCENE_CLIENTS;
    default:
        return SCENE_NOTES;
    }
}

static struct scene_look look_message(const struct raft_fact *f, const struct scene_lane *lane)
{
    const struct raft_message *m = f->message;
    uint8_t group = message_group(m, f->kind == RAFT_FACT_SENT && lane && lane->empty_append);
    bool rare = group == SCENE_ELECTIONS || m->type == RAFT_INSTALL_SNAPSHOT || m->type == RAFT_INSTALL_SNAPSHOT_RESULT;
    return (struct scene_look){f->kind == RAFT_FACT_SENT ? SCENE_SEND : SCENE_RECEIVE, group, rare};
}

static struct scene_look look_fault(const struct raft_fact *f)
{
    switch (f->fault) {
    case FAULT_REFUSE: /* each new try to connect across a cut: many, and the cut itself is drawn */
        return (struct scene_look){SCENE_REFUSED, SCENE_NOTES, .rare = false};
    case FAULT_CUT: return (struct scene_look){SCENE_CUT, SCENE_FAULTS, .rare = true};
    case FAULT_HEAL: return (struct scene_look){SCENE_HEAL, SCENE_FAULTS, .rare = true};
    default: return (struct scene_look){SCENE_FAULT, SCENE_FAULTS, .rare = true};
    }
}

/* What a node tells of itself again and again, in answers about its status, is a note. */
static const struct scene_look said_before = {SCENE_NOTE, SCENE_NOTES, false};

static struct scene_look look_role(const struct raft_fact *f, const struct scene_state *before)
{
    static const uint8_t kinds[] = {SCENE_FOLLOWER, SCENE_CANDIDATE, SCENE_LEADER, SCENE_FOLLOWER};
    if (before && before->role == f->role && before->term == f->term)
        return said_before;
    return (struct scene_look){kinds[f->role & 3], SCENE_ELECTIONS, true};
}

static struct scene_look look_vote(const struct scene_walk *w, const struct raft_fact *f, const struct scene_lane *lane)
{
    bool own = lane && f->peer[0] && !strcmp(scene_peer(w, f->peer), lane->name);
    return (struct scene_look){own ? SCENE_CANDIDATE : SCENE_VOTE, SCENE_ELECTIONS, true};
}

static const struct scene_state *state_before(const struct scene_walk *w, const struct scene_lane *lane)
{
    return lane && lane->last_state != SCENE_NONE ? &w->scene->state[lane->last_state] : NULL;
}

static struct scene_look look_progress(const struct raft_fact *f, const struct scene_state *before)
{
    bool commit = f->kind == RAFT_FACT_COMMIT;
    uint64_t index = commit ? f->index : f->entry.index;
    if (before && index <= (commit ? before->commit : before->applied) && (commit || !f->entry.term))
        return said_before;
    return (struct scene_look){commit ? SCENE_COMMIT : SCENE_APPLY, SCENE_ENTRIES, false};
}

struct scene_look scene_look(const struct scene_walk *w, const struct raft_fact *f, const struct scene_lane *lane)
{
    const struct scene_state *before = state_before(w, lane);
    if (f->again)
        return (struct scene_look){SCENE_DISK, SCENE_FILES, false};
    switch (f->kind) {
    case RAFT_FACT_SENT: case RAFT_FACT_RECEIVED:
        return look_message(f, lane);
    case RAFT_FACT_TERM:
        return before && f->term <= before->term ? said_before : (struct scene_look){SCENE_TERM, SCENE_ELECTIONS, true};
    case RAFT_FACT_VOTE:
        return look_vote(w, f, lane);
    case RAFT_FACT_ROLE:
        return look_role(f, before);
    case RAFT_FACT_APPEND:
        return f->loaded ? said_before : (struct scene_look){SCENE_APPEND, SCENE_ENTRIES, false};
    case RAFT_FACT_TRUNCATE:
        return f->loaded ? said_before : (struct scene_look){SCENE_TRUNCATE, SCENE_ENTRIES, true};
    case RAFT_FACT_REWRITTEN:
        return (struct scene_look){SCENE_WRITE, SCENE_FILES, false};
    case RAFT_FACT_COMMIT: case RAFT_FACT_APPLY:
        return look_progress(f, before);
    case RAFT_FACT_SNAPSHOT:
        return (struct scene_look){SCENE_SNAPSHOT, SCENE_ENTRIES, true};
    case RAFT_FACT_CONFIGURATION:
        return (struct scene_look){SCENE_CONFIGURATION, SCENE_ENTRIES, !f->loaded};
    case RAFT_FACT_START:
        return (struct scene_look){SCENE_START, SCENE_FAULTS, true};
    case RAFT_FACT_FAULT:
        return look_fault(f);
    case RAFT_FACT_WRITE_FAILED:
        return (struct scene_look){SCENE_FAILED, SCENE_FAULTS, true};
    default:
        return said_before;
    }
}

/* --- what it says --- */

/* A node states the index that it applies: the model knows what stands there. */
static void add_applied(const struct scene_walk *w, struct raft_fact *f)
{
    const int node = w->lane < w->scene->lanes ? w->scene->lane[w->lane].node : -1;
    if (f->kind != RAFT_FACT_APPLY || f->entry.text[0] || node < 0 || (size_t)node >= w->model->nodes)
        return;
    const struct raft_slot *slot = raft_node_slot(&w->model->node[node], f->index);
    if (!slot || !slot->variant || slot->variant->term != f->term)
        return;
    f->entry.type = slot->variant->type;
    memcpy(f->entry.text, slot->variant->text, sizeof f->entry.text);
}

static void words_of(const struct scene_walk *w, const struct raft_fact *fact, enum fact_length length, char *out,
                     size_t size)
{
    struct sentence says;
    struct raft_fact f = *fact;
    sentence_begin(&says);
    add_applied(w, &f);
    fact_say(&f, scene_peer(w, fact_peer(&f)), length, &says);
    sentence_text(&says, out, size);
}

/* On an arrow there is room for a few letters. */
void scene_label(const struct scene_walk *w, const struct raft_fact *f, char *out, size_t size)
{
    words_of(w, f, FACT_LABEL, out, size);
}

void scene_words(const struct scene_walk *w, const struct raft_fact *f, char *out, size_t size)
{
    words_of(w, f, FACT_FULL, out, size);
}
