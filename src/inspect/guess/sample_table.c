/* Samples of a Go or Rust node, from the table that a probe file fills in a replay. */
#include <assert.h>
#include <stdlib.h>

#include "guess/draft.h"
#include "meaning/samples.h"
#include "util/alloc.h"

/* NOLINTNEXTLINE(misc-redundant-expression) */
static_assert(TABLE_MISSING == MISSING, "A table's values become samples unchanged.");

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
