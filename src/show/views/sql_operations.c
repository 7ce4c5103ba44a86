#include "views/sql_operations.h"

#include <sqlite3.h>
#include <string.h>

#include "clients/checked.h"
#include "history/of_clients.h"
#include "history/of_nodes.h"
#include "history/operation_words.h"
#include "util/units.h"
#include "views/step_view.h"

static const char table[] = "CREATE TEMP TABLE operation(event, node, time, ended, client, kind, key, value, outcome,"
                            " request, answer, log_index, source, process, sequence)";
static const char insert[] = "INSERT INTO temp.operation VALUES(?,?,?,?,?,?,?,?,?,?,?,?,?,?,?)";

static const char *const sources[] = {
    [OPERATION_OF_NODE] = "node", [OPERATION_OF_CLIENT] = "client", [OPERATION_OF_CHECKER] = "porcupine"};

/* A value that is not known stays NULL. */
struct row {
    sqlite3_stmt *statement;
    int column;
    uint64_t begin; /* of the run */
};

static void text_put(struct row *r, const char *text, bool is_known)
{
    r->column++;
    if (is_known)
        sqlite3_bind_text(r->statement, r->column, text, -1, SQLITE_TRANSIENT);
}

static void number_put(struct row *r, uint64_t number, bool is_known)
{
    r->column++;
    if (is_known)
        sqlite3_bind_int64(r->statement, r->column, (int64_t)number);
}

static void time_put(struct row *r, uint64_t time)
{
    r->column++;
    if (time && time >= r->begin)
        sqlite3_bind_double(r->statement, r->column, (double)(time - r->begin) / SECOND);
}

static bool row_add(struct row *r, const struct run_view *run, const struct operation *op)
{
    const struct store_process *p = op->ended.process ? run_view_process(run, op->ended.process) : NULL;
    const bool is_empty_read = op->kind == OPERATION_GET && op->source == OPERATION_OF_CHECKER;
    char event[CLAIM_EVENT] = "";
    if (p)
        event_name(p, op->ended.sequence, event, sizeof event);
    r->column = 0;
    sqlite3_clear_bindings(r->statement);
    text_put(r, event, p);
    text_put(r, op->node, *op->node);
    time_put(r, op->start);
    time_put(r, op->end);
    text_put(r, op->client, *op->client);
    text_put(r, operation_kind_name(op->kind), true);
    text_put(r, op->key, *op->key);
    text_put(r, op->value, *op->value || is_empty_read);
    text_put(r, operation_outcome_name(op->outcome), true);
    text_put(r, op->request, *op->request);
    text_put(r, op->answer, *op->answer);
    number_put(r, op->index, op->index);
    text_put(r, sources[op->source], true);
    number_put(r, op->ended.process, p);
    number_put(r, op->ended.sequence, p);
    return sqlite3_step(r->statement) == SQLITE_DONE && sqlite3_reset(r->statement) == SQLITE_OK;
}

static bool table_fill(const struct run_view *run, const struct operations *all, struct drd_error *e)
{
    sqlite3 *db = store_database(run->store);
    struct row r = {.begin = store_processes_begin(run->process, run->count)};
    bool is_filled = sqlite3_exec(db, "PRAGMA query_only=0; BEGIN", NULL, NULL, NULL) == SQLITE_OK &&
                     sqlite3_exec(db, table, NULL, NULL, NULL) == SQLITE_OK &&
                     sqlite3_prepare_v2(db, insert, -1, &r.statement, NULL) == SQLITE_OK;
    for (size_t i = 0; is_filled && i < all->count; i++)
        is_filled = row_add(&r, run, &all->item[i]);
    sqlite3_finalize(r.statement);
    is_filled = is_filled && sqlite3_exec(db, "COMMIT; PRAGMA query_only=1", NULL, NULL, NULL) == SQLITE_OK;
    return is_filled || error_set(e, DRD_EXIT_FATAL, "cannot list the operations: %s", sqlite3_errmsg(db));
}

static bool operations_read(struct checked *all, const struct run_view *run, struct drd_error *e)
{
    struct step_view view = {0};
    bool is_read = step_view_open(&view, run, STEPS_AS_DATA, e) && checked_read(all, run->run, e) &&
                   operations_of_clients(&all->history, run->run, e);
    if (is_read && view.names.model && view.names.model->nodes)
        is_read = operations_of_nodes(&all->history, run->run, view.names.model, e);
    step_view_close(&view);
    return is_read;
}

bool sql_operations_add(const struct run_view *run, const char *query, struct drd_error *e)
{
    if (query && !strcasestr(query, "operation"))
        return true;

    struct checked all = {0};
    const bool is_filled = (!query || operations_read(&all, run, e)) && table_fill(run, &all.history, e);
    checked_fini(&all);
    return is_filled;
}
