#include "meaning/samples.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "util/alloc.h"
#include "util/text.h"

struct samples *samples_create(struct layout *l)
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

void samples_texts_copy(struct samples *s, const struct map *texts)
{
    for (size_t i = 0; i < texts->capacity; i++) {
        if (texts->slot[i].value)
            map_put(&s->texts, texts->slot[i].key, xstrdup(texts->slot[i].value));
    }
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
