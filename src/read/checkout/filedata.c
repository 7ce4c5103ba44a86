#include "checkout/filedata.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "util/alloc.h"
#include "util/file.h"

#define BLOCK 65536u

static const struct filedata_when at_once = {.is_durable = true};

/* ---- the shape ---- */

static void gaps_remove(struct filedata_shape *s, struct filedata_range range)
{
    for (size_t i = s->gaps; i-- > 0;) {
        const struct filedata_range gap = s->gap[i];
        if (gap.to <= range.from || gap.from >= range.to)
            continue;

        s->gap[i] = s->gap[--s->gaps];
        if (gap.from < range.from)
            *ARRAY_ADD(s->gap, s->gaps) = (struct filedata_range){gap.from, range.from};
        if (gap.to > range.to)
            *ARRAY_ADD(s->gap, s->gaps) = (struct filedata_range){range.to, gap.to};
    }
}

static void shape_apply(struct filedata_shape *s, const struct filedata_change *change)
{
    if (change->kind == FILEDATA_RESIZE) {
        s->size = change->range.to;
        gaps_remove(s, (struct filedata_range){s->size, FILEDATA_END});
        return;
    }

    gaps_remove(s, change->range);
    if (change->kind == FILEDATA_UNKNOWN)
        *ARRAY_ADD(s->gap, s->gaps) = change->range;
    if (change->range.to < FILEDATA_END)
        s->size = MAX(s->size, change->range.to);
}

static void change_add(struct filedata *c, struct filedata_change change)
{
    const bool is_empty = change.kind != FILEDATA_RESIZE && change.range.from >= change.range.to;
    if (is_empty || change.range.to > FILEDATA_END)
        return;
    *ARRAY_ADD(c->change, c->changes) = change;
    shape_apply(&c->shape, &change);
}

bool filedata_has_size(const struct filedata *c)
{
    for (size_t i = 0; i < c->shape.gaps; i++) {
        if (c->shape.gap[i].to == FILEDATA_END)
            return false;
    }
    return true;
}

uint64_t filedata_missing(const struct filedata *c)
{
    uint64_t sum = 0;
    for (size_t i = 0; i < c->shape.gaps; i++)
        sum += MIN(c->shape.gap[i].to, c->shape.size) - MIN(c->shape.gap[i].from, c->shape.size);
    return sum;
}

void filedata_fini(struct filedata *c)
{
    free(c->change);
    free(c->shape.gap);
    *c = (struct filedata){0};
}

/* ---- changes ---- */

void filedata_write(struct filedata *c, struct filedata_spill *spill, struct filedata_range range, const void *data,
                    struct filedata_when when)
{
    if (range.to <= range.from)
        return;
    if (spill->descriptor >= 0 && !spill->error &&
        !file_write_at(spill->descriptor, data, range.to - range.from, spill->size))
        spill->error = errno;
    change_add(c, (struct filedata_change){FILEDATA_DATA, when, range, spill->size});
    spill->size += range.to - range.from;
}

void filedata_zero(struct filedata *c, struct filedata_range range, struct filedata_when when)
{
    change_add(c, (struct filedata_change){FILEDATA_ZEROS, when, range, 0});
}

void filedata_forget(struct filedata *c, struct filedata_range range, struct filedata_when when)
{
    change_add(c, (struct filedata_change){FILEDATA_UNKNOWN, when, range, 0});
}

void filedata_resize(struct filedata *c, uint64_t size, struct filedata_when when)
{
    change_add(c, (struct filedata_change){FILEDATA_RESIZE, when, {0, size}, 0});
}

void filedata_copy(struct filedata *c, uint64_t offset, const struct filedata *from, struct filedata_range range,
                   struct filedata_when when)
{
    const size_t changes = from->changes;
    filedata_zero(c, (struct filedata_range){offset, offset + (range.to - range.from)}, when);
    for (size_t i = 0; i < changes; i++) {
        struct filedata_change change = from->change[i];
        if (change.kind == FILEDATA_RESIZE)
            change = (struct filedata_change){.kind = FILEDATA_ZEROS, .range = {change.range.to, FILEDATA_END}};

        const struct filedata_range part = {MAX(change.range.from, range.from), MIN(change.range.to, range.to)};
        if (part.from >= part.to)
            continue;
        change.spilled += part.from - change.range.from;
        change.range = (struct filedata_range){part.from - range.from + offset, part.to - range.from + offset};
        change.when = when;
        change_add(c, change);
    }
}

void filedata_learn(struct filedata *c, struct filedata_spill *spill, struct filedata_range range, const uint8_t *data)
{
    /* A write changes only the gaps at this index and above. */
    for (size_t i = c->shape.gaps; i-- > 0;) {
        const struct filedata_range gap = c->shape.gap[i];
        const struct filedata_range part = {MAX(gap.from, range.from), MIN(gap.to, range.to)};
        if (part.from < part.to)
            filedata_write(c, spill, part, data + (part.from - range.from), at_once);
    }
}

void filedata_assume_empty(struct filedata *c)
{
    if (c->changes && c->change[0].kind == FILEDATA_UNKNOWN)
        c->change[0] = (struct filedata_change){.kind = FILEDATA_RESIZE, .when = at_once};
    gaps_remove(&c->shape, (struct filedata_range){c->shape.size, FILEDATA_END});
}

/* ---- durability ---- */

void filedata_sync(struct filedata *c, uint64_t number, const struct unsynced_writes *unsynced)
{
    for (size_t i = c->settled; i < c->changes; i++) {
        struct filedata_change *change = &c->change[i];
        if (change->when.is_durable || change->when.number > number)
            continue;
        change->when.is_durable =
            change->kind == FILEDATA_RESIZE || !unsynced_write_is_lost(unsynced, change->when.number);
    }
    while (c->settled < c->changes && c->change[c->settled].when.is_durable)
        c->settled++;
}

uint64_t filedata_unsynced(const struct filedata *c)
{
    uint64_t sum = 0;
    for (const struct filedata_change *change = c->change; change < c->change + c->changes; change++) {
        if (change->kind == FILEDATA_DATA && !change->when.is_durable)
            sum += change->range.to - change->range.from;
    }
    return sum;
}

void filedata_drop_unsynced(struct filedata *c, bool may_survive)
{
    struct filedata before = *c;
    *c = (struct filedata){0};
    for (size_t i = 0; i < before.changes; i++) {
        if (before.change[i].when.is_durable)
            change_add(c, before.change[i]);
    }

    const uint64_t size = c->shape.size;
    for (size_t i = 0; may_survive && i < before.changes; i++) {
        const struct filedata_change *change = &before.change[i];
        struct filedata_range range = change->range;
        if (change->when.is_durable)
            continue;
        if (change->kind == FILEDATA_RESIZE)
            range = (struct filedata_range){MIN(range.to, size), FILEDATA_END};
        else if (range.to > size)
            range = (struct filedata_range){MIN(range.from, size), FILEDATA_END};
        filedata_forget(c, range, at_once);
    }
    filedata_fini(&before);
}

/* ---- output ---- */

static bool range_save(const struct filedata_change *change, uint64_t end, const struct filedata_spill *spill,
                       int descriptor)
{
    static uint8_t block[BLOCK];
    memset(block, 0, MIN(BLOCK, change->range.to - change->range.from));
    for (uint64_t at = change->range.from; at < end; at += BLOCK) {
        const size_t length = MIN(BLOCK, end - at);
        const off_t spilled = (off_t)(change->spilled + (at - change->range.from));
        if (change->kind == FILEDATA_DATA && pread(spill->descriptor, block, length, spilled) != (ssize_t)length)
            return false;
        if (!file_write_at(descriptor, block, length, at))
            return false;
    }
    return true;
}

bool filedata_save(const struct filedata *c, const struct filedata_spill *spill, int descriptor)
{
    uint64_t written = 0; /* Zeros above this offset need no write, and the file stays sparse. */
    for (const struct filedata_change *change = c->change; change < c->change + c->changes; change++) {
        bool ok = true;
        if (change->kind == FILEDATA_DATA) {
            ok = range_save(change, change->range.to, spill, descriptor);
            written = MAX(written, change->range.to);
        } else if (change->kind == FILEDATA_ZEROS) {
            ok = range_save(change, MIN(change->range.to, written), spill, descriptor);
        } else if (change->kind == FILEDATA_RESIZE && change->range.to < written) {
            written = change->range.to;
            ok = !ftruncate(descriptor, (off_t)written);
        }
        if (!ok)
            return false;
    }
    return !ftruncate(descriptor, (off_t)c->shape.size);
}
