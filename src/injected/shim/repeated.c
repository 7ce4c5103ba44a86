/* Logs whose last block is written again with each entry, as those of libraft and dqlite: of such a record only what
 * differs from the last one is written down. The memory of the spool is cold, so that writing 4 KiB there takes longer
 * than comparing them. The recorder makes the record whole again: record/repeated.c. */
#include "shim/quick.h"

typedef uint64_t word __attribute__((may_alias, aligned(1)));

struct inputs {
    uint32_t length;
    uint8_t bytes[SPOOL_REPEATED_MOST]; /* of the record, from its second on */
};

static struct inputs inputs[2] LARGE;
static unsigned latest OFTEN; /* of them */
static uint64_t place OFTEN;  /* in the stream, of the record that they are of */
static bool is_known OFTEN;

void repeated_forget(void)
{
    is_known = false;
}

bool repeated_may_be(const struct call *call, size_t size)
{
    return size >= REPEATED_LEAST && size <= SPOOL_REPEATED_MOST && !call->entered &&
           !call_shape(call->info)->outputs && !simulated && !stream.unkept && !stream.is_linking;
}

/* Four words at once: one branch for all. */
static bool is_same_line(const uint8_t *a, const uint8_t *b)
{
    const word *v = (const word *)a, *w = (const word *)b;
    return !((v[0] ^ w[0]) | (v[1] ^ w[1]) | (v[2] ^ w[2]) | (v[3] ^ w[3]));
}

/* How many bytes are alike from the beginning on. */
static uint32_t same_head(const uint8_t *a, const uint8_t *b, uint32_t most)
{
    uint32_t n = 0;
    while (n + 32 <= most && is_same_line(a + n, b + n))
        n += 32;
    while (n + 8 <= most && *(const word *)(a + n) == *(const word *)(b + n))
        n += 8;
    while (n < most && a[n] == b[n])
        n++;
    return n;
}

/* And before these ends. */
static uint32_t same_tail(const uint8_t *a, const uint8_t *b, uint32_t most)
{
    uint32_t n = 0;
    while (n + 32 <= most && is_same_line(a - n - 32, b - n - 32))
        n += 32;
    while (n + 8 <= most && *(const word *)(a - n - 8) == *(const word *)(b - n - 8))
        n += 8;
    while (n < most && a[-1 - (int64_t)n] == b[-1 - (int64_t)n])
        n++;
    return n;
}

/* NULL: too much differs. */
static uint8_t *put_difference(uint8_t *p, uint64_t back, const struct inputs *from, const struct inputs *to,
                               unsigned count)
{
    const uint32_t least = from->length < to->length ? from->length : to->length;
    const uint32_t head = same_head(from->bytes, to->bytes, least);
    const uint32_t tail = same_tail(from->bytes + from->length, to->bytes + to->length, least - head);
    const uint32_t differs = to->length - head - tail;
    if (differs > to->length / 4)
        return NULL;
    p = quick_wide(quick_wide(quick_wide(p, SPOOL_REPEATED), (int64_t)back), count);
    p = quick_wide(quick_wide(quick_wide(p, head), from->length - tail), tail);
    return put_bytes(p, to->bytes + head, differs);
}

HOT uint8_t *repeated_room(void)
{
    return inputs[!latest].bytes;
}

HOT uint8_t *repeated_put(const uint8_t *end, unsigned count)
{
    struct inputs *now = &inputs[!latest];
    const uint64_t at = (uint64_t)(stream.at - STREAM_BASE);
    uint8_t *p = NULL;
    now->length = (uint32_t)(end - now->bytes);
    if (!stream_reserve(now->length + 16 * PACK_MAX))
        return NULL;
    if (is_known && place / SPOOL_SEGMENT == at / SPOOL_SEGMENT)
        p = put_difference(stream.at + 1, at - place, &inputs[latest], now, count);
    stream.at[0] = (uint8_t)(0x90 | (p ? SPOOL_REPEATED_ELEMENTS : count));
    is_known = false; /* until its record is whole */
    return p ? p : (uint8_t *)memcpy(stream.at + 1, now->bytes, now->length) + now->length;
}

HOT void repeated_end(const struct call *call, uint8_t *record, uint8_t *end, long result)
{
    if (RARELY(!end || stream.at != record)) { /* signals were recorded where the draft stood */
        live_note(call, result);
        return;
    }
    record[0]++; /* elements */
    quick_publish(quick_int(end, result));
    latest = !latest;
    place = (uint64_t)(record - STREAM_BASE);
    is_known = true;
}
