/* The fields of several structs, side by side. */
#include <stdlib.h>

#include "util/alloc.h"
#include "util/text.h"
#include "views/node_fields.h"
#include "views/text_table.h"

#define VALUE_WIDTH 40

enum likeness { ONE_DIFFERS, SEVERAL_DIFFER, ALL_EQUAL, LIKENESSES };

struct columns {
    const struct field_outline *column;
    size_t count;
};

const struct outline_row *outline_row_find(const struct field_outline *o, const char *path)
{
    for (size_t i = 0; i < o->rows; i++) {
        if (text_is(o->row[i].path, path))
            return &o->row[i];
    }
    return NULL;
}

/* Each path once, in the order of the fields. To be freed. */
static const char **paths_list(struct columns all, size_t *count)
{
    const char **path = NULL;
    *count = 0;
    for (const struct field_outline *o = all.column; o < all.column + all.count; o++) {
        for (size_t i = 0; i < o->rows; i++) {
            const struct field_outline *first = all.column;
            while (!outline_row_find(first, o->row[i].path))
                first++;
            if (first == o)
                *ARRAY_ADD(path, *count) = o->row[i].path;
        }
    }
    return path;
}

static bool rows_are_equal(const struct outline_row *a, const struct outline_row *b)
{
    return a && b ? text_is(a->value, b->value) && a->digest == b->digest : a == b;
}

static enum likeness likeness_of(struct columns all, const char *path)
{
    size_t most = 0;
    for (size_t i = 0; i < all.count; i++) {
        size_t equals = 0;
        for (size_t k = 0; k < all.count; k++)
            equals += rows_are_equal(outline_row_find(&all.column[i], path), outline_row_find(&all.column[k], path));
        most = equals > most ? equals : most;
    }
    if (most == all.count)
        return ALL_EQUAL;
    return most + 1 == all.count ? ONE_DIFFERS : SEVERAL_DIFFER;
}

const char **node_fields_paths(const struct node_fields *f, size_t *count, size_t *differing)
{
    const struct columns all = {f->node, f->nodes};
    size_t paths;
    const char **path = paths_list(all, &paths), **sorted = NULL;
    *count = 0;
    for (enum likeness likeness = 0; likeness < LIKENESSES; likeness++) {
        if (likeness == ALL_EQUAL)
            *differing = *count;
        for (size_t i = 0; i < paths; i++) {
            if (likeness_of(all, path[i]) == likeness)
                *ARRAY_ADD(sorted, *count) = path[i];
        }
    }
    free(path);
    return sorted;
}

/* With LIKENESSES, it prints all rows. */
static void table_print(struct columns all, const char *heading, enum likeness wanted, bool color)
{
    struct text_table *t = NULL;
    size_t paths;
    const char **path = paths_list(all, &paths);
    const size_t columns = wanted == ALL_EQUAL ? 1 : all.count;
    for (size_t i = 0; i < paths; i++) {
        if (wanted != LIKENESSES && likeness_of(all, path[i]) != wanted)
            continue;
        if (!t) {
            putchar('\n');
            t = text_table_create(1 + columns, 0, color, stdout);
            text_table_put(t, heading, false);
            for (size_t k = 0; k < columns; k++)
                text_table_put(t, columns < all.count ? "all" : all.column[k].name, false);
        }
        text_table_put(t, path[i], false);
        for (size_t k = 0; k < columns; k++) {
            const struct outline_row *r = outline_row_find(&all.column[k], path[i]);
            char *value = r ? text_visible(r->value, strlen(r->value), VALUE_WIDTH) : xstrdup("-");
            text_table_put(t, value, false);
            free(value);
        }
    }
    if (t)
        text_table_finish(t);
    free(path);
}

static bool tables_are_equal(const struct outline_row *a, const struct outline_row *b)
{
    if (!b || a->elements != b->elements)
        return false;
    for (size_t i = 0; i < a->elements; i++) {
        const struct field_outline *one = &a->element[i], *other = &b->element[i];
        if (!text_is(one->name, other->name) || one->rows != other->rows)
            return false;
        for (size_t k = 0; k < one->rows; k++) {
            if (!rows_are_equal(&one->row[k], outline_row_find(other, one->row[k].path)))
                return false;
        }
    }
    return true;
}

/* Nodes with equal tables share one. */
static void collection_print(const struct node_fields *f, size_t node, const struct outline_row *r, bool color)
{
    for (size_t i = 0; i < node; i++) {
        if (tables_are_equal(r, outline_row_find(&f->node[i], r->path)))
            return;
    }

    char *heading = NULL;
    size_t size;
    FILE *out = xopen_memstream(&heading, &size);
    fprintf(out, "%s of", r->path);
    for (size_t i = node; i < f->nodes; i++) {
        if (tables_are_equal(r, outline_row_find(&f->node[i], r->path)))
            fprintf(out, "%s %s", i > node ? "," : "", f->node[i].name);
    }
    fclose(out);
    table_print((struct columns){r->element, r->elements}, heading, LIKENESSES, color);
    free(heading);
}

void node_fields_print(const struct node_fields *f, bool color)
{
    static const char *const headings[LIKENESSES] = {"one differs", "several differ", "equal as shown"};
    const struct columns all = {f->node, f->nodes};
    fputs("\nThe fields of ", stdout);
    text_plain(*f->name ? f->name : "the node", stdout); /* A struct may have no name. */
    puts(":");
    for (enum likeness likeness = 0; likeness < LIKENESSES; likeness++)
        table_print(all, f->nodes > 1 ? headings[likeness] : "field", likeness, color);

    size_t paths;
    const char **path = paths_list(all, &paths);
    for (size_t i = 0; i < paths; i++) {
        for (size_t node = 0; node < f->nodes; node++) {
            const struct outline_row *r = outline_row_find(&f->node[node], path[i]);
            if (r && r->elements)
                collection_print(f, node, r, color);
        }
    }
    free(path);

    putchar('\n');
    for (size_t i = 0; i < f->unreads; i++) {
        fputs("DRD did not find the struct of ", stdout);
        text_plain(f->unread[i], stdout);
        puts(".");
    }
    if (f->node->hidden)
        printf("Clocks, locks, channels and the like are left out (%zu of the first node).\n", f->node->hidden);
    if (f->node->has_bare_pointers)
        puts("A pointer shows only the first element there, even if that memory was freed.");
    puts("To open a {...}, name its field after --fields.");
}

/* ---- JSON ---- */

static void outline_json(const struct field_outline *o, struct json_writer *j)
{
    jw_object(j);
    jw_put_string(j, "name", o->name);
    jw_put_uint(j, "hidden", o->hidden);
    jw_put_array(j, "fields");
    for (size_t i = 0; i < o->rows; i++) {
        const struct outline_row *r = &o->row[i];
        jw_object(j);
        jw_put_string(j, "path", r->path);
        jw_put_string(j, "value", r->value);
        jw_put_array(j, "elements");
        for (size_t k = 0; k < r->elements; k++)
            outline_json(&r->element[k], j);
        jw_end(j);
        jw_end(j);
    }
    jw_end(j);
    jw_end(j);
}

void node_fields_json(const struct node_fields *f, struct json_writer *j)
{
    jw_put_object(j, "own_fields");
    jw_put_string(j, "of", f->name);
    jw_put_array(j, "nodes");
    for (size_t i = 0; i < f->nodes; i++)
        outline_json(&f->node[i], j);
    jw_end(j);
    jw_put_array(j, "unread");
    for (size_t i = 0; i < f->unreads; i++)
        jw_string(j, f->unread[i]);
    jw_end(j);
    jw_end(j);
}
