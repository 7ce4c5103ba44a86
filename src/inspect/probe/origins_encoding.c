/* A span of origins as bytes: a checksum, and a zstd frame of numbers. Each number is a varint of its difference from
 * the same number of the previous origin of its kind, so most are 0. The same functions write and read them. */
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <zstd.h>

#include "probe/origins_stored.h"
#include "util/alloc.h"

/* A stranger's span can make us allocate about 300 MB for each of these. 40,000 events in Go need a tenth. */
#define ORIGINS_MOST (1u << 20)
#define BYTES_MOST (1u << 23)
#define NUMBERS_SIZE_MOST (1u << 28)

#define RUN_MOST (4 * ORIGIN_ENTRY_BYTES) /* bytes or words of one origin */
#define LEVEL 1
#define KINDS (RAFT_FACT_COMMITTED + 1)
#define TYPES (RAFT_CLIENT_RESULT + 1)
#define VARINT_MOST 10
#define VARINT_MORE 0x80
#define VARINT_BITS 7

enum flag { IS_ENTRY = 1, IS_RETURN = 2, IS_SAMPLED = 4, IS_LASTING = 8, SHARES_WORDS = 16 };

struct coder {
    bool is_writing;
    bool has_failed;
    struct buffer numbers;
    size_t at;                   /* of the next number to read */
    struct origins *all;         /* grows while it is read */
    size_t latest[KINDS][TYPES]; /* 1 + the index of an origin */
};

/* ---- numbers ---- */

static void varint_write(struct coder *c, uint64_t value)
{
    uint8_t byte[VARINT_MOST];
    size_t length = 0;
    for (; value >= VARINT_MORE; value >>= VARINT_BITS)
        byte[length++] = (uint8_t)value | VARINT_MORE;
    byte[length++] = (uint8_t)value;
    buffer_add(&c->numbers, byte, length);
}

static uint64_t varint_read(struct coder *c)
{
    uint64_t value = 0;
    for (unsigned i = 0; i < VARINT_MOST && c->at < c->numbers.length; i++) {
        const uint8_t byte = c->numbers.data[c->at++];
        value |= (uint64_t)(byte % VARINT_MORE) << i * VARINT_BITS;
        if (byte < VARINT_MORE)
            return value;
    }
    c->has_failed = true;
    return 0;
}

/* Writes `value`, or reads it. The lowest bit of the varint is the sign of the difference. */
static uint64_t number(struct coder *c, uint64_t value, uint64_t previous)
{
    if (c->is_writing) {
        const uint64_t difference = value - previous;
        varint_write(c, (difference << 1) ^ -(difference >> 63));
        return value;
    }
    const uint64_t read = varint_read(c);
    return previous + ((read >> 1) ^ -(read & 1));
}

/* An invalid number is 0, so that it can still be used as an index or a count. */
static uint64_t number_below(struct coder *c, uint64_t value, uint64_t end)
{
    value = number(c, value, 0);
    c->has_failed |= value >= end;
    return c->has_failed ? 0 : value;
}

/* ---- origins ---- */

/* A run of bytes, which is compared with another run. */
static void bytes_code(struct coder *c, size_t *first, size_t *count, size_t previous_first, size_t previous_count)
{
    struct origins *all = c->all;
    if (!c->is_writing)
        *first = all->bytes;
    *count = number_below(c, *count, MIN(BYTES_MOST - *first, RUN_MOST));
    for (size_t i = 0; i < *count && !c->has_failed; i++) {
        struct origin_byte b = c->is_writing ? all->byte[*first + i] : (struct origin_byte){0};
        const struct origin_byte old = i < previous_count ? all->byte[previous_first + i] : (struct origin_byte){0};
        b.field = (enum anchor_field)number_below(c, b.field, ANCHOR_FIELDS);
        b.size = number_below(c, b.size, ORIGIN_WORD + 1);
        b.reg = (uint32_t)number(c, b.reg, old.reg);
        b.address = number(c, b.address, old.address);
        b.entry = number(c, b.entry, old.entry);
        if (!c->is_writing)
            *ARRAY_ADD(all->byte, all->bytes) = b;
    }
}

static unsigned flags_code(struct coder *c, struct origin *o, const struct origin *before)
{
    const bool shares_words = o->words && o->words == before->words && o->first_word == before->first_word;
    const unsigned own = o->is_entry * IS_ENTRY | o->is_return * IS_RETURN | o->is_sampled * IS_SAMPLED |
                         o->is_lasting * IS_LASTING | shares_words * SHARES_WORDS;
    const unsigned flags = (unsigned)number_below(c, own, 2 * SHARES_WORDS);
    o->is_entry = flags & IS_ENTRY;
    o->is_return = flags & IS_RETURN;
    o->is_sampled = flags & IS_SAMPLED;
    o->is_lasting = flags & IS_LASTING;
    return flags;
}

static void visit_code(struct coder *c, struct origin *o, const struct origin *like)
{
    o->visit.pc = number(c, o->visit.pc, like->visit.pc);
    o->visit.point.address = number(c, o->visit.point.address, o->visit.pc);
    o->visit.event = number(c, o->visit.event, o->event);
    o->visit.number = number(c, o->visit.number, 0);
    if (o->visit.number)
        return;
    o->since_call.after_pc = number(c, o->since_call.after_pc, o->visit.pc);
    o->since_call.after_number = number(c, o->since_call.after_number, 0);
    o->since_call.hits = number(c, o->since_call.hits, 0);
}

static void node_code(struct coder *c, struct origin *o, const struct origin *before)
{
    o->self = number(c, o->self, before->self);
    o->life = number(c, o->life, before->life);
    o->node_address = number(c, o->node_address, before->node_address);
    o->node_size = number(c, o->node_size, before->node_size);
    o->node_type = number(c, o->node_type, before->node_type);
    for (size_t i = 0; i <= ANCHOR_LOG; i++)
        o->field_address[i] = number(c, o->field_address[i], before->field_address[i]);
}

static struct origin origin_code(struct coder *c, size_t index)
{
    static const struct origin none;
    struct origin o = c->is_writing ? c->all->item[index] : none;
    o.kind = (enum raft_fact_kind)number_below(c, o.kind, KINDS);
    o.type = (enum raft_type)number_below(c, o.type, TYPES);

    size_t *latest = &c->latest[o.kind][o.type];
    const struct origin *like = *latest ? &c->all->item[*latest - 1] : &none;
    const struct origin *before = index ? &c->all->item[index - 1] : &none;
    *latest = index + 1;

    const unsigned flags = flags_code(c, &o, before);
    o.event = number(c, o.event, before->event);
    o.key = number(c, o.key, like->key);
    for (size_t i = 0; i < ANCHOR_FIELDS; i++)
        o.value[i] = number(c, o.value[i], like->value[i]);
    visit_code(c, &o, like);
    node_code(c, &o, before);
    bytes_code(c, &o.first_byte, &o.bytes, like->first_byte, like->bytes);
    if (flags & SHARES_WORDS) {
        o.first_word = before->first_word;
        o.words = before->words;
    } else {
        bytes_code(c, &o.first_word, &o.words, before->first_word, before->words);
    }
    return o;
}

/* ---- spans ---- */

static uint64_t checksum(const struct origins_span *span, const void *frame, size_t length)
{
    const uint64_t part[] = {map_text_key(span->maker), span->process->number, span->from, span->until,
                             span->has_counted_returns, map_key(frame, length)};
    return map_key(part, sizeof part);
}

bool origins_encode(const struct origins_span *span, struct buffer *out)
{
    struct origins all = span->origins;
    struct coder c = {.is_writing = true, .all = &all};
    if (all.bytes >= BYTES_MOST)
        return false;
    const size_t count = number_below(&c, all.count, ORIGINS_MOST);
    for (size_t i = 0; i < count && !c.has_failed; i++)
        origin_code(&c, i);

    uint64_t sum;
    const size_t room = ZSTD_compressBound(c.numbers.length);
    uint8_t *bytes = xmalloc(sizeof sum + room);
    const size_t size = ZSTD_compress(bytes + sizeof sum, room, c.numbers.data, c.numbers.length, LEVEL);
    free(c.numbers.data);
    if (c.has_failed || c.numbers.length > NUMBERS_SIZE_MOST || ZSTD_isError(size)) {
        free(bytes);
        return false;
    }
    sum = checksum(span, bytes + sizeof sum, size);
    memcpy(bytes, &sum, sizeof sum);
    *out = (struct buffer){bytes, sizeof sum + size, sizeof sum + room};
    return true;
}

static bool numbers_expand(const struct origins_span *span, const uint8_t *bytes, size_t length, struct buffer *out)
{
    uint64_t sum;
    if (length <= sizeof sum)
        return false;
    memcpy(&sum, bytes, sizeof sum);
    bytes += sizeof sum;
    length -= sizeof sum;

    const unsigned long long size = ZSTD_getFrameContentSize(bytes, length);
    if (sum != checksum(span, bytes, length) || !size || size > NUMBERS_SIZE_MOST)
        return false;
    *out = (struct buffer){xmalloc(size), size, size};
    return ZSTD_decompress(out->data, size, bytes, length) == size;
}

bool origins_decode(struct origins_span *span, const void *bytes, size_t length)
{
    struct origins *all = &span->origins;
    struct coder c = {.all = all};
    *all = (struct origins){0};
    c.has_failed = !numbers_expand(span, bytes, length, &c.numbers);
    const size_t count = c.has_failed ? 0 : number_below(&c, 0, ORIGINS_MOST);
    for (size_t i = 0; i < count && !c.has_failed; i++) {
        const struct origin o = origin_code(&c, i);
        const bool is_in_order = !i || o.event >= all->item[i - 1].event;
        c.has_failed |= !is_in_order || o.event > span->until || o.event >= span->process->events;
        *ARRAY_ADD(all->item, all->count) = o;
    }

    const bool is_valid = !c.has_failed && c.at == c.numbers.length;
    free(c.numbers.data);
    if (!is_valid)
        origins_fini(all);
    return is_valid;
}
