/* Pieces of streams, compressed and checksummed, and the large bins kept apart from them. */
#include <stdlib.h>
#include <string.h>
#include <xxhash.h>

#include "store/internal.h"
#include "store/page.h"
#include "store/workload_index.h"
#include "util/alloc.h"
#include "util/bytes.h"
#include "util/secret.h"

/* Measured on recordings of ovsdb-server and libraft, whose nodes need the processors meanwhile. With levels 6 and 3 files
 * get 1 to 2 % smaller, for three times the work: 13 us a command of libraft instead of 4. */
#define RECORDS_LEVEL 4
#define LEVEL 1

/* ---- zstd ---- */

/* Append a frame to `out`. `like`: bytes that it resembles, or NULL. */
static bool compress_like(struct store *s, const struct buffer *like, const uint8_t *data, size_t length, int level,
                          struct buffer *out, struct drd_error *e)
{
    if (!s->compressor && !(s->compressor = ZSTD_createCCtx()))
        return error_set(e, DRD_EXIT_FATAL, "out of memory");
    if (!buffer_reserve(out, out->length + ZSTD_compressBound(length), e))
        return false;
    size_t n = ZSTD_compress_usingDict(s->compressor, out->data + out->length, out->capacity - out->length, data, length,
                                       like ? like->data : NULL, like ? like->length : 0, level);
    if (ZSTD_isError(n))
        return error_set(e, DRD_EXIT_FATAL, "%s: zstd: %s", s->path, ZSTD_getErrorName(n));
    out->length += n;
    return true;
}

static bool compress_into(struct store *s, const uint8_t *data, size_t length, int level, struct buffer *out,
                          struct drd_error *e)
{
    return compress_like(s, NULL, data, length, level, out, e);
}

/* Append exactly `length` bytes to `out`. */
static bool expand_like(struct store *s, const struct buffer *like, const void *data, size_t size, size_t length,
                        struct buffer *out, struct drd_error *e)
{
    if (!s->decompressor && !(s->decompressor = ZSTD_createDCtx()))
        return error_set(e, DRD_EXIT_FATAL, "out of memory");
    if (!buffer_reserve(out, out->length + length + 1, e)) /* a place also for nothing at all */
        return false;
    size_t n = ZSTD_decompress_usingDict(s->decompressor, out->data + out->length, length, data, size,
                                         like ? like->data : NULL, like ? like->length : 0);
    if (ZSTD_isError(n) || n != length)
        return error_set(e, DRD_EXIT_FATAL, "%s: damaged: a chunk cannot be decompressed", s->path);
    out->length += length;
    return true;
}

static bool expand_into(struct store *s, const void *data, size_t size, size_t length, struct buffer *out,
                        struct drd_error *e)
{
    return expand_like(s, NULL, data, size, length, out, e);
}

/* ---- payloads ---- */

static void payload_key(const void *data, size_t length, uint8_t key[16])
{
    XXH128_canonicalFromHash((XXH128_canonical_t *)(void *)key, XXH3_128bits(data, length));
}

static bool payload_exists(struct store *s, const uint8_t key[16], bool *exists, struct drd_error *e)
{
    sqlite3_stmt *st = store_statement(s, ST_PAYLOAD_HAS, e);
    if (!st)
        return false;
    sqlite3_bind_blob(st, 1, key, 16, SQLITE_STATIC);
    int rc = sqlite3_step(st);
    *exists = rc == SQLITE_ROW;
    bool ok = rc == SQLITE_ROW || rc == SQLITE_DONE || store_failed(s, e);
    sqlite3_reset(st);
    return ok;
}

/* In the place of its content, a payload of several parts has this and their keys. No piece that zstd made begins so. */
static const uint8_t parts_magic[8] = {'D', 'R', 'D', 'p', 'a', 'r', 't', 's'};

static bool payload_put(struct store *s, const uint8_t key[16], const uint8_t *data, size_t length, struct drd_error *e);

static bool parts_put(struct store *s, const uint8_t *data, size_t length, struct buffer *list, struct drd_error *e)
{
    if (!buffer_append(list, parts_magic, sizeof parts_magic, e))
        return false;
    for (size_t at = 0, part; at < length; at += part) {
        uint8_t key[16];
        part = length - at < PAYLOAD_PART ? length - at : PAYLOAD_PART;
        payload_key(data + at, part, key);
        if (!payload_put(s, key, data + at, part, e) || !buffer_append(list, key, sizeof key, e))
            return false;
    }
    return true;
}

static bool parts_read(struct store *s, const uint8_t *keys, size_t count, struct buffer *out, struct drd_error *e)
{
    bool ok = true;
    for (size_t i = 0; ok && i < count; i++) {
        sqlite3_stmt *st = store_statement(s, ST_PAYLOAD_GET_PART, e);
        if (!st)
            return false;
        sqlite3_bind_blob(st, 1, keys + 16 * i, 16, SQLITE_TRANSIENT);
        bool is_there = sqlite3_step(st) == SQLITE_ROW && sqlite3_column_int64(st, 1) <= PAYLOAD_PART;
        ok = is_there ? payload_read(s, st, out, e) : error_set(e, DRD_EXIT_FATAL, "%s: damaged: a part of a payload is missing", s->path);
        sqlite3_reset(st);
    }
    return ok;
}

static bool payload_put(struct store *s, const uint8_t key[16], const uint8_t *data, size_t length, struct drd_error *e)
{
    bool exists;
    struct buffer list = {0};
    if (!payload_exists(s, key, &exists, e))
        return false;
    if (exists)
        return true;
    bool ok = length <= PAYLOAD_PART || parts_put(s, data, length, &list, e);
    sqlite3_stmt *st = ok ? store_statement(s, ST_PAYLOAD_PUT, e) : NULL;
    s->packed.length = 0;
    ok = st && (list.length || compress_into(s, data, length, LEVEL, &s->packed, e));
    if (ok) {
        const struct buffer *content = list.length ? &list : &s->packed;
        sqlite3_bind_blob(st, 1, key, 16, SQLITE_STATIC);
        sqlite3_bind_int64(st, 2, (sqlite3_int64)length);
        sqlite3_bind_blob64(st, 3, content->data, content->length, SQLITE_STATIC);
        ok = store_run(s, st, e);
    }
    free(list.data);
    return ok;
}

static bool payload_replace(struct store *s, const uint8_t *data, size_t length, struct buffer *out, struct drd_error *e)
{
    uint8_t reference[3 + PAYLOAD_REF] = {0xc7, PAYLOAD_REF, TRACE_EXT_PAYLOAD};
    payload_key(data, length, reference + 3);
    pack_be(reference + 19, length, 8);
    return payload_put(s, reference + 3, data, length, e) && buffer_append(out, reference, sizeof reference, e);
}

bool payload_read(struct store *s, sqlite3_stmt *row, struct buffer *out, struct drd_error *e)
{
    sqlite3_int64 length = sqlite3_column_int64(row, 1);
    const void *key = sqlite3_column_blob(row, 0);
    const void *data = sqlite3_column_blob(row, 2);
    size_t start = out->length;
    uint8_t actual[16];
    if (!key || sqlite3_column_bytes(row, 0) != 16 || !data || length < 0 || length > PAYLOAD_MAX)
        return error_set(e, DRD_EXIT_FATAL, "%s: damaged: not a payload", s->path);
    size_t size = (size_t)sqlite3_column_bytes(row, 2);
    bool is_parted = size >= sizeof parts_magic && !memcmp(data, parts_magic, sizeof parts_magic) && length > PAYLOAD_PART;
    bool ok = is_parted ? parts_read(s, (const uint8_t *)data + sizeof parts_magic, (size - sizeof parts_magic) / 16, out, e)
                        : expand_into(s, data, size, (size_t)length, out, e);
    if (!ok)
        return false;
    if (out->length - start != (size_t)length)
        return error_set(e, DRD_EXIT_FATAL, "%s: damaged: the parts of a payload do not add up to its length", s->path);
    payload_key(out->data + start, (size_t)length, actual);
    if (memcmp(actual, sqlite3_column_blob(row, 0), 16))
        return error_set(e, DRD_EXIT_FATAL, "%s: damaged: a payload of %lld bytes has a checksum mismatch", s->path,
                         (long long)length);
    return true;
}

static bool payload_find(struct store *s, const uint8_t *key, uint64_t length, struct buffer *out, struct drd_error *e)
{
    sqlite3_stmt *st = store_statement(s, ST_PAYLOAD_GET, e);
    if (!st)
        return false;
    sqlite3_bind_blob(st, 1, key, 16, SQLITE_STATIC);
    int rc = sqlite3_step(st);
    bool ok;
    if (rc == SQLITE_DONE)
        ok = error_set(e, DRD_EXIT_FATAL, "%s: damaged: a payload is missing", s->path);
    else if (rc != SQLITE_ROW)
        ok = store_failed(s, e);
    else if ((uint64_t)sqlite3_column_int64(st, 1) != length)
        ok = error_set(e, DRD_EXIT_FATAL, "%s: damaged: the length of a payload differs from its reference", s->path);
    else
        ok = payload_read(s, st, out, e);
    sqlite3_reset(st);
    return ok;
}

bool payload_append(struct store *s, const uint8_t *reference, struct buffer *out, struct drd_error *e)
{
    uint8_t header[PACK_MAX];
    const uint64_t length = unpack_be(reference + 16, 8);
    const struct buffer *known = recent_payload(s->recent, reference);
    if (!buffer_append(out, header, (size_t)(pack_bin_header(header, (uint32_t)length) - header), e))
        return false;
    if (known && known->length == length)
        return buffer_append(out, known->data, known->length, e);
    const size_t start = out->length;
    if (!payload_find(s, reference, length, out, e))
        return false;
    recent_payload_keep(&s->recent, reference, out->data + start, out->length - start);
    return true;
}

/* ---- chunks ---- */

uint64_t chunk_checksum(const struct chunk_row *row)
{
    const uint64_t fields[] = {row->process, row->state.sequence, row->records, row->state.clock, row->state.stamp,
                               row->state.time, row->state.thread, row->raw, row->length};
    return XXH3_64bits_withSeed(row->data, row->size, XXH3_64bits(fields, sizeof fields));
}

/* Copy a piece of stream with its large bins replaced by references. The objects of nested arrays and maps follow their
 * header one after another, so that one loop sees them all. */
static bool move_payloads(struct store *s, const uint8_t *p, const uint8_t *end, struct buffer *out, struct drd_error *e)
{
    const uint8_t *pending = p; /* first byte not yet in `out` */
    out->length = 0;
    while (p < end) {
        struct unpack u;
        const uint8_t *next = unpack_next(p, end, &u);
        if (!next)
            return error_set(e, DRD_EXIT_FATAL, "%s: the chunk to store is not a sequence of records", s->path);
        if (u.type == UNPACK_BIN && u.length >= TRACE_PAYLOAD_MIN) {
            if (!buffer_append(out, pending, (size_t)(p - pending), e) || !payload_replace(s, u.data, u.length, out, e))
                return false;
            pending = next;
        }
        p = next;
    }
    return buffer_append(out, pending, (size_t)(end - pending), e);
}

/* ---- chunks that begin alike ---- */

/* A process begins with its environment, its libraries and what ld.so did with them, which nearly all of a run have in common. So the
 * first chunk of one is a dictionary for the first chunks of the others. They name it in a frame that zstd passes over. */
#define MODEL_MAGIC 0x184d2a5du
#define MODEL_MOST 65536 /* bytes of a column */
#define MODEL_LEAST 512  /* bytes of records: what is shorter tells little */

static void put_u32(uint8_t *to, uint32_t value)
{
    for (int i = 0; i < 4; i++)
        to[i] = (uint8_t)(value >> 8 * i);
}

#define MODEL_HEAD 12
static bool model_name(struct buffer *out, uint32_t process, struct drd_error *e)
{
    uint8_t head[MODEL_HEAD];
    put_u32(head, MODEL_MAGIC);
    put_u32(head + 4, 4);
    put_u32(head + 8, process);
    return buffer_append(out, head, sizeof head, e);
}

static bool model_is_named(const uint8_t *data, size_t size)
{
    return size >= MODEL_HEAD && le32(data) == MODEL_MAGIC && le32(data + 4) == 4;
}

static bool model_keep(struct chunk_model *m, uint32_t process, const struct buffer column[COLUMN_COUNT], struct drd_error *e)
{
    m->is_there = false;
    for (int i = 0; i < COLUMN_COUNT; i++) {
        size_t length = column[i].length < MODEL_MOST ? column[i].length : MODEL_MOST;
        m->column[i].length = 0;
        if (length && !buffer_append(&m->column[i], column[i].data, length, e))
            return false;
    }
    m->process = process;
    m->is_there = true;
    return true;
}

/* One zstd frame after another, one for each column. */
static bool compress_columns(struct store *s, uint32_t process, bool is_first, struct drd_error *e)
{
    struct chunk_model *m = &s->written;
    s->packed.length = 0;
    if (!columns_split(s->column, s->plain.data, s->plain.data + s->plain.length, e))
        return false;
    const bool has_model = is_first && m->is_there && m->process != process;
    if (has_model && !model_name(&s->packed, m->process, e))
        return false;
    for (int i = 0; i < COLUMN_COUNT; i++)
        if (!compress_like(s, has_model ? &m->column[i] : NULL, s->column[i].data, s->column[i].length,
                           i == COLUMN_RECORDS ? RECORDS_LEVEL : LEVEL, &s->packed, e))
            return false;
    if (!is_first || m->is_there || s->column[COLUMN_RECORDS].length < MODEL_LEAST)
        return true;
    return model_keep(m, process, s->column, e);
}

static bool chunk_insert(struct store *s, const struct chunk_row *row, struct drd_error *e)
{
    sqlite3_stmt *st = store_statement(s, ST_CHUNK_PUT, e);
    if (!st)
        return false;
    const uint64_t number[] = {row->process, row->state.sequence, row->records, row->state.clock, row->state.stamp,
                               row->state.time, row->state.thread, row->raw, row->length, chunk_checksum(row)};
    for (int i = 0; i < 10; i++)
        sqlite3_bind_int64(st, 1 + i, (sqlite3_int64)number[i]);
    sqlite3_bind_blob64(st, 11, row->data, row->size, SQLITE_STATIC);
    return store_run(s, st, e);
}

static bool plain_make(struct store *s, const uint8_t *bytes, size_t length, struct drd_error *e)
{
    const enum mask_way way = mask_way(s, true);
    if (!mask_occurs(s->mask, way, bytes, length))
        return move_payloads(s, bytes, bytes + length, &s->plain, e);

    struct buffer masked = {0};
    bool ok = buffer_append(&masked, bytes, length, e);
    if (ok)
        mask_apply(s->mask, way, masked.data, length);
    ok = ok && move_payloads(s, masked.data, masked.data + length, &s->plain, e);
    free(masked.data);
    return ok;
}

bool store_chunk_append(struct store *s, uint32_t process, const struct trace_state *state, const uint8_t *bytes,
                        size_t length, uint64_t records, struct drd_error *e)
{
    store_forget_ends(s);
    if (!plain_make(s, bytes, length, e))
        return false;
    mask_pieces(s->mask, mask_way(s, true), &s->plain);
    if (s->plain.length > CHUNK_MAX)
        return error_set(e, DRD_EXIT_FATAL, "%s: a record of %zu bytes is too large", s->path, s->plain.length);
    if (!compress_columns(s, process, !state->sequence, e))
        return false;
    const struct chunk_row row = {
        .process = process, .records = records, .raw = length, .length = s->plain.length, .state = *state,
        .data = s->packed.data, .size = s->packed.length,
    };
    return chunk_insert(s, &row, e) && workload_index_add(s, process, bytes, length, e);
}

static void chunk_columns(sqlite3_stmt *st, struct chunk_row *row)
{
    row->process = (uint32_t)sqlite3_column_int64(st, 0);
    row->state.sequence = (uint64_t)sqlite3_column_int64(st, 1);
    row->records = (uint64_t)sqlite3_column_int64(st, 2);
    row->state.clock = (uint64_t)sqlite3_column_int64(st, 3);
    row->state.stamp = (uint64_t)sqlite3_column_int64(st, 4);
    row->state.time = (uint64_t)sqlite3_column_int64(st, 5);
    row->state.thread = (uint32_t)sqlite3_column_int64(st, 6);
    row->raw = (uint64_t)sqlite3_column_int64(st, 7);
    row->length = (uint64_t)sqlite3_column_int64(st, 8);
    row->data = sqlite3_column_blob(st, 10);
    row->size = (size_t)sqlite3_column_bytes(st, 10);
}

static bool chunk_damaged(struct store *s, const struct chunk_row *row, const char *how, struct drd_error *e)
{
    return error_set(e, DRD_EXIT_FATAL, "%s: damaged: the chunk of process %u from event %llu on %s", s->path, row->process,
                     (unsigned long long)row->state.sequence, how);
}

/* Expand the frame at *data into `out` and step over it. A frame says how long its content is; believed up to `max`. */
static bool expand_frame(struct store *s, const struct buffer *like, const uint8_t **data, size_t *size, size_t max,
                         struct buffer *out, struct drd_error *e)
{
    size_t frame = ZSTD_findFrameCompressedSize(*data, *size);
    unsigned long long length = ZSTD_getFrameContentSize(*data, *size);
    if (ZSTD_isError(frame) || length > max) /* unknown and wrong are large numbers */
        return error_set(e, DRD_EXIT_FATAL, "%s: damaged: a chunk cannot be decompressed", s->path);
    out->length = 0;
    if (!expand_like(s, like, *data, frame, (size_t)length, out, e))
        return false;
    *data += frame;
    *size -= frame;
    return true;
}

static bool row_is_whole(sqlite3_stmt *st, const struct chunk_row *row)
{
    bool fits = row->data && chunk_checksum(row) == (uint64_t)sqlite3_column_int64(st, 9);
    return row->data && (fits || !page_checking());
}

/* The columns of the chunk that others name: it names none itself. */
static bool model_expand(struct store *s, sqlite3_stmt *st, uint32_t process, struct drd_error *e)
{
    struct chunk_row row;
    if (sqlite3_step(st) != SQLITE_ROW)
        return error_set(e, DRD_EXIT_FATAL,
                         "%s: damaged: process %u, which is needed to decompress other processes, is missing", s->path,
                         process);
    chunk_columns(st, &row);
    if (!row_is_whole(st, &row) || row.length > CHUNK_MAX || model_is_named(row.data, row.size))
        return chunk_damaged(s, &row, "has a checksum mismatch", e);
    for (int i = 0; i < COLUMN_COUNT; i++)
        if (!expand_frame(s, NULL, &row.data, &row.size, row.length, &s->column[i], e))
            return false;
    return model_keep(&s->read, process, s->column, e);
}

static bool model_load(struct store *s, uint32_t process, struct drd_error *e)
{
    if (s->read.is_there && s->read.process == process)
        return true;
    sqlite3_stmt *st = store_statement(s, ST_CHUNK_MODEL, e);
    if (!st)
        return false;
    sqlite3_bind_int64(st, 1, process);
    bool ok = model_expand(s, st, process, e);
    sqlite3_reset(st);
    return ok;
}

static bool expand_columns(struct store *s, const struct chunk_row *row, struct buffer *out, struct drd_error *e)
{
    const uint8_t *data = row->data;
    size_t size = row->size;
    const bool has_model = model_is_named(data, size);
    if (has_model) {
        if (!model_load(s, le32(data + 8), e))
            return false;
        data += MODEL_HEAD;
        size -= MODEL_HEAD;
    }
    if (ZSTD_findFrameCompressedSize(data, size) == size) /* format 1: the records as they are, in one frame */
        return out->length = 0, expand_into(s, data, size, row->length, out, e);
    for (int i = 0; i < COLUMN_COUNT; i++)
        if (!expand_frame(s, has_model ? &s->read.column[i] : NULL, &data, &size, row->length, &s->column[i], e))
            return false;
    if (!buffer_reserve(out, row->length + COLUMNS_SLACK, e))
        return false;
    if (size || !columns_join(s->column, out->data, row->length))
        return chunk_damaged(s, row, "has inconsistent columns", e);
    out->length = row->length;
    return true;
}

static bool chunk_expand(struct store *s, sqlite3_stmt *st, struct chunk_row *row, struct buffer *out, struct drd_error *e)
{
    chunk_columns(st, row);
    if (!row_is_whole(st, row))
        return chunk_damaged(s, row, "has a checksum mismatch", e);
    if (row->length > CHUNK_MAX)
        return error_set(e, DRD_EXIT_FATAL, "%s: damaged: invalid chunk size of %llu bytes", s->path,
                         (unsigned long long)row->length);
    return expand_columns(s, row, out, e);
}

int chunk_load(struct store *s, uint32_t process, uint64_t sequence, bool before, struct chunk_row *row,
               struct buffer *out, struct drd_error *e)
{
    store_let_in(s);
    if (recent_take(s->recent, process, sequence, before, row, out))
        return 1;
    sqlite3_stmt *st = store_statement(s, before ? ST_CHUNK_BEFORE : ST_CHUNK_FROM, e);
    if (!st)
        return -1;
    sqlite3_bind_int64(st, 1, process);
    sqlite3_bind_int64(st, 2, (sqlite3_int64)sequence);
    int rc = sqlite3_step(st);
    int found = rc == SQLITE_ROW ? 1 : 0;
    if (rc == SQLITE_ROW ? !chunk_expand(s, st, row, out, e) : rc != SQLITE_DONE && !store_failed(s, e))
        found = -1;
    row->data = NULL;
    sqlite3_reset(st);
    return found;
}

/* ---- secrets that became known after their bytes were stored ---- */

struct replaced {
    uint8_t old_key[PAYLOAD_KEY], new_key[PAYLOAD_KEY];
};

struct remasking {
    struct replaced *payload;
    size_t payloads;
    struct chunk_row *first; /* They are stored last, because the others still need the old dictionary. */
    size_t firsts;
};

/* The real values come back first, because a new secret may contain an earlier one. */
static void bytes_mask_again(const struct mask *m, struct buffer *bytes, bool is_chunk)
{
    static const enum mask_way ways[] = {MASK_RESTORE, MASK_HIDE};
    for (size_t i = 0; i < sizeof ways / sizeof *ways; i++) {
        mask_apply(m, ways[i], bytes->data, bytes->length);
        if (is_chunk)
            mask_pieces(m, ways[i], bytes);
    }
}

static bool payloads_mask_again(struct store *s, struct remasking *r, struct drd_error *e)
{
    sqlite3_stmt *st = store_statement(s, ST_PAYLOAD_ALL, e);
    struct buffer content = {0};
    bool ok = st != NULL;
    int rc = SQLITE_DONE;
    while (ok && (rc = sqlite3_step(st)) == SQLITE_ROW) {
        struct replaced keys;
        content.length = 0;
        if (!(ok = payload_read(s, st, &content, e)))
            break;
        memcpy(keys.old_key, sqlite3_column_blob(st, 0), PAYLOAD_KEY);
        bytes_mask_again(s->mask, &content, false);
        payload_key(content.data, content.length, keys.new_key);
        if (memcmp(keys.old_key, keys.new_key, PAYLOAD_KEY) != 0) {
            *ARRAY_ADD(r->payload, r->payloads) = keys;
            ok = payload_put(s, keys.new_key, content.data, content.length, e);
        }
    }
    ok = ok && (rc == SQLITE_DONE || store_failed(s, e));
    sqlite3_reset(st);
    free(content.data);
    return ok;
}

static bool payload_delete(struct store *s, const uint8_t key[PAYLOAD_KEY], struct drd_error *e)
{
    sqlite3_stmt *st = store_prepare(s, "DELETE FROM payload WHERE key = ?1", e);
    const bool ok = st && sqlite3_bind_blob(st, 1, key, PAYLOAD_KEY, SQLITE_STATIC) == SQLITE_OK && store_run(s, st, e);
    sqlite3_finalize(st);
    return ok;
}

static bool chunk_update(struct store *s, const struct chunk_row *row, struct drd_error *e)
{
    sqlite3_stmt *st = store_prepare(s, "UPDATE chunk SET checksum = ?1, data = ?2 WHERE process = ?3 AND first = ?4", e);
    if (!st)
        return false;
    sqlite3_bind_int64(st, 1, (sqlite3_int64)chunk_checksum(row));
    sqlite3_bind_blob64(st, 2, row->data, row->size, SQLITE_STATIC);
    sqlite3_bind_int64(st, 3, row->process);
    sqlite3_bind_int64(st, 4, (sqlite3_int64)row->state.sequence);
    const bool ok = store_run(s, st, e);
    sqlite3_finalize(st);
    return ok;
}

static bool chunk_mask_again(struct store *s, uint32_t process, uint64_t first, struct remasking *r, struct drd_error *e)
{
    struct chunk_row row;
    if (chunk_load(s, process, first, false, &row, &s->plain, e) != 1)
        return false;

    const uint64_t before = XXH3_64bits(s->plain.data, s->plain.length);
    for (const struct replaced *p = r->payload; p < r->payload + r->payloads && row.raw != row.length; p++)
        secret_replace(s->plain.data, s->plain.length, (const char *)p->old_key, (const char *)p->new_key, PAYLOAD_KEY);
    bytes_mask_again(s->mask, &s->plain, true);
    if (first && before == XXH3_64bits(s->plain.data, s->plain.length))
        return true;

    if (!compress_columns(s, process, !first, e))
        return false;
    row.size = s->packed.length;
    row.data = first ? s->packed.data : xmemdup(s->packed.data, row.size);
    if (first)
        return chunk_update(s, &row, e);
    *ARRAY_ADD(r->first, r->firsts) = row;
    return true;
}

bool chunks_mask_again(struct store *s, struct drd_error *e)
{
    struct remasking r = {0};
    recent_free(s->recent);
    s->recent = NULL;
    s->written.is_there = false;

    sqlite3_stmt *st = store_prepare(s, "SELECT process, first FROM chunk NOT INDEXED ORDER BY id", e);
    bool ok = st && payloads_mask_again(s, &r, e);
    int rc = SQLITE_DONE;
    while (ok && (rc = sqlite3_step(st)) == SQLITE_ROW)
        ok = chunk_mask_again(s, (uint32_t)sqlite3_column_int64(st, 0), (uint64_t)sqlite3_column_int64(st, 1), &r, e);
    ok = ok && (rc == SQLITE_DONE || store_failed(s, e));
    sqlite3_finalize(st);

    for (size_t i = 0; i < r.firsts; i++) {
        ok = ok && chunk_update(s, &r.first[i], e);
        free((void *)(uintptr_t)r.first[i].data);
    }
    for (size_t i = 0; ok && i < r.payloads; i++)
        ok = payload_delete(s, r.payload[i].old_key, e);
    s->read.is_there = false;
    free(r.first);
    free(r.payload);
    return ok;
}
