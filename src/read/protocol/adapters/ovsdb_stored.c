/* ovsdb-server: a clustered database file that nobody recorded. Sources: ovsdb/log.c and raft-private.c of 3.1. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <nettle/base16.h>
#include <nettle/sha1.h>

#include "protocol/adapters/ovsdb.h"
#include "protocol/stored.h"
#include "util/json_read.h"
#include "util/text.h"

#define VALUE_MAX (256u << 10) /* A longer value is not parsed: the first record holds the whole database. */
#define RECORD_MAX (1u << 20)  /* without such values */
#define STDIO_BUFFER 4096
#define SEARCHED 65536 /* for a header, if the first one is damaged */

struct log {
    struct walk *walk;
    struct stored_file *file;
    struct ovsdb_header header; /* that was checked last */
    uint64_t term;
};

static bool checksum_matches(struct stored_file *f, size_t offset, const struct ovsdb_header *header)
{
    struct sha1_ctx hash;
    sha1_init(&hash);
    for (size_t done = 0; done < header->length; done += STORED_PIECE) {
        size_t piece = header->length - done < STORED_PIECE ? header->length - done : STORED_PIECE;
        f->touch(f->context, offset + done, piece);
        sha1_update(&hash, piece, f->data + offset + done);
    }

    uint8_t digest[SHA1_DIGEST_SIZE];
    char text[SHA1_TEXT] = "";
    sha1_digest(&hash, sizeof digest, digest);
    base16_encode_update(text, sizeof digest, digest);
    return strcmp(text, header->sha1) == 0;
}

static enum stored_damage record_check(void *context, size_t offset, size_t *length)
{
    struct log *l = context;
    const size_t left = l->file->size - offset;
    if (!l->file->data[offset])
        return STORED_ZEROS;

    const int found = ovsdb_header_read(l->file->data + offset, left, &l->header);
    if (!found)
        return STORED_MALFORMED;
    if (found < 0 || l->header.length > left - l->header.size)
        return STORED_CUT;

    *length = l->header.size + l->header.length;
    return checksum_matches(l->file, offset + l->header.size, &l->header) ? STORED_SOUND : STORED_CHECKSUM;
}

/* Copies a JSON object, and replaces each of its long values by ["N bytes"]. Returns false if it is still too long. */
static bool record_shorten(struct stored_file *f, size_t offset, size_t end, struct buffer *out)
{
    size_t copied = offset;
    size_t value = offset;
    size_t depth = 0;
    bool in_string = false;
    for (size_t at = offset; at < end; at++) {
        const uint8_t c = f->data[at];
        if (at % STORED_PIECE == 0)
            f->touch(f->context, at, 0);
        if (in_string || c == '"') {
            at += in_string && c == '\\';
            in_string ^= c == '"';
        } else if (c == '{' || c == '[') {
            value = ++depth == 2 ? at : value;
        } else if ((c == '}' || c == ']') && depth-- == 2 && at - value > VALUE_MAX) {
            char text[48];
            if (out->length + (value - copied) > RECORD_MAX)
                return false;
            buffer_add(out, f->data + copied, value - copied);
            buffer_add(out, text, (size_t)snprintf(text, sizeof text, "[\"%zu bytes\"]", at + 1 - value));
            copied = at + 1;
        }
    }
    if (out->length + (end - copied) > RECORD_MAX)
        return false;
    buffer_add(out, f->data + copied, end - copied);
    return true;
}

/* Facts that a recording gets from messages instead. */
static void other_facts(struct walk *w, const json_t *record)
{
    const char *id = json_string_value(json_object_get(record, "server_id"));
    const char *address = json_string_value(json_object_get(record, "local_address"));
    const char *colon = address ? strchr(address, ':') : NULL;
    if (id && colon)
        walk_address(w, colon + 1, id);

    const char *leader = json_string_value(json_object_get(record, "leader"));
    if (!leader)
        return;
    struct raft_fact fact = {.kind = RAFT_FACT_ROLE, .role = 2};
    fact.term = jr_uint(record, "term");
    text_copy(leader, fact.peer, sizeof fact.peer);
    walk_file_fact(w, &fact);
}

static void record_take(void *context, size_t offset, size_t length)
{
    struct log *l = context;
    const size_t body = offset + l->header.size;
    struct buffer shortened = {0};
    json_t *record = NULL;
    if (l->header.length <= VALUE_MAX)
        record = json_loadb((const char *)l->file->data + body, l->header.length, 0, NULL);
    else if (record_shorten(l->file, body, offset + length, &shortened))
        record = json_loadb((const char *)shortened.data, shortened.length, 0, NULL);
    free(shortened.data);

    if (!record) {
        stored_report(l->file, offset, STORED_MALFORMED);
        return;
    }
    ovsdb_record_facts(l->walk, &l->term, record);
    other_facts(l->walk, record);
    json_decref(record);
}

static void log_read(void *state, struct walk *w, struct stored_file *f)
{
    struct log l = {.walk = w, .file = f};
    const struct stored_records records = {&l, 1, record_check, record_take};
    struct stored_tail tail = stored_records_read(f, 0, f->size, &records);
    (void)state;

    /* The server writes a long record in several calls, each a multiple of its buffer. The first record is complete
     * before the file gets its name. */
    if (tail.damage == STORED_CUT && tail.offset)
        tail.damage = (f->size - tail.offset) % STDIO_BUFFER ? STORED_TAIL_CUT : STORED_TORN;
    stored_report(f, tail.offset, tail.damage);
}

static bool is_log(const struct stored_file *f)
{
    const size_t magic = strlen(OVSDB_MAGIC);
    if (stored_is_named(f, "*.tmp") || f->size < magic)
        return false;
    return !memcmp(f->data, OVSDB_MAGIC, magic) ||
           memmem(f->data, f->size < SEARCHED ? f->size : SEARCHED, "}\n" OVSDB_MAGIC, magic + 2);
}

static const struct stored_part parts[] = {
    {"@", STORED_LOG, log_read, NULL},
    {0},
};

const struct stored_format stored_ovsdb = {
    .system = "ovsdb-server",
    .adapter = &adapter_ovsdb,
    .is_anchor = is_log,
    .parts = parts,
    .has_checksums = true,
    .has_terms = true,
    .has_exact_id = true,
    .has_snapshots = true,
};
