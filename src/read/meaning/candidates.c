#include "meaning/candidates.h"

static size_t path_depth(const char *path)
{
    size_t depth = 0;
    for (; *path; path++)
        depth += *path == '.';
    return depth;
}

static bool is_before(const struct layout_field *a, const struct layout_field *b, enum meaning m)
{
    if (a->cost[m] != b->cost[m])
        return a->cost[m] < b->cost[m];
    return path_depth(a->path) != path_depth(b->path) ? path_depth(a->path) < path_depth(b->path) : a < b;
}

const struct layout_field *layout_next(const struct layout *l, enum meaning m, const struct layout_field *previous)
{
    const struct layout_field *best = NULL;
    for (const struct layout_field *f = l->field; f < l->field + l->fields; f++) {
        if (f->cost[m] && (!previous || is_before(previous, f, m)) && (!best || is_before(f, best, m)))
            best = f;
    }
    return best;
}

const struct layout_field *layout_find(const struct layout *l, enum meaning m)
{
    return layout_next(l, m, NULL);
}
