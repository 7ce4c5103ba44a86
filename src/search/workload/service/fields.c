#include "workload/service/fields.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#include "util/alloc.h"
#include "util/text.h"

#define FIELDS_MOST 200

/* Dates, addresses, UUIDs and base64 are one word. A byte outside ASCII counts as a letter. */
static size_t word_length(const char *at)
{
    size_t length = 0;
    bool has_digit = false;
    for (; at[length]; length++) {
        const unsigned char c = (unsigned char)at[length];
        const bool is_inner_colon = c == ':' && has_digit && isdigit((unsigned char)at[length + 1]);
        if (!isalnum(c) && isascii(c) && !strchr("+/_-.", c) && !is_inner_colon)
            break;
        has_digit |= isdigit(c) != 0;
    }
    return length;
}

/* As in `"name":`, `name:` and `name=1`. The padding of base64 has no value after it. */
static bool is_label(const char *word, const char *after)
{
    if (strpbrk(word, "0123456789"))
        return false;
    if (*after == '=')
        return word_length(after + 1 + (after[1] == '"')) > 0;
    return after[strspn(after, "\"' ")] == ':';
}

struct fields fields_read(const char *text)
{
    struct fields all = {0};
    struct field f = {.label = ""};
    while (*text && all.count < FIELDS_MOST) {
        const size_t length = word_length(text);
        if (!length) {
            text++;
            continue;
        }
        f.word = xstrndup(text, length);
        text += length;
        f.ordinal = is_label(f.word, text) ? 0 : f.ordinal + 1;
        f.label = f.ordinal ? f.label : f.word;
        *ARRAY_ADD(all.item, all.count) = f;
    }
    if (*text) /* The rest may have the error. */
        *ARRAY_ADD(all.item, all.count) = (struct field){.label = "", .word = xstrdup(text)};
    return all;
}

void fields_fini(struct fields *f)
{
    for (size_t i = 0; i < f->count; i++)
        free(f->item[i].word);
    free(f->item);
    *f = (struct fields){0};
}

bool field_shares_place(const struct field *a, const struct field *b)
{
    return a->ordinal == b->ordinal && text_is(a->label, b->label);
}

const struct field *fields_at(const struct fields *all, const struct field *place)
{
    for (size_t i = 0; i < all->count; i++) {
        if (field_shares_place(&all->item[i], place))
            return &all->item[i];
    }
    return NULL;
}

bool fields_have(const struct fields *all, const struct field *f)
{
    for (size_t i = 0; i < all->count; i++) {
        if (field_shares_place(&all->item[i], f) && text_is(all->item[i].word, f->word))
            return true;
    }
    return false;
}
