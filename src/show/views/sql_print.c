#include "views/sql_print.h"

#include <stdlib.h>
#include <string.h>

#include "util/alloc.h"
#include "util/digits.h"
#include "util/json.h"
#include "util/term.h"
#include "util/text.h"
#include "views/text_table.h"

#define CELL_MOST 100 /* columns of a terminal; elsewhere a cell is as long as it is */

static bool failed(sqlite3_stmt *s, struct drd_error *e)
{
    return error_set(e, DRD_EXIT_FATAL, "%s", sqlite3_errmsg(sqlite3_db_handle(s)));
}

static bool is_number(sqlite3_stmt *s, int column)
{
    int type = sqlite3_column_type(s, column);
    return type == SQLITE_INTEGER || type == SQLITE_FLOAT;
}

/* ---- a table ---- */

/* x'0a1b', as SQL writes it. */
static void put_blob(struct text_table *t, const uint8_t *p, size_t length)
{
    char *text = xmalloc(2 * length + 4);
    char *out = hex_write(p, length, stpcpy(text, "x'"));
    *out++ = '\'';
    text_table_put_bytes(t, text, (size_t)(out - text), false);
    free(text);
}

/* Numbers as they are read: 0.00245, not 0.00245293196444989. */
static void put_real(struct text_table *t, double value)
{
    char text[40];
    int length = snprintf(text, sizeof text, value > -1e5 && value < 1e5 ? "%.6f" : "%.10g", value);
    if (strchr(text, '.') && !strchr(text, 'e'))
        while (length > 1 && text[length - 1] == '0' && text[length - 2] != '.')
            length--;
    text_table_put_bytes(t, text, (size_t)length, true);
}

static void put_cell(struct text_table *t, sqlite3_stmt *s, int column)
{
    const char *text;
    switch (sqlite3_column_type(s, column)) {
    case SQLITE_BLOB: put_blob(t, sqlite3_column_blob(s, column), (size_t)sqlite3_column_bytes(s, column)); break;
    case SQLITE_FLOAT: put_real(t, sqlite3_column_double(s, column)); break;
    default:
        text = (const char *)sqlite3_column_text(s, column);
        text_table_put_bytes(t, text ? text : "", (size_t)sqlite3_column_bytes(s, column), is_number(s, column));
        break;
    }
}

static bool print_table(sqlite3_stmt *s, bool color, FILE *out, struct drd_error *e)
{
    int columns = sqlite3_column_count(s), step;
    struct text_table *t = text_table_create((size_t)columns, term_screen() ? CELL_MOST : 0, color, out);
    for (int i = 0; i < columns; i++)
        text_table_put(t, sqlite3_column_name(s, i), false);
    while ((step = sqlite3_step(s)) == SQLITE_ROW)
        for (int i = 0; i < columns; i++)
            put_cell(t, s, i);
    size_t rows = text_table_finish(t);
    if (step != SQLITE_DONE)
        return failed(s, e);
    if (!rows)
        fputs("(no rows)\n", out);
    return true;
}

/* ---- JSON ---- */

static void put_json(struct json_writer *j, sqlite3_stmt *s, int column)
{
    const void *text = sqlite3_column_blob(s, column);
    size_t length = (size_t)sqlite3_column_bytes(s, column);
    switch (sqlite3_column_type(s, column)) {
    case SQLITE_INTEGER: jw_int(j, sqlite3_column_int64(s, column)); break;
    case SQLITE_FLOAT: jw_double(j, sqlite3_column_double(s, column)); break;
    case SQLITE_BLOB: jw_hex(j, text, length); break;
    case SQLITE_TEXT: jw_bytes(j, text, length); break;
    default: jw_null(j); break;
    }
}

/* Two columns may have one name, two members of an object may not. */
static void put_name(sqlite3_stmt *s, int column, char *out, size_t size)
{
    int same = 0;
    for (int i = 0; i < column; i++)
        same += !strcmp(sqlite3_column_name(s, i), sqlite3_column_name(s, column));
    snprintf(out, size, same ? "%s:%d" : "%s", sqlite3_column_name(s, column), same);
}

static bool print_json(sqlite3_stmt *s, FILE *out, struct drd_error *e)
{
    int columns = sqlite3_column_count(s), step;
    struct json_writer j;
    char name[256];
    jw_document(&j, out, "drd.sql/1");
    jw_put_array(&j, "columns");
    for (int i = 0; i < columns; i++) {
        put_name(s, i, name, sizeof name);
        jw_string(&j, name);
    }
    jw_end(&j);
    jw_put_array(&j, "rows");
    while ((step = sqlite3_step(s)) == SQLITE_ROW) {
        jw_object(&j);
        for (int i = 0; i < columns; i++) {
            put_name(s, i, name, sizeof name);
            jw_key(&j, name);
            put_json(&j, s, i);
        }
        jw_end(&j);
    }
    jw_end(&j);
    jw_end(&j);
    return step == SQLITE_DONE || failed(s, e);
}

/* ---- CSV: RFC 4180 ---- */

/* Spreadsheets calculate what begins so, in full width too; behind an apostrophe it is text. Numbers are numbers. */
static bool is_formula(const char *text)
{
    static const char *const first[] = {
        "=", "+", "-", "@", "\t", "\r", "\n", "\xef\xbc\x9d", "\xef\xbc\x8b", "\xef\xbc\x8d", "\xef\xbc\xa0", NULL};
    text += strspn(text, " ");
    return text_starts_any(text, first);
}

static void put_csv(const char *text, bool is_text, FILE *out)
{
    bool guarded = is_text && is_formula(text), quoted = guarded || strpbrk(text, ",\"\r\n;\t") || *text == ' ';
    if (quoted)
        putc('"', out);
    if (guarded)
        putc('\'', out);
    for (; *text; text++) {
        if (*text == '"')
            putc('"', out);
        putc(*text, out);
    }
    if (quoted)
        putc('"', out);
}

static void put_csv_cell(sqlite3_stmt *s, int column, FILE *out)
{
    if (sqlite3_column_type(s, column) == SQLITE_BLOB) {
        const uint8_t *p = sqlite3_column_blob(s, column);
        hex_print(p, (size_t)sqlite3_column_bytes(s, column), out);
        return;
    }
    const char *text = (const char *)sqlite3_column_text(s, column);
    put_csv(text ? text : "", !is_number(s, column), out);
}

static bool print_csv(sqlite3_stmt *s, FILE *out, struct drd_error *e)
{
    int columns = sqlite3_column_count(s), step;
    for (int i = 0; i < columns; i++) {
        fputs(i ? "," : "", out);
        put_csv(sqlite3_column_name(s, i), true, out);
    }
    fputs("\r\n", out);
    while ((step = sqlite3_step(s)) == SQLITE_ROW) {
        for (int i = 0; i < columns; i++) {
            fputs(i ? "," : "", out);
            put_csv_cell(s, i, out);
        }
        fputs("\r\n", out);
    }
    return step == SQLITE_DONE || failed(s, e);
}

bool sql_print(sqlite3_stmt *s, enum sql_format format, bool color, FILE *out, struct drd_error *e)
{
    switch (format) {
    case SQL_JSON: return print_json(s, out, e);
    case SQL_CSV: return print_csv(s, out, e);
    default: return print_table(s, color, out, e);
    }
}
