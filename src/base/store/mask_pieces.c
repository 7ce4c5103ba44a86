/* Secrets that no single record holds. A shell's `read` takes one byte per call, dash reads $(...) in pieces of 128
 * bytes, and stdio writes full buffers. So the bytes that a chunk's calls read are joined and masked, and so are the
 * bytes that they write. Payloads are not in the chunk, and take no part. */
#include <stdlib.h>
#include <string.h>

#include "store/internal.h"
#include "trace/numbers.h"

enum direction { READ, WRITTEN, DIRECTIONS };

static bool moves_bytes(const void *context, int32_t call)
{
    (void)context;
    return call == SYS_read || call == SYS_readv || call == SYS_write || call == SYS_writev;
}

/* Copies the calls' bytes from the chunk to `joined`, or back. */
static void pieces_copy(struct buffer *chunk, struct buffer joined[DIRECTIONS], bool is_back)
{
    struct trace_state state = {0};
    struct trace_event event;
    size_t done[DIRECTIONS] = {0};
    const uint8_t *end = chunk->data + chunk->length;
    for (const uint8_t *p = chunk->data, *next; p && p < end; p = next) {
        if ((next = trace_pass(p, end, &state, moves_bytes, NULL)))
            continue;
        if (!(next = trace_decode(p, end, &state, &event))) {
            next = unpack_skip(p, end);
            continue;
        }

        const enum direction way = event.output[1].length ? READ : WRITTEN;
        const struct trace_bytes piece = way == READ ? event.output[1] : event.input[1];
        if (!moves_bytes(NULL, event.call) || !piece.length)
            continue;
        if (is_back)
            memcpy(chunk->data + (piece.data - chunk->data), joined[way].data + done[way], piece.length);
        else
            buffer_add(&joined[way], piece.data, piece.length);
        done[way] += piece.length;
    }
}

bool mask_pieces(const struct mask *m, enum mask_way way, struct buffer *chunk)
{
    if (!mask_may_change(m, way))
        return false;

    struct buffer joined[DIRECTIONS] = {0};
    bool occurs = false;
    pieces_copy(chunk, joined, false);
    for (struct buffer *b = joined; b < joined + DIRECTIONS; b++) {
        if (mask_occurs(m, way, b->data, b->length)) {
            mask_apply(m, way, b->data, b->length);
            occurs = true;
        }
    }
    if (occurs)
        pieces_copy(chunk, joined, true);
    free(joined[READ].data);
    free(joined[WRITTEN].data);
    return occurs;
}
