/* Any bytes as a probe file, which a run from elsewhere may carry. Each expression that parses is also evaluated. */
#include <stdlib.h>

#include "probe/file.h"
#include "util/alloc.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

/* The first letter of a name chooses its type. */
static bool name_find(void *context, struct reader *r, const char *name, struct value *out)
{
    struct type *const types[] = {&type_int, &type_uint, &type_bool, &type_float};
    (void)context;
    if (*name == 's')
        *out = value_string(r, name, 1);
    else
        *out = value_number(r, types[*name & 3], (uint64_t)name[1]);
    return *name != 'z' || reader_fails(r, PROBLEM_NAME, NULL);
}

static size_t nothing_read(void *context, uint64_t address, void *to, size_t size)
{
    (void)context, (void)address, (void)to, (void)size;
    return 0;
}

static void block_evaluate(const struct probe_block *b, struct reader *r)
{
    const struct expr_scope scope = {name_find, .context = NULL};
    for (const struct statement *s = b->statement; s && s < b->statement + b->statements; s++) {
        struct value v;
        bool holds;
        for (size_t i = 0; i < PARTS; i++) {
            if (s->value[i])
                expr_eval(s->value[i], r, &scope, &v);
        }
        if (s->condition)
            expr_truth(s->condition, r, &scope, &holds);
        reader_reset(r);
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static struct types types;
    static struct reader reader = {.types = &types};
    struct drd_error e = {0};
    char *text = xstrndup((const char *)data, size);
    struct probe_file *f = probe_file_parse("fuzz.probes", text, &e);
    if (!f && !*e.message)
        abort();

    for (int round = 0; f && round < 2; round++) {
        reader.read = round ? nothing_read : NULL;
        block_evaluate(&f->node, &reader);
        for (size_t i = 0; i < f->places; i++)
            block_evaluate(&f->place[i], &reader);
    }
    probe_file_free(f);
    free(text);
    return 0;
}
