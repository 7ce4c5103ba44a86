#include "probe/table.h"

#include <stdlib.h>

#include "util/alloc.h"
#include "util/text.h"
#include "values/rust_value.h"

#define BYTES_MOST (32u << 20) /* Later rows are dropped. */
#define DELIVERIES_ENOUGH 100  /* A guess reads each value in about five ways that fit, so these are 20 entries. */

static int64_t text_read(struct table *t, struct reader *r, struct value v)
{
    struct buffer printed = {0};
    value_text(r, v, TABLE_TEXT, &printed);
    buffer_add(&printed, "", 1);
    struct table_text text = {.hash = map_key(printed.data, printed.length) >> 1};
    text_copy((const char *)printed.data, text.text, sizeof text.text);
    free(printed.data);
    if (text_is(text.text, "\"\""))
        return TABLE_MISSING;

    if (!map_get(&t->has_text, text.hash)) {
        map_put(&t->has_text, text.hash, t);
        buffer_add(&t->texts, &text, sizeof text);
    }
    return (int64_t)text.hash;
}

static int64_t column_read(struct table *t, const struct expr *x, struct action *a)
{
    struct reader *r = a->hit->reader;
    struct value v;
    uint64_t number;
    bool is_signed;
    if (!expr_eval(x, r, &a->scope, &v) || !value_followed(r, v, &v))
        return TABLE_MISSING;
    v = value_uuid_as_text(r, rust_name_of(r, v));
    return !value_is_text(v) && value_integer(r, v, &number, &is_signed) ? (int64_t)number : text_read(t, r, v);
}

static int64_t life_index(const struct action *a)
{
    size_t i = 0;
    while (a->nodes->life[i] != a->life)
        i++;
    return (int64_t)i;
}

void table_add(void *table, struct action *a)
{
    struct table *t = table;
    const struct probe_block *node = &a->file->node;
    int64_t *latest = map_get(&t->latest, (uintptr_t)a->life);
    bool has_changed = !latest;
    if (t->rows.length > BYTES_MOST)
        return;
    if (!latest) {
        latest = xcalloc(node->statements + 1, sizeof *latest);
        latest[0] = life_index(a);
        map_put(&t->latest, (uintptr_t)a->life, latest);
    }

    size_t count = 1;
    for (const struct statement *s = node->statement; s < node->statement + node->statements; s++) {
        if (s->word != WORD_let)
            continue;
        const int64_t value = column_read(t, s->value[0], a);
        has_changed |= value != latest[count];
        latest[count++] = value;
    }
    if (has_changed)
        buffer_add(&t->rows, latest, count * sizeof *latest);
}

void table_delivery_add(struct table *t, const struct action *a, struct table_delivery d)
{
    d.life = (uint64_t)life_index(a);
    buffer_add(&t->deliveries, &d, sizeof d);
    const bool is_held = d.digest && (d.digest == d.held[0] || d.digest == d.held[1]);
    t->committed[d.is_leader] += is_held && d.index - 1 <= d.commit;
}

bool table_has_enough(const struct table *t)
{
    const bool has_both = t->committed[0] >= DELIVERIES_ENOUGH && t->committed[1] >= DELIVERIES_ENOUGH;
    const bool is_full = t->bytes_enough && t->rows.length + t->deliveries.length >= t->bytes_enough;
    return has_both || is_full || t->deliveries.length > BYTES_MOST;
}

void table_fini(struct table *t)
{
    free(t->deliveries.data);
    free(t->rows.data);
    free(t->texts.data);
    map_free(&t->latest);
    map_fini(&t->has_text);
}
