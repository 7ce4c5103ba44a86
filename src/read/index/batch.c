#include "index/batch.h"

#include <stdlib.h>
#include <string.h>

#include "util/alloc.h"

#define ROWS 16 /* more make no difference */

struct cell {
    int type; /* SQLITE_INTEGER, SQLITE_TEXT, SQLITE_BLOB; 0: NULL */
    int64_t number;
    char *bytes; /* used again by later rows */
    size_t length, capacity;
};

struct batch {
    sqlite3_stmt *many, *one;
    int columns, rows;
    struct cell *cell; /* row by row */
};

/* The same statement with ROWS times its "(?,?)". */
static sqlite3_stmt *prepare_many(sqlite3 *db, const char *insert)
{
    const char *row = strchr(insert, '(');
    const size_t head = (size_t)(row - insert), length = strlen(row);
    char *text = xmalloc(head + ROWS * (length + 1) + 1), *end = text + head;
    memcpy(text, insert, head);
    for (int i = 0; i < ROWS; i++) {
        if (i)
            *end++ = ',';
        end = stpcpy(end, row);
    }
    sqlite3_stmt *many = NULL;
    sqlite3_prepare_v2(db, text, -1, &many, NULL);
    free(text);
    return many;
}

struct batch *batch_create(sqlite3 *db, const char *insert)
{
    struct batch *b = xcalloc(1, sizeof *b);
    b->many = prepare_many(db, insert);
    if (!b->many || sqlite3_prepare_v2(db, insert, -1, &b->one, NULL) != SQLITE_OK) {
        batch_destroy(b);
        return NULL;
    }
    b->columns = sqlite3_bind_parameter_count(b->one);
    b->cell = xcalloc((size_t)(ROWS * b->columns), sizeof *b->cell);
    return b;
}

void batch_destroy(struct batch *b)
{
    if (!b)
        return;
    for (int i = 0; b->cell && i < ROWS * b->columns; i++)
        free(b->cell[i].bytes);
    free(b->cell);
    sqlite3_finalize(b->many);
    sqlite3_finalize(b->one);
    free(b);
}

static struct cell *cell_at(struct batch *b, int column)
{
    return &b->cell[b->rows * b->columns + column - 1];
}

void batch_number(struct batch *b, int column, int64_t value)
{
    struct cell *c = cell_at(b, column);
    c->type = SQLITE_INTEGER;
    c->number = value;
}

static void put_bytes(struct cell *c, int type, const void *bytes, size_t length)
{
    ARRAY_GROW(c->bytes, length + 1, c->capacity);
    memcpy(c->bytes, bytes, length);
    c->length = length;
    c->type = type;
}

void batch_text(struct batch *b, int column, const char *text, size_t length)
{
    put_bytes(cell_at(b, column), SQLITE_TEXT, text, length);
}

void batch_blob(struct batch *b, int column, const void *bytes, size_t length)
{
    put_bytes(cell_at(b, column), SQLITE_BLOB, bytes, length);
}

static void cell_bind(sqlite3_stmt *s, int parameter, const struct cell *c)
{
    if (c->type == SQLITE_INTEGER)
        sqlite3_bind_int64(s, parameter, c->number);
    else if (c->type == SQLITE_TEXT)
        sqlite3_bind_text64(s, parameter, c->bytes, c->length, SQLITE_STATIC, SQLITE_UTF8);
    else if (c->type == SQLITE_BLOB)
        sqlite3_bind_blob64(s, parameter, c->bytes, c->length, SQLITE_STATIC);
    else
        sqlite3_bind_null(s, parameter);
}

static bool insert(struct batch *b, sqlite3_stmt *s, int first, int rows)
{
    struct cell *cell = &b->cell[first * b->columns];
    for (int i = 0; i < rows * b->columns; i++) {
        cell_bind(s, i + 1, &cell[i]);
        cell[i].type = 0;
    }
    const bool good = sqlite3_step(s) == SQLITE_DONE;
    sqlite3_reset(s);
    return good;
}

bool batch_next(struct batch *b)
{
    if (++b->rows < ROWS)
        return true;
    b->rows = 0;
    return insert(b, b->many, 0, ROWS);
}

bool batch_flush(struct batch *b)
{
    bool good = true;
    for (int i = 0; i < b->rows && good; i++)
        good = insert(b, b->one, i, 1);
    b->rows = 0;
    return good;
}
