/* Paths into an image, and the text of paths and values. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "states/image.h"
#include "store/mask.h"
#include "util/alloc.h"
#include "util/search.h"
#include "util/secret_value.h"
#include "util/text.h"

#define POINTERS_MOST 16
#define DIGEST_DEPTH 8
#define QUOTED_MOST 64   /* bytes of output for a key */
#define MASKED_MOST 4096 /* bytes of a text that are searched for secrets; far fewer are shown */

int label_compare(const struct label *a, const struct label *b)
{
    const int order = a->text && b->text ? memcmp(a->text, b->text, a->length < b->length ? a->length : b->length) : 0;
    if (order || a->length != b->length)
        return order ? order : NUMBER_ORDER(a->length, b->length);
    return (int)a->kind - (int)b->kind;
}

void path_copy(struct path *to, const struct path *from, size_t labels, struct arena *a)
{
    *to = (struct path){arena_copy(a, from->label, labels * sizeof *from->label), labels};
    for (struct label *l = to->label; l < to->label + labels; l++)
        l->text = l->text ? arena_copy(a, l->text, l->length) : NULL;
}

const struct item *item_follow(const struct item *item)
{
    for (int i = 0; i < POINTERS_MOST && item->shape == ITEM_POINTER; i++)
        item = item->child;
    return item;
}

const struct item *item_settle(const struct item *item)
{
    const struct item *target = item_follow(item);
    return target->shape == ITEM_RECORD ? item : target;
}

static int by_label(const void *label, const void *item)
{
    return label_compare(label, &((const struct item *)item)->label);
}

static const struct item *child_find(const struct item *parent, const struct label *label)
{
    if (parent->shape < ITEM_RECORD || !parent->count)
        return NULL;
    if (parent->shape == ITEM_TABLE)
        return bsearch(label, parent->child, parent->count, sizeof *parent->child, by_label);
    if (label->kind == LABEL_POSITION)
        return label->length < parent->count ? &parent->child[label->length] : NULL;
    for (size_t i = 0; i < parent->count; i++) {
        if (!label_compare(label, &parent->child[i].label))
            return &parent->child[i];
    }
    return NULL;
}

const struct item *item_find(const struct item *root, const struct path *path)
{
    for (size_t i = 0; root && i < path->labels; i++)
        root = child_find(item_follow(root), &path->label[i]);
    return root;
}

bool item_is_empty(const struct item *item)
{
    const bool has_elements = item->shape == ITEM_TEXT || item->shape >= ITEM_SEQUENCE;
    return item->shape == ITEM_NIL || (has_elements && !item->count);
}

static uint64_t digest_below(const struct item *item, int depth)
{
    uint64_t digest[3] = {item->shape, item->count};
    if (item->shape == ITEM_NUMBER || item->shape == ITEM_TIME)
        digest[2] = item->number;
    else if (item->shape == ITEM_TEXT)
        digest[2] = map_key(item->text, item->count);
    else if (item->shape == ITEM_POINTER && depth)
        digest[2] = digest_below(item->child, depth / 2);
    for (size_t i = 0; item->shape >= ITEM_RECORD && depth && i < item->count; i++) {
        const struct label *label = &item->child[i].label;
        digest[1] = label->text ? map_key(label->text, label->length) : i;
        digest[2] = map_key(digest, sizeof digest) + digest_below(&item->child[i], depth - 1);
    }
    return map_key(digest, sizeof digest);
}

uint64_t item_digest(const struct item *item)
{
    return item ? digest_below(item, DIGEST_DEPTH) : 0;
}

/* ---- text ---- */

static bool is_secret_label(const struct label *label)
{
    return label->text && secret_is_name(label->text, label->length);
}

static bool is_secret_path(const struct path *path)
{
    for (size_t i = 0; path && i < path->labels; i++) {
        if (is_secret_label(&path->label[i]))
            return true;
    }
    return false;
}

/* Masks before it cuts, since a part of a secret would not be recognized. To be freed. */
static char *masked_copy(const char *text, size_t length, struct store *s)
{
    char *copy = memcpy(xcalloc(length + 1, 1), text, length);
    if (s)
        mask_bytes(s, copy, length);
    secret_text_hide(copy, length < MASKED_MOST ? length : MASKED_MOST);
    return copy;
}

static void label_print(const struct label *label, bool is_first, bool is_secret, struct store *s, FILE *out)
{
    char quoted[QUOTED_MOST];
    if (label->kind == LABEL_POSITION) {
        fprintf(out, "[%" PRIu32 "]", label->length);
    } else if (label->kind == LABEL_FIELD) {
        fprintf(out, "%s%.*s", is_first ? "" : ".", (int)label->length, label->text);
    } else if (is_secret && label->kind != LABEL_TABLE && label->length >= SECRET_KEY_LEAST) {
        fputs("[" SECRET_MASKED "]", out);
    } else {
        char *text = masked_copy(label->text, label->length, s);
        fprintf(out, "[%.*s]", QUOTED_MOST,
                label->kind == LABEL_KEY ? text : text_quote(text, label->length, quoted, sizeof quoted));
        free(text);
    }
}

void path_text(const struct path *path, struct store *s, char *out, size_t size)
{
    char *text = NULL;
    size_t length;
    FILE *stream = xopen_memstream(&text, &length);
    if (!path->labels || path->label->kind != LABEL_FIELD)
        fputs("state", stream);
    for (size_t i = 0; i < path->labels; i++)
        label_print(&path->label[i], !i, is_secret_path(&(struct path){path->label, i}), s, stream);
    fclose(stream);

    if (length < size) /* A long path keeps both ends. */
        text_copy(text, out, size);
    else
        snprintf(out, size, "%.*s...%s", (int)(size / 2 - 4), text, text + length - size / 2);
    free(text);
}

static void time_text(int64_t ns, char *out, size_t size)
{
    const int64_t fraction = (ns % 1000000000 + 1000000000) % 1000000000;
    const time_t seconds = ns / 1000000000 - (ns % 1000000000 < 0);
    struct tm parts;
    char date[32];
    if (!ns || !gmtime_r(&seconds, &parts) || !strftime(date, sizeof date, "%Y-%m-%d %H:%M:%S", &parts))
        text_copy("the zero time", out, size);
    else
        snprintf(out, size, "%s.%09" PRId64, date, fraction);
}

static void number_text(const struct item *item, char *out, size_t size)
{
    const enum type_kind kind = item->type ? item->type->kind : TYPE_UINT;
    union {
        uint64_t bits;
        float small;
        double large;
    } number = {item->number};
    if (kind == TYPE_BOOL)
        text_copy(item->number ? "true" : "false", out, size);
    else if (kind == TYPE_FLOAT && item->type->size == sizeof number.small)
        snprintf(out, size, "%.9g", (double)number.small);
    else if (kind == TYPE_FLOAT)
        snprintf(out, size, "%.17g", number.large);
    else if (kind == TYPE_INT)
        snprintf(out, size, "%" PRId64, (int64_t)item->number);
    else
        snprintf(out, size, "%" PRIu64, item->number);
}

void item_text(const struct item *item, const struct path *path, struct store *s, char *out, size_t size)
{
    item = item_follow(item);
    if (item->shape == ITEM_NUMBER) {
        char name[MASKED_MOST] = "";
        if (path)
            path_text(path, s, name, sizeof name);
        number_text(item, out, size);
        secret_value_hide(name, out, size);
    } else if (item->shape == ITEM_TIME) {
        time_text((int64_t)item->number, out, size);
    } else if (item->shape == ITEM_TEXT && item->count && is_secret_path(path)) {
        snprintf(out, size, SECRET_MASKED);
    } else if (item->shape == ITEM_TEXT) {
        char *text = masked_copy(item->text, item->count, s);
        text_quote(text, item->count, out, size);
        free(text);
    } else if (item->shape >= ITEM_SEQUENCE) {
        snprintf(out, size, "{%" PRIu32 " element%s}", item->count, text_plural(item->count));
    } else if (item->shape == ITEM_NIL) {
        text_copy("nil", out, size);
    } else { /* Its fields may hold anything, and they do not differ. */
        snprintf(out, size, "%.60s{...}", item->type ? item->type->name : "");
    }
}
