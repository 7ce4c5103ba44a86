#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cli/cmd.h"
#include "util/guard.h"
#include "util/text.h"
#include "util/textfile.h"
#include "views/run_view.h"
#include "views/sql_guard.h"
#include "views/sql_operations.h"
#include "views/sql_print.h"
#include "views/sql_steps.h"

static bool csv;

static const struct args_option options[] = {
    {ARGS_FLAG, 0, "csv", NULL, "print CSV", &csv},
    {0},
};

/* What stands in the schema for people: no rows by number, no chunks. */
static const char tables[] =
    "SELECT m.name AS \"table\", group_concat(c.name, ', ') AS columns FROM"
    " (SELECT name FROM sqlite_master UNION SELECT name FROM sqlite_temp_master) m, pragma_table_info(m.name) c"
    " WHERE m.name IN ('node', 'message', 'timer', 'draw', 'mark', 'durable_write', 'sync', 'fault', 'connection', "
    "'step', 'operation', 'fact', 'disk', 'member', 'entry', 'finding')"
    " GROUP BY 1 ORDER BY 1";

/* ---- the query ---- */

/* Words with a blank between them are SQL, unless a run has that name. */
static bool is_query(const char *word)
{
    return strpbrk(word, " \t\n;") && access(word, F_OK);
}

/* Standard input, where somebody put a query there: a file or a pipe, no terminal. NULL: nothing, or not to be read. */
static char *input_read(struct drd_error *e)
{
    struct stat st;
    bool is_given = !fstat(STDIN_FILENO, &st) && (S_ISREG(st.st_mode) || S_ISFIFO(st.st_mode));
    return is_given ? textfile_read("-", DRD_EXIT_USAGE, e) : NULL;
}

static bool is_blank(const char *text)
{
    return !text[strspn(text, " \t\r\n;")];
}

/* ---- running it ---- */

static bool refused(struct drd_error *e)
{
    return error_set(e, DRD_EXIT_USAGE,
                     "the run is read-only; to make changes, copy the run and open the copy with sqlite3");
}

/* SQLite's words, and where they do not help, ours. */
static bool query_error(sqlite3 *db, struct drd_error *e)
{
    const char *said = sqlite3_errmsg(db);
    if (sqlite3_errcode(db) == SQLITE_AUTH)
        return refused(e);
    if (text_starts(said, "no such table") || text_starts(said, "no such column"))
        return error_set(e, DRD_EXIT_USAGE, "%s; run 'drd sql' without a query to list them", said);
    return error_set(e, DRD_EXIT_USAGE, "%s", said);
}

static bool run_statements(struct cmd_context *c, sqlite3 *db, const char *sql)
{
    enum sql_format format = c->json ? SQL_JSON : csv ? SQL_CSV : SQL_TABLE;
    bool ok = true, is_first = true;
    while (ok && !is_blank(sql)) {
        sqlite3_stmt *s = NULL;
        if (sqlite3_prepare_v2(db, sql, -1, &s, &sql) != SQLITE_OK)
            return query_error(db, &c->error);
        if (s && !is_first && format != SQL_JSON)
            putchar('\n');
        bool gives_rows = s && sqlite3_stmt_readonly(s) && sqlite3_column_count(s); /* VACUUM asks no authorizer */
        ok = !s || (gives_rows ? sql_print(s, format, c->color, stdout, &c->error) : refused(&c->error));
        is_first = false;
        sqlite3_finalize(s);
    }
    return ok;
}

static int run(struct cmd_context *c)
{
    struct run_view v;
    bool has_run = c->argc == 2 || (c->argc == 1 && !is_query(c->argv[0]));
    const char *query = c->argc == 2 ? c->argv[1] : c->argc == 1 && !has_run ? c->argv[0] : NULL;
    if (csv && c->json) {
        error_set(&c->error, DRD_EXIT_USAGE, "--csv cannot be used with --json");
        return cmd_failed(c);
    }
    if (csv)
        guard_pass_data();
    char *input = query ? NULL : input_read(&c->error);
    if (c->error.exit_code)
        return cmd_failed(c);
    if (input && !is_blank(input))
        query = input;
    if (!run_view_open(&v, has_run ? c->argv[0] : NULL, &c->error)) {
        free(input);
        return cmd_failed(c);
    }
    run_view_decrypt(&v);
    bool ok =
        run_view_rows(&v, &c->error) && sql_steps_add(&v, query, &c->error) && sql_operations_add(&v, query, &c->error);
    if (ok && !query)
        ok = run_statements(c, store_database(v.store), tables);
    else if (ok) {
        sql_guard(store_database(v.store));
        ok = run_statements(c, store_database(v.store), query);
    }
    run_view_close(&v);
    free(input);
    return ok ? DRD_EXIT_OK : cmd_failed(c);
}

const struct drd_command cmd_sql = {
    .name = "sql",
    .summary = "query a run's steps, messages, timers and writes with SQL",
    .positional = "[RUN] [QUERY]",
    .min = 0,
    .max = 2,
    .flags = CMD_PAGER | CMD_JSON | CMD_WAITS,
    .options = options,
    .help = "Runs QUERY, or the query on standard input, without changing the run. Without a\n"
            "query, lists the tables. docs/sql.md has examples.\n"
            "\n" CMD_RUN_HELP,
    .run = run,
};
