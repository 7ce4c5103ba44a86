#include "printed/state_copies.h"

#include <assert.h>

#include "util/alloc.h"

/* Outputs that begin with the same line get the same series of lines. So the number of a line identifies a copy whose
 * content differs, for example because a JSON logger has replaced the bytes that are not UTF-8. */
struct series {
    uint64_t counted; /* the number of the latest line that counted */
};

struct output {
    uint64_t lines;
    struct series *series; /* NULL: its first line was not usable */
};

static void *item_make(struct map *all, uint64_t key, size_t size)
{
    void *item = map_get(all, key);
    if (!item) {
        item = xcalloc(1, size);
        map_put(all, key, item);
    }
    return item;
}

bool state_copies_see(struct state_copies *all, uint32_t process, uint64_t output, const struct state_line *line)
{
    struct output *own = item_make(&all->outputs, map_pair_key(process, output), sizeof *own);
    own->lines++;
    if (own->series && own->lines <= own->series->counted)
        return true;
    if (!line)
        return false;

    const uint64_t content = map_pair_key(process, line->digest);
    if (own->lines == 1)
        own->series = item_make(&all->series, content, sizeof *own->series);
    const struct output *first = map_get(&all->lines, content);
    if (first && first != own)
        return true;

    map_put(&all->lines, content, own);
    if (own->series) {
        assert(own->lines > own->series->counted);
        own->series->counted = own->lines;
    }
    return false;
}

void state_copies_fini(struct state_copies *all)
{
    map_free(&all->outputs);
    map_fini(&all->lines);
    map_free(&all->series);
    *all = (struct state_copies){0};
}
