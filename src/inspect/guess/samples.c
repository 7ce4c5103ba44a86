#include "guess/samples.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "util/alloc.h"
#include "util/text.h"

struct samples *samples_create(const struct layout *l)
{
    struct samples *s = xcalloc(1, sizeof *s);
    s->layout = l;
    s->end = &s->first;
    s->columns = l->fields + LOG_COLUMNS;
    return s;
}

void samples_destroy(struct samples *s)
{
    for (struct sample *x = s->first, *next; x; x = next) {
        next = x->next;
        free((void *)x->value);
        free(x);
    }
    map_free(&s->texts);
    free(s);
}

/* An empty string is missing. */
static void entry_column_write(const struct layout_field *log, int element, const char *name, FILE *out)
{
    if (log && name)
        fprintf(out, "    let column = %s[%d].%s\n", log->path, element, name);
    else
        fputs("    let column = \"\"\n", out);
}

void samples_columns_write(const struct layout *l, FILE *out)
{
    for (const struct layout_field *f = l->field; f < l->field + l->fields; f++)
        fprintf(out, "    let column = %s%s\n", f->kind == FIELD_OPTIONAL ? "*" : "",
                f->kind <= FIELD_RECORD ? f->path : "\"\"");

    const struct layout_field *log = layout_find(l, MEANS_LOG);
    if (log)
        fprintf(out, "    let column = len(%s)\n", log->path);
    else
        entry_column_write(NULL, 0, NULL, out);
    entry_column_write(log, 0, l->entry_term, out);
    entry_column_write(log, -1, l->entry_term, out);
    for (size_t i = 0; i < 2 * LAYOUT_INDEXES; i++)
        entry_column_write(log, i < LAYOUT_INDEXES ? 0 : -1, l->entry_index[i % LAYOUT_INDEXES], out);
}

const struct sample *sample_add(struct samples *s, const int64_t *value, const struct sample *previous,
                                uint64_t cluster, uint64_t process)
{
    struct sample *x = xmalloc(sizeof *x);
    *x = (struct sample){
        xmemdup(value, s->columns * sizeof *value), previous, previous ? previous->first : x, NULL, cluster, process};
    *s->end = x;
    s->end = &x->next;
    s->values += s->columns;
    return x;
}

void samples_add(struct samples *s, const struct table *t, const struct nodes *n)
{
    const struct table_text *text = (const void *)t->texts.data;
    for (size_t i = 0; i < t->texts.length / sizeof *text; i++) {
        if (!map_get(&s->texts, text[i].hash))
            map_put(&s->texts, text[i].hash, xstrndup(text[i].text, LEARNED_VALUE));
    }

    const struct sample **latest = xcalloc(n->lives + 1, sizeof *latest);
    const size_t rows = t->rows.length / ((s->columns + 1) * sizeof(int64_t));
    s->runs++;
    for (size_t i = 0; i < rows && s->values <= VALUES_MOST; i++) {
        const int64_t *row = (const int64_t *)(const void *)t->rows.data + i * (s->columns + 1);
        if ((uint64_t)row[0] >= n->lives)
            continue;
        const struct life *l = n->life[row[0]];
        const uint64_t cluster = map_text_key(life_cluster_name(l)) + l->process->number + ((uint64_t)s->runs << 32);
        latest[row[0]] = sample_add(s, row + 1, latest[row[0]], cluster, cluster);
    }
    free(latest);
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
