#include "fields/outline.h"

#include <dwarf.h>
#include <stdlib.h>

#include "code/constants.h"
#include "fields/changes.h"
#include "states/image.h"
#include "util/alloc.h"
#include "util/secret_value.h"
#include "util/text.h"

#define POINTERS_MOST 3
#define LABELS_MOST 16
#define POINTED_ROWS_MOST 24 /* A larger struct behind a pointer is mostly the node's owner, or its settings. */
#define ELEMENTS_SHOWN 5
#define NUMBERS_SHOWN 16

struct lister {
    const struct field_scope *scope;
    const struct homes *homes;
    struct field_outline *out;
    struct label label[LABELS_MOST];
    size_t labels;
    unsigned pointers; /* that were followed to here */
    bool is_in_table;
    bool has_met_home;
};

static void rows_drop(struct field_outline *o, size_t kept)
{
    while (o->rows > kept) {
        struct outline_row *r = &o->row[--o->rows];
        for (size_t i = 0; i < r->elements; i++)
            field_outline_fini(&r->element[i]);
        free(r->element);
    }
}

void field_outline_fini(struct field_outline *o)
{
    rows_drop(o, 0);
    free(o->row);
    o->row = NULL;
}

/* ---- single values ---- */

/* The only field that has a size, or NULL. */
static const struct item *only_child(const struct item *record)
{
    const struct item *found = NULL;
    for (size_t i = 0; i < record->count; i++) {
        if (!record->child[i].type || !record->child[i].type->size)
            continue;
        if (found)
            return NULL;
        found = &record->child[i];
    }
    return found;
}

/* The source does not name the inside of an atomic, a lock, a newtype or a `Some`. */
static const struct item *unwrapped(const struct item *item)
{
    while (item->shape == ITEM_RECORD && item->type && item->type->kind == TYPE_STRUCT) {
        const struct item *inner = only_child(item);
        const bool is_tuple = inner && text_is(inner->label.text, "__0");
        const bool is_wrapper = is_tuple || value_content(value_at(item->type, 0)).type != item->type;
        if (!inner || !is_wrapper || (item->is_variant && !text_is(item->type->name, "Some")))
            break;
        item = inner;
    }
    return item;
}

static bool is_collection(const struct item *item)
{
    return item->shape > ITEM_RECORD || (item->shape == ITEM_RECORD && item->type && item->type->kind == TYPE_ARRAY);
}

static void single_text(struct lister *l, const struct item *item, char out[SAMPLE_TEXT])
{
    item = unwrapped(item_follow(item));
    const struct type *t = item->type ?: &type_opaque;
    if (item->shape == ITEM_NUMBER && (t->kind == TYPE_INT || t->kind == TYPE_UINT) && t->size <= sizeof item->number)
        integer_text(l->scope->code, t, item->number, out, SAMPLE_TEXT);
    else if (item->is_variant)
        text_copy(t->name, out, SAMPLE_TEXT);
    else if (item->shape == ITEM_RECORD || item->shape == ITEM_OPAQUE)
        text_copy("{...}", out, SAMPLE_TEXT);
    else
        item_text(item, &(struct path){l->label, l->labels}, l->scope->run.store, out, SAMPLE_TEXT);
}

static struct outline_row *row_add(struct lister *l, const struct item *item)
{
    struct outline_row *r = ARRAY_ADD(l->out->row, l->out->rows);
    *r = (struct outline_row){.path = "value", .digest = item->shape == ITEM_TEXT ? item_digest(item) : 0};
    if (l->labels)
        path_text(&(struct path){l->label, l->labels}, l->scope->run.store, r->path, sizeof r->path);
    single_text(l, item, r->value);
    return r;
}

/* ---- collections ---- */

static void item_list(struct lister *l, const struct item *item);

/* With its brackets. The collection's name decides whether a key is masked. */
static void key_text(const struct lister *l, const struct item *element, char out[FIELD_PATH_TEXT])
{
    char path[FIELD_PATH_TEXT];
    struct label label[] = {l->labels ? l->label[l->labels - 1] : (struct label){"", 0, LABEL_FIELD}, element->label};
    path_text(&(struct path){label, 2}, l->scope->run.store, path, sizeof path);
    text_copy(strchr(path, '[') ?: path, out, FIELD_PATH_TEXT);
}

static void table_add(struct lister *l, struct outline_row *r, const struct item *all)
{
    for (size_t i = all->count > ELEMENTS_SHOWN ? all->count - ELEMENTS_SHOWN : 0; i < all->count; i++) {
        struct lister inner = {l->scope, l->homes, ARRAY_ADD(r->element, r->elements), .is_in_table = true};
        *inner.out = (struct field_outline){0};
        key_text(l, &all->child[i], inner.out->name);
        item_list(&inner, &all->child[i]);
        l->has_met_home |= inner.has_met_home;
    }
}

/* False: they do not fit. */
static bool singles_text(struct lister *l, const struct item *all, char out[SAMPLE_TEXT])
{
    size_t used = 0;
    for (size_t i = 0; i < all->count && used < SAMPLE_TEXT; i++) {
        const struct item *element = &all->child[i];
        const bool is_table = all->shape == ITEM_TABLE;
        const bool is_set = is_table && ((all->type && all->type->is_set) || (element->type && !element->type->size));
        char key[FIELD_PATH_TEXT] = "[]";
        char value[SAMPLE_TEXT] = "";
        if (is_table)
            key_text(l, element, key);
        l->label[l->labels++] = element->label;
        if (!is_set)
            single_text(l, element, value);
        l->labels--;
        used += (size_t)snprintf(out + used, SAMPLE_TEXT - used, "%s%.*s%s%s%s", i ? " " : "[", (int)strlen(key) - 2,
                                 key + 1, is_table && !is_set ? ":" : "", value, i + 1 == all->count ? "]" : "");
    }
    return used < SAMPLE_TEXT;
}

static int by_key(const void *a, const void *b)
{
    return strverscmp(((const struct item *)a)->label.text, ((const struct item *)b)->label.text);
}

static void collection_list(struct lister *l, const struct item *all)
{
    if (all->shape == ITEM_TABLE && all->count) /* An image has 10 before 9. */
        qsort(all->child, all->count, sizeof *all->child, by_key);

    bool has_structs = false;
    bool has_singles = false;
    for (size_t i = 0; i < all->count; i++) {
        const struct item *element = unwrapped(item_follow(&all->child[i]));
        has_structs |= item_has_fields(element);
        has_singles |= element->shape != ITEM_OPAQUE && !is_collection(element);
    }

    struct outline_row *r = row_add(l, all);
    if (has_structs && !l->is_in_table)
        table_add(l, r, all);
    if (has_structs || !has_singles || all->count > NUMBERS_SHOWN || !singles_text(l, all, r->value))
        item_text(&(struct item){.shape = ITEM_SEQUENCE, .count = all->count}, NULL, NULL, r->value, sizeof r->value);
    else if (strstr(r->value, SECRET_MASKED))
        r->digest = item_digest(all);
}

/* ---- structs ---- */

static bool has_tag(const struct item *item, int tag)
{
    struct type *t = item->type;
    return t && t->die.addr && dwarf_tag(&t->die) == tag;
}

/* C does not say which member of a union is in use, so they are folded. */
static void record_list(struct lister *l, const struct item *record)
{
    if (record->is_variant)
        row_add(l, record);
    for (const struct item *field = record->child; field < record->child + record->count; field++) {
        const size_t labels = l->labels;
        if (field->label.length)
            l->label[l->labels++] = field->label;
        if (has_tag(record, DW_TAG_union_type))
            row_add(l, &(struct item){.shape = ITEM_OPAQUE});
        else
            item_list(l, field);
        l->labels = labels;
    }
}

static bool is_home(const struct lister *l, const struct item *target)
{
    for (size_t i = 0; i < l->homes->count; i++) {
        if (target->address == l->homes->home[i].address)
            return true;
    }
    return false;
}

/* A pointer that leads back to a node is to its owner, or to a peer. */
static void pointer_list(struct lister *l, const struct item *target)
{
    const struct field_outline before = *l->out;
    const bool had_met_home = l->has_met_home;
    l->has_met_home = is_home(l, target);
    const bool is_of_library = l->labels && item_has_fields(target) && type_is_of_go_library(target->type);
    const bool is_closed = l->has_met_home || is_of_library || target->shape == ITEM_OPAQUE;
    if (!is_closed && l->pointers < POINTERS_MOST) {
        l->pointers++;
        item_list(l, target);
        l->pointers--;
    }

    const size_t rows = l->out->rows - before.rows;
    if (!rows || (l->labels && (l->has_met_home || rows > POINTED_ROWS_MOST))) {
        rows_drop(l->out, before.rows);
        l->out->hidden = before.hidden;
        row_add(l, &(struct item){.shape = ITEM_OPAQUE});
    }
    l->out->has_bare_pointers |= rows && !code_program(l->scope->code)->go && !(target->type && target->type->is_rust);
    l->has_met_home |= had_met_home;
}

static void item_list(struct lister *l, const struct item *item)
{
    item = unwrapped(item);
    const bool is_function = item->shape == ITEM_POINTER && has_tag(item->child, DW_TAG_subroutine_type);
    const bool is_no_data = item->shape == ITEM_OPAQUE || item->shape == ITEM_TIME || is_function;
    if (is_no_data || l->labels + 1 >= LABELS_MOST)
        l->out->hidden++;
    else if (item->shape == ITEM_POINTER)
        pointer_list(l, item->child);
    else if (is_collection(item))
        collection_list(l, item);
    else if (item->shape == ITEM_RECORD)
        record_list(l, item);
    else
        row_add(l, item);
}

/* A row's path begins at its outline, so the names before that are added here. Rows that differed still differ. */
static void secrets_hide(struct field_outline *o, const char *outer)
{
    for (size_t i = 0; i < o->rows; i++) {
        struct outline_row *r = &o->row[i];
        char *path = xasprintf("%s.%s", outer, r->path);
        r->digest = map_pair_key(r->digest, map_text_key(r->value));
        secret_value_hide(path, r->value, sizeof r->value);
        for (size_t k = 0; k < r->elements; k++) {
            struct field_outline *element = &r->element[k];
            char *inner = xasprintf("%s%s", path, element->name);
            secrets_hide(element, inner);
            free(inner);
            if (strlen(element->name) >= SECRET_KEY_LEAST + strlen("[\"\"]"))
                secret_value_hide(path, element->name, sizeof element->name);
        }
        free(path);
    }
}

static void home_list(struct lister *l, struct reader *r, const struct home *home)
{
    struct value v = value_at(home->type, home->address);
    struct image *image = NULL;
    const bool exists = field_path_follow(&l->homes->path, r, r, &v) &&
                        (v.type->kind == TYPE_VARIANT || value_is_text(v) || value_settle(r, v, &v));
    for (unsigned pointers = POINTERS_MOST; exists && pointers && !image; pointers--)
        image = image_take_near(r, v, pointers);
    if (image)
        item_list(l, &image->root);
    else if (exists)
        text_copy("<too large>", row_add(l, &(struct item){0})->value, SAMPLE_TEXT);
    image_free(image);
    reader_reset(r);

    char *path = homes_field_path(l->homes);
    secrets_hide(l->out, path);
    free(path);
}

bool field_outlines_read(struct field_outline *out, const struct field_scope *scope, const struct homes *homes,
                         const struct tracer_visit *visit, struct drd_error *e)
{
    struct inspector *in = field_replay_open(scope, false, e);
    if (!in)
        return false;

    const struct tracer_stop *stop =
        visit->number ? tracer_goto_visit(in->tracer, visit, e) : tracer_goto(in->tracer, scope->until, e);
    const bool is_there = stop && (stop->reason != TRACER_DIVERGED ||
                                   error_set(e, DRD_EXIT_CANNOT, "the replay diverged: %s", stop->what));
    struct reader *r = xmalloc(sizeof *r);
    *r = (struct reader){&code_program(scope->code)->types, tracer_reader, in->tracer, .store = scope->run.store};
    for (size_t i = 0; is_there && i < homes->count; i++)
        home_list(&(struct lister){scope, homes, .out = &out[i]}, r, &homes->home[i]);
    free(r);
    inspector_close(in);
    return is_there;
}
