/* The parts of a file that have no blocks. Writing there needs space on the disk, and so does appending. */
#include "simulate/tree_internal.h"

#include <string.h>
#include <sys/param.h>

#include "util/alloc.h"
#include "util/search.h"

static size_t holes_before(const struct space *s, uint64_t offset)
{
    return COUNT_BEFORE(at, s->holes, s->hole[at].to <= offset);
}

/* Only whole pages are holes. */
static void hole_insert(struct space *s, struct span span)
{
    span = (struct span){roundup(span.from, FILE_PAGE), span.to - span.to % FILE_PAGE};
    if (span.from >= span.to)
        return;
    const size_t at = holes_before(s, span.from);
    (void)ARRAY_ADD(s->hole, s->holes);
    memmove(s->hole + at + 1, s->hole + at, (s->holes - 1 - at) * sizeof *s->hole);
    s->hole[at] = span;
}

static void holes_remove(struct space *s, struct span span)
{
    const size_t first = holes_before(s, span.from);
    const size_t end = COUNT_BEFORE(at, s->holes, s->hole[at].from < span.to);
    if (first >= end)
        return;
    const struct span before = {s->hole[first].from, span.from}, after = {span.to, s->hole[end - 1].to};
    memmove(s->hole + first, s->hole + end, (s->holes - end) * sizeof *s->hole);
    s->holes -= end - first;
    hole_insert(s, before);
    hole_insert(s, after);
}

bool space_lacks(const struct space *s, struct span span)
{
    const size_t at = holes_before(s, span.from);
    return span.from < span.to && (span.to > s->end || (at < s->holes && s->hole[at].from < span.to));
}

void space_allocate(struct space *s, struct span span)
{
    hole_insert(s, (struct span){s->end, span.from});
    holes_remove(s, span);
    s->end = MAX(s->end, span.to);
}

void space_release(struct space *s, struct span span)
{
    holes_remove(s, span);
    if (span.to < s->end)
        hole_insert(s, span);
    else
        s->end = MIN(s->end, span.from);
}
