#include "store/writes.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "util/alloc.h"

#define WRITES_MOST 256 /* about as many small datagrams as a socket buffers by default */

struct write {
    struct write *next;
    size_t length;
    uint8_t head[];
};

static void write_remove(struct writes *w, struct write **place)
{
    struct write *gone = *place;
    *place = gone->next;
    w->count--;
    free(gone);
}

void writes_fini(struct writes *w)
{
    while (w->first)
        write_remove(w, &w->first);
}

bool writes_add(struct writes *w, struct trace_bytes data)
{
    struct write *added = xmalloc(sizeof *added + MIN(data.length, WRITE_HEAD));
    *added = (struct write){.length = data.length};
    memcpy(added->head, data.data, MIN(data.length, WRITE_HEAD));
    *(w->first ? &w->last->next : &w->first) = added;
    w->last = added;
    if (++w->count <= WRITES_MOST)
        return true;
    write_remove(w, &w->first);
    return false;
}

/* part->head holds `more` bytes after its length, as far as they fit. */
static bool write_fits(const struct write *write, const struct write_part *part, size_t more)
{
    const size_t compared = MIN(write->length, part->length + more);
    return write->length > part->length && !memcmp(write->head, part->head, MIN(compared, WRITE_HEAD));
}

static bool writes_match(const struct writes *w, struct write_part *part, struct trace_bytes data,
                         bool is_read[WRITES_MOST])
{
    while (data.length) {
        if (part->length < WRITE_HEAD)
            memcpy(part->head + part->length, data.data, MIN(data.length, WRITE_HEAD - part->length));

        const struct write *write = w->first;
        size_t i = 0;
        for (; write && (is_read[i] || !write_fits(write, part, data.length)); i++)
            write = write->next;
        if (!write)
            return false;

        const size_t taken = MIN(data.length, write->length - part->length);
        is_read[i] = part->length + taken == write->length;
        part->length = is_read[i] ? 0 : part->length + taken;
        data = (struct trace_bytes){data.data + taken, data.length - taken};
    }
    return true;
}

bool writes_hold(const struct writes *w, const struct write_part *part, struct trace_bytes data)
{
    bool is_read[WRITES_MOST] = {false};
    struct write_part copy = *part;
    return writes_match(w, &copy, data, is_read);
}

bool writes_take(struct writes *w, struct write_part *part, struct trace_bytes data)
{
    bool is_read[WRITES_MOST] = {false};
    if (!writes_match(w, part, data, is_read))
        return false;

    struct write **place = &w->first;
    for (size_t i = 0; *place; i++) {
        if (is_read[i]) {
            write_remove(w, place);
        } else {
            w->last = *place;
            place = &w->last->next;
        }
    }
    return true;
}
