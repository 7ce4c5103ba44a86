/* Tells apart the files of a program that share a base name.
 *
 * A name must not depend on where the project is checked out, or a seed would mean another run on each machine. So the
 * project's topmost file keeps its base name, and the other files take as many folders as they need. */
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "program/hold_listing.h"
#include "util/alloc.h"
#include "util/map.h"
#include "util/text.h"

void places_note(struct listing *l, const struct listing_file *f)
{
    char whole[PATH_MAX];
    const bool is_relative = l->directory && *f->path != '/';
    snprintf(whole, sizeof whole, "/%s/%s", is_relative ? l->directory : "", f->path);
    text_path_normalize(whole); /* Units name one header in many ways, such as "../include/log.h". */
    unsigned depth = 0;
    for (const char *at = whole; *at; at++)
        depth += *at == '/';
    *ARRAY_ADD(l->source, l->sources) =
        (struct listing_source){xstrdup(whole + 1), f->name, depth, f->owner == CODE_PROJECT};
}

static int by_base_name(const void *left, const void *right)
{
    const struct listing_source *a = left;
    const struct listing_source *b = right;
    const int order = strcmp(text_base_name(a->path), text_base_name(b->path));
    return order ? order : strcmp(a->path, b->path);
}

static bool outranks(const struct listing_source *a, const struct listing_source *b)
{
    return a->is_project && (!b->is_project || a->depth < b->depth);
}

/* Returns the shortest end of the path that fits no namesake, except those that the file outranks. */
static const char *name_choose(const struct listing_source *s, const struct listing_source *first,
                               const struct listing_source *end)
{
    const char *name = text_base_name(s->path);
    for (const struct listing_source *other = first; other < end; other++) {
        if (outranks(s, other) || !strcmp(s->path, other->path))
            continue;
        while (name > s->path && text_ends_path(other->path, name)) {
            const char *slash = memrchr(s->path, '/', (size_t)(name - 1 - s->path));
            name = slash ? slash + 1 : s->path;
        }
    }
    return name;
}

/* Adds the new names of one group of namesakes to `renamed`, which maps offsets in the table's text. */
static void namesakes_rename(struct listing *l, const struct listing_source *first, const struct listing_source *end,
                             struct map *renamed)
{
    uint32_t offset = 0;
    for (const struct listing_source *s = first; s < end; s++) {
        if (s == first || strcmp(s->path, s[-1].path) != 0) {
            const char *name = name_choose(s, first, end);
            offset = strchr(name, '/') ? listing_name_add(l, name) : 0;
        }
        if (offset && offset < LISTING_TEXT_MOST)
            map_put(renamed, s->name + UINT64_C(1), (void *)(uintptr_t)offset);
    }
}

void places_rename(struct listing *l)
{
    struct map renamed = {0};
    const struct listing_source *last = l->source + l->sources;
    if (l->sources)
        qsort(l->source, l->sources, sizeof *l->source, by_base_name);
    for (const struct listing_source *first = l->source, *end = first; first < last; first = end) {
        while (end < last && !strcmp(text_base_name(first->path), text_base_name(end->path)))
            end++;
        namesakes_rename(l, first, end, &renamed);
    }

    for (size_t i = 0; renamed.count && i < l->points; i++) {
        const uint32_t offset = (uint32_t)(uintptr_t)map_get(&renamed, l->point[i].file + UINT64_C(1));
        if (offset)
            l->point[i].file = offset;
    }
    map_fini(&renamed);
    for (size_t i = 0; i < l->sources; i++)
        free(l->source[i].path);
    free(l->source);
}
