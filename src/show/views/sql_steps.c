#include "views/sql_steps.h"

#include <sqlite3.h>

#include "conclude/probing.h"
#include "index/index.h"
#include "sources/probed.h"
#include "store/derived.h"
#include "store/redact.h"
#include "views/step_fields.h"
#include "views/step_view.h"

static const char step_table[] =
    "CREATE TEMP TABLE step(event, node, time, kind, type, sender, sent_event, role, term, vote, last_index, last_term,"
    " commit_index, applied, changes, sent, text, process, sequence)";

enum { ADD_STEP, ADD_MESSAGE, ADD_ARRIVAL, STATEMENTS };

/* A probed message has the negative order of its first fact as its id, so it differs from those of connections. */
static const char *const statements[STATEMENTS] = {
    [ADD_STEP] = "INSERT INTO temp.step VALUES(?,?,?,?,?,?,?,?,?,?,?,?,?,?,?,?,?,?,?)",
    [ADD_MESSAGE] = ("INSERT INTO probed_message(rowid, id, event, node, time, sender, receiver, type, name, term,"
                     " log_index, entries, commit_index, success, sender_process, sender_sequence)"
                     " VALUES(?1, -?1, ?,?,?,?,?,?,?,?,?,?,?,?,?,?)"),
    [ADD_ARRIVAL] = ("UPDATE probed_message SET received_event = ?, receiver = ?, received_time = ?,"
                     " receiver_process = ?, receiver_sequence = ? WHERE rowid = ?"),
};

struct filler {
    struct step_view view;
    sqlite3_stmt *statement[STATEMENTS];
    sqlite3_stmt *now;
    int column;
    struct map on_wire; /* the processes whose Raft messages are rows already */
    bool wants_steps, wants_messages, has_failed;
};

static void row_begin(struct filler *f, int which)
{
    f->now = f->statement[which];
    f->column = 0;
    sqlite3_clear_bindings(f->now);
}

static void text_put(struct filler *f, const char *text)
{
    f->column++;
    if (*text)
        sqlite3_bind_text(f->now, f->column, text, -1, SQLITE_TRANSIENT);
}

/* A negative number is NULL. */
static void number_put(struct filler *f, int64_t value)
{
    f->column++;
    if (value >= 0)
        sqlite3_bind_int64(f->now, f->column, value);
}

static void known_put(struct filler *f, uint64_t value)
{
    number_put(f, value ? (int64_t)value : -1);
}

/* The event, its node and its time. */
static void event_put(struct filler *f, int node, const struct step_at *at)
{
    const uint64_t microseconds = (run_view_since(f->view.run, at->time) + 500) / 1000;
    char name[STEP_NAME_SIZE];
    text_put(f, step_name(&f->view.names, node, at, name));
    text_put(f, step_node_name(&f->view.names, node));
    sqlite3_bind_double(f->now, ++f->column, (double)microseconds / 1e6);
}

static void position_put(struct filler *f, const struct step_at *at)
{
    number_put(f, at->process);
    number_put(f, (int64_t)at->sequence);
}

static void row_end(struct filler *f)
{
    f->has_failed |= sqlite3_step(f->now) != SQLITE_DONE;
    sqlite3_reset(f->now);
}

static const char *peer_name(const struct filler *f, const struct raft_step *step, const struct step_message *m)
{
    const int peer = m->type ? step_peer_node(&f->view.names, step, m) : -1;
    return peer < 0 ? "" : step_node_name(&f->view.names, peer);
}

static void step_add(struct filler *f, const struct raft_step *step)
{
    const struct step_names *n = &f->view.names;
    const struct step_state *s = &step->after;
    char text[STEP_TEXT_SIZE];
    row_begin(f, ADD_STEP);
    event_put(f, step->node, &step->at);
    text_put(f, step_kind_names[step->kind]);
    text_put(f, step_message_type(&step->received));
    text_put(f, peer_name(f, step, &step->received));
    text_put(f, step->sender < 0 ? "" : step_name(n, step->sender, &step->sent_at, text));
    text_put(f, s->term ? step_role_names[s->role] : "");
    known_put(f, s->term);
    text_put(f, step_id_name(n, step->node, s->vote));
    known_put(f, s->last);
    known_put(f, s->last_term);
    known_put(f, s->commit);
    known_put(f, s->applied);
    text_put(f, step_changes_text(n, step, text));
    number_put(f, (int64_t)step->sents);
    text_put(f, step_text(n, step, text));
    position_put(f, &step->at);
    row_end(f);
}

static void message_add(struct filler *f, const struct raft_step *step, const struct step_message *m)
{
    const struct raft_message whole = {
        m->type,           .term = m->term,       .prev_index = m->prev_index, .commit = m->commit,
        .match = m->match, .success = m->success, .entries = m->entries};
    const struct index_said said = index_said_of(&whole);
    const bool is_sent = m != &step->received;
    const char *own = step_node_name(&f->view.names, step->node), *peer = peer_name(f, step, m);
    row_begin(f, ADD_MESSAGE);
    number_put(f, (int64_t)m->at.order);
    event_put(f, step->node, &m->at);
    text_put(f, is_sent ? own : peer);
    text_put(f, is_sent ? peer : own);
    text_put(f, step_message_type(m));
    text_put(f, m->name);
    number_put(f, said.term);
    number_put(f, said.log_index);
    number_put(f, said.entries);
    number_put(f, said.commit);
    number_put(f, said.success);
    if (is_sent)
        position_put(f, &m->at);
    row_end(f);
}

static void step_see(void *context, const struct raft_step *step)
{
    struct filler *f = context;
    if (f->wants_steps)
        step_add(f, step);
    if (!f->wants_messages || map_get(&f->on_wire, step->at.process))
        return;

    for (size_t i = 0; i < step->sents; i++)
        message_add(f, step, &step->sent[i]);
    if (!step->received.type)
        return;
    if (step->sender < 0)
        message_add(f, step, &step->received);
    row_begin(f, ADD_ARRIVAL);
    event_put(f, step->node, &step->at);
    position_put(f, &step->at);
    number_put(f, (int64_t)(step->sender < 0 ? step->at.order : step->sent_at.order));
    row_end(f);
}

static bool has_row(sqlite3 *db, const char *query)
{
    sqlite3_stmt *s = NULL;
    const bool has_one = sqlite3_prepare_v2(db, query, -1, &s, NULL) == SQLITE_OK && sqlite3_step(s) == SQLITE_ROW;
    sqlite3_finalize(s);
    return has_one;
}

/* Reading the steps takes two passes, which a query of an adapter's messages does not need. */
static bool may_have_probed_messages(const struct run_view *run)
{
    sqlite3 *db = store_database(run->store);
    if (store_is_autopsy(run->store))
        return false;
    if (probed_has_nodes(run->run))
        return true;
    if (has_row(db, "SELECT 1 FROM name WHERE type IN ('AppendEntries', 'RequestVote')"))
        return false;
    if (!store_has(run->store, STORE_STREAMS))
        return protocol_is_indexed(run->store);
    /* The generic reader derives messages from datagrams too, which are on no connection, and so have no rows. */
    return derived_any(run->store) || has_row(db, "SELECT 1 FROM mark_row") || probing_may_extend(run->run);
}

static void on_wire_read(struct filler *f, sqlite3 *db)
{
    static const char query[] = "SELECT DISTINCT sender, receiver FROM message_row"
                                " WHERE name IN (SELECT id FROM name WHERE type IS NOT NULL)";
    sqlite3_stmt *s = NULL;
    f->has_failed |= sqlite3_prepare_v2(db, query, -1, &s, NULL) != SQLITE_OK;
    while (s && sqlite3_step(s) == SQLITE_ROW) {
        map_put(&f->on_wire, (uint64_t)sqlite3_column_int64(s, 0), f);
        map_put(&f->on_wire, (uint64_t)sqlite3_column_int64(s, 1), f);
    }
    sqlite3_finalize(s);
}

static void execute(struct filler *f, sqlite3 *db, const char *sql)
{
    f->has_failed = f->has_failed || sqlite3_exec(db, sql, NULL, NULL, NULL) != SQLITE_OK;
}

static bool tables_fill(struct filler *f, const struct run_view *run, struct drd_error *e)
{
    sqlite3 *db = store_database(run->store);
    execute(f, db, "PRAGMA query_only=0; BEGIN");
    execute(f, db, step_table);
    if (f->wants_messages) {
        f->has_failed = f->has_failed || !index_tables_add_probed(db);
        on_wire_read(f, db);
    }
    for (int i = 0; i < (f->wants_messages ? STATEMENTS : ADD_MESSAGE) && !f->has_failed; i++)
        f->has_failed = sqlite3_prepare_v2(db, statements[i], -1, &f->statement[i], NULL) != SQLITE_OK;

    const struct raft_model *model = f->view.names.model;
    if (!f->has_failed && model && model->nodes && !steps_read(run->store, model, step_see, f, e))
        return false;
    execute(f, db, "COMMIT; PRAGMA query_only=1");
    return !f->has_failed || error_set(e, DRD_EXIT_FATAL, "cannot list the steps: %s", sqlite3_errmsg(db));
}

bool sql_steps_add(const struct run_view *run, const char *query, struct drd_error *e)
{
    struct filler f = {.wants_steps = query && strcasestr(query, "step")};
    f.wants_messages = query && strcasestr(query, "message") && may_have_probed_messages(run);
    const bool wants_rows = f.wants_steps || f.wants_messages;
    if (query && !wants_rows)
        return true;

    const bool is_filled = (!wants_rows || step_view_open(&f.view, run, STEPS_AS_DATA, e)) && tables_fill(&f, run, e);
    for (int i = 0; i < STATEMENTS; i++)
        sqlite3_finalize(f.statement[i]);
    map_fini(&f.on_wire);
    step_view_close(&f.view);
    return is_filled;
}
