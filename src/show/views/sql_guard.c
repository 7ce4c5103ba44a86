#include "views/sql_guard.h"

#include <string.h>

/* Pragmas that say something; with a value, many of the others would change something. */
static int pragma_allowed(const char *name, const char *value)
{
    static const char *const asking[] = {"table_info",    "table_xinfo",   "table_list",       "index_list",
                                         "index_info",    "index_xinfo",   "foreign_key_list", "database_list",
                                         "function_list", "collation_list"};
    static const char *const plain[] = {"application_id", "user_version", "schema_version", "encoding",
                                        "page_count",     "page_size",    "compile_options"};
    for (size_t i = 0; i < sizeof asking / sizeof *asking; i++)
        if (!sqlite3_stricmp(name, asking[i]))
            return SQLITE_OK;
    for (size_t i = 0; i < sizeof plain / sizeof *plain; i++)
        if (!value && !sqlite3_stricmp(name, plain[i]))
            return SQLITE_OK;
    return SQLITE_DENY;
}

/* https://sqlite.org/c3ref/set_authorizer.html */
static int authorize(void *context, int action, const char *a, const char *b, const char *schema, const char *view)
{
    (void)context, (void)schema, (void)view;
    switch (action) {
    case SQLITE_SELECT:
    case SQLITE_READ:
    case SQLITE_RECURSIVE: return SQLITE_OK;
    case SQLITE_FUNCTION: return sqlite3_stricmp(b, "load_extension") ? SQLITE_OK : SQLITE_DENY;
    case SQLITE_PRAGMA: return pragma_allowed(a, b);
    default: return SQLITE_DENY;
    }
}

void sql_guard(sqlite3 *db)
{
    sqlite3_set_authorizer(db, authorize, NULL);
}
