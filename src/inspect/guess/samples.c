#include "guess/samples.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "probe/rust_value.h"
#include "util/alloc.h"
#include "util/text.h"

static struct expr *column_parse(char *text)
{
    const char *at = text;
    struct expr *x = expr_parse(&at, NULL);
    free(text);
    return x;
}

struct samples *samples_create(const struct layout *l)
{
    struct samples *s = xcalloc(1, sizeof *s);
    s->layout = l;
    s->end = &s->first;
    s->columns = l->fields + LOG_COLUMNS;
    for (size_t i = 0; i < l->fields; i++) {
        const struct layout_field *f = &l->field[i];
        if (f->kind <= FIELD_RECORD)
            s->column[i] = column_parse(xasprintf("%s%s", f->kind == FIELD_OPTIONAL ? "*" : "", f->path));
    }

    const struct layout_field *log = layout_find(l, MEANS_LOG);
    struct expr **column = s->column + l->fields;
    if (log) {
        column[LENGTH] = column_parse(xasprintf("len(%s)", log->path));
        column[FIRST_TERM] = column_parse(xasprintf("%s[0].%s", log->path, l->entry_term));
        column[LAST_TERM] = column_parse(xasprintf("%s[-1].%s", log->path, l->entry_term));
    }
    for (size_t i = 0; log && i < LAYOUT_INDEXES && l->entry_index[i]; i++) {
        column[FIRST_INDEX + i] = column_parse(xasprintf("%s[0].%s", log->path, l->entry_index[i]));
        column[LAST_INDEX + i] = column_parse(xasprintf("%s[-1].%s", log->path, l->entry_index[i]));
    }
    return s;
}

void samples_destroy(struct samples *s)
{
    for (size_t i = 0; i < s->columns; i++)
        expr_free(s->column[i]);
    for (struct sample *x = s->first, *next; x; x = next) {
        next = x->next;
        free((void *)x->value);
        free(x);
    }
    map_free(&s->texts);
    map_fini(&s->latest);
    free(s);
}

void samples_next_run(struct samples *s)
{
    map_fini(&s->latest);
    s->latest = (struct map){0};
    s->runs++;
}

static int64_t column_read(struct samples *s, const struct expr *x, struct action *a)
{
    struct reader *r = a->hit->reader;
    struct value v;
    uint64_t number;
    bool is_signed;
    if (!x || !expr_eval(x, r, &a->scope, &v) || !value_followed(r, v, &v))
        return MISSING;
    v = rust_name_of(r, v);
    if (!value_is_text(v) && value_integer(r, v, &number, &is_signed))
        return (int64_t)number;

    struct buffer text = {0};
    value_text(r, v, LEARNED_VALUE, &text);
    buffer_add(&text, "", 1);
    const char *printed = (const char *)text.data;
    const uint64_t hash = map_key(printed, text.length) >> 1;
    const bool is_empty = text_is(printed, "\"\"");
    if (!map_get(&s->texts, hash))
        map_put(&s->texts, hash, xstrndup(printed, LEARNED_VALUE));
    free(text.data);
    return is_empty ? MISSING : (int64_t)hash;
}

void samples_add(void *samples, struct action *a)
{
    struct samples *s = samples;
    const struct sample *previous = map_get(&s->latest, (uintptr_t)a->life);
    int64_t value[LAYOUT_FIELDS + LOG_COLUMNS];
    if (s->values > VALUES_MOST)
        return;
    for (size_t i = 0; i < s->columns; i++)
        value[i] = column_read(s, s->column[i], a);
    if (previous && !memcmp(previous->value, value, s->columns * sizeof *value))
        return;

    struct sample *x = xmalloc(sizeof *x);
    *x = (struct sample){xmemdup(value, s->columns * sizeof *value), previous, previous ? previous->first : x, NULL,
                         map_key(life_cluster_name(a->life), strlen(life_cluster_name(a->life))) +
                             a->life->process->number + ((uint64_t)s->runs << 32)};
    *s->end = x;
    s->end = &x->next;
    s->values += s->columns;
    map_put(&s->latest, (uintptr_t)a->life, x);
}

void learned_value_write(const struct samples *s, int64_t value, char out[LEARNED_VALUE])
{
    const char *text = map_get(&s->texts, (uint64_t)value);
    *out = 0;
    if (text && *text == '"' && strlen(text) < LEARNED_VALUE)
        text_copy(text, out, LEARNED_VALUE);
    else if (!text && value != MISSING)
        snprintf(out, LEARNED_VALUE, "%" PRId64, value);
}

void tally_add(struct tally *t, int64_t value, long points)
{
    size_t i = 0;
    while (i < t->count && t->value[i] != value)
        i++;
    if (i == TALLY_MOST)
        return;
    t->count += i == t->count;
    t->value[i] = value;
    t->points[i] += points;
}

int64_t tally_best(const struct tally *t)
{
    int64_t best = MISSING;
    long most = 0;
    for (size_t i = 0; i < t->count; i++) {
        if (t->points[i] > most) {
            most = t->points[i];
            best = t->value[i];
        }
    }
    return best;
}
