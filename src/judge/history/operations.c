#include "history/operations.h"

#include <stdlib.h>

#include "util/alloc.h"

#define OPERATION_TEXTS 6

static void texts_list(struct operation *op, const char **text[OPERATION_TEXTS])
{
    const char **all[OPERATION_TEXTS] = {&op->client, &op->node, &op->key, &op->value, &op->request, &op->answer};
    for (size_t i = 0; i < OPERATION_TEXTS; i++)
        text[i] = all[i];
}

struct operation *operations_add(struct operations *all, const struct operation *op)
{
    struct operation *added = ARRAY_ADD(all->item, all->count);
    const char **text[OPERATION_TEXTS];
    *added = *op;
    texts_list(added, text);
    for (size_t i = 0; i < OPERATION_TEXTS; i++)
        *text[i] = xstrdup(*text[i] ?: "");
    return added;
}

void operations_fini(struct operations *all)
{
    for (struct operation *op = all->item; op < all->item + all->count; op++) {
        const char **text[OPERATION_TEXTS];
        texts_list(op, text);
        for (size_t i = 0; i < OPERATION_TEXTS; i++)
            free((char *)*text[i]);
    }
    free(all->item);
    *all = (struct operations){0};
}
