#include "protocol/stored.h"

#include <fnmatch.h>
#include <string.h>

#include "util/text.h"

#define ID_FILE_MAX 4096
#define SECTOR 512 /* A power failure may keep the size of a file, and lose its last sectors. */
#define SHORTEST_HEADER 16
#define SEARCH_FACTOR 8 /* Checking false candidates may cost this many readings of the file. */

void stored_at(struct stored_file *f, size_t offset, size_t length)
{
    f->offset = offset;
    f->touch(f->context, offset, length);
}

void stored_report(struct stored_file *f, size_t offset, enum stored_damage damage)
{
    if (damage != STORED_SOUND)
        f->damage(f->context, offset, damage);
}

size_t stored_skip_zeros(struct stored_file *f, size_t offset)
{
    static const uint8_t zeros[4096];
    while (offset < f->used) {
        size_t length = f->used - offset < sizeof zeros ? f->used - offset : sizeof zeros;
        f->touch(f->context, offset, length);
        if (memcmp(f->data + offset, zeros, length) == 0) {
            offset += length;
            continue;
        }
        for (size_t end = offset + length; offset < end; offset++) {
            if (f->data[offset])
                return offset;
        }
    }
    return f->size;
}

bool stored_is_named(const struct stored_file *f, const char *pattern)
{
    return fnmatch(pattern, text_base_name(f->path), 0) == 0;
}

void stored_id_read(struct walk *w, const struct stored_file *f, const char *prefix)
{
    char text[ID_FILE_MAX + 1] = "";
    memcpy(text, f->data, f->size < ID_FILE_MAX ? f->size : ID_FILE_MAX);

    const size_t skipped = strlen(prefix);
    for (char *rest = text, *line; (line = strsep(&rest, "\r\n"));) {
        if (strncmp(line, prefix, skipped) != 0 || !line[skipped])
            continue;
        struct raft_fact fact = {.kind = RAFT_FACT_NODE};
        address_name(fact.peer, (const uint8_t *)line + skipped, strlen(line + skipped));
        walk_file_fact(w, &fact);
        return;
    }
}

/* A sound record follows, so the file is neither cut nor torn here: the length of the damaged record is wrong. */
static void inner_damage_report(struct stored_file *f, const struct stored_tail *pending)
{
    bool is_of_an_end = pending->damage == STORED_CUT || pending->damage == STORED_TORN;
    stored_report(f, pending->offset, is_of_an_end ? STORED_MALFORMED : pending->damage);
}

struct stored_tail stored_records_read(struct stored_file *f, size_t offset, size_t end, const struct stored_records *r)
{
    struct stored_tail pending = {STORED_SOUND, 0, 0};
    uint64_t wasted = 0;
    while (offset < end && wasted / SEARCH_FACTOR <= f->size) {
        size_t length = 0;
        f->touch(f->context, offset, 0);
        enum stored_damage damage = r->check(r->context, offset, &length);
        if (damage == STORED_SOUND) {
            inner_damage_report(f, &pending);
            pending.damage = STORED_SOUND;
            stored_at(f, offset, length);
            r->take(r->context, offset, length);
            offset += length;
            continue;
        }

        size_t next = offset + r->alignment;
        if (damage == STORED_ZEROS) {
            size_t nonzero = stored_skip_zeros(f, offset);
            if (nonzero >= end)
                break;
            size_t zeros = (nonzero - offset) / r->alignment * r->alignment;
            next = zeros ? offset + zeros : next;
        }
        if (pending.damage == STORED_SOUND)
            pending = (struct stored_tail){damage, offset, length};
        wasted += damage == STORED_CUT ? 0 : length;
        offset = next;
    }
    return pending;
}

bool stored_tail_is_torn(struct stored_file *f, const struct stored_tail *tail, size_t unwritten)
{
    if (tail->damage == STORED_SOUND || tail->damage == STORED_CUT)
        return false;
    if (tail->damage == STORED_ZEROS) /* A power failure may keep a later sector of a write and lose its first. */
        return true;

    size_t written = tail->length > unwritten ? tail->length - unwritten : SHORTEST_HEADER;
    return stored_skip_zeros(f, tail->offset + written) == f->size;
}

void stored_appended_read(struct stored_file *f, const struct stored_records *r)
{
    struct stored_tail tail = stored_records_read(f, 0, f->size, r);
    if (f->is_last && tail.damage == STORED_CUT)
        tail.damage = STORED_TAIL_CUT;
    else if (f->is_last && stored_tail_is_torn(f, &tail, SECTOR))
        tail.damage = STORED_TORN;
    stored_report(f, tail.offset, tail.damage);
}
