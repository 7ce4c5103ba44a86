#include "protocol/transit.h"

#include <stdlib.h>

#include "util/map.h"

void transit_put(struct transit *t, uint64_t id, void *value)
{
    free(transit_take(t, id));
    if (t->young.count >= TRANSIT_LEAST) {
        map_free(&t->old);
        t->old = t->young;
        t->young = (struct map){.capacity = 0};
    }
    map_put(&t->young, id, value);
}

void *transit_take(struct transit *t, uint64_t id)
{
    void *value = map_remove(&t->young, id);
    return value ? value : map_remove(&t->old, id);
}

void transit_fini(struct transit *t)
{
    map_free(&t->young);
    map_free(&t->old);
}
