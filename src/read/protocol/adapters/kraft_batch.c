/* Kafka's record batches (message format 2). Each record is one entry. Sources: "Message Format" in Kafka's manual,
 * VotersRecord.json in kafka-clients, and the schemas in kafka-metadata. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <xxhash.h>

#include "protocol/adapters/kraft.h"
#include "util/alloc.h"
#include "util/bytes.h"
#include "util/checksum.h"
#include "util/secret_value.h"
#include "util/text.h"

/* Offsets in a batch. The checksum covers the attributes and all that follows. */
enum {
    BATCH_LENGTH = 8,
    BATCH_EPOCH = 12,
    BATCH_MAGIC = 16,
    BATCH_CHECKSUM = 17,
    BATCH_ATTRIBUTES = 21,
    BATCH_LAST_DELTA = 23,
    BATCH_TIME = 27,
    BATCH_COUNT = 57,
    BATCH_RECORDS = 61,
};

#define MAGIC 2
#define ATTRIBUTE_COMPRESSION 0x07
#define ATTRIBUTE_CONTROL 0x20
#define BATCH_MOST (1u << 30)
#define OFFSET_MOST (UINT64_C(1) << 62)
#define WORD_LEAST 3 /* Shorter runs of printable bytes are mostly parts of numbers. */

enum { CONTROL_LEADER_CHANGE = 2, CONTROL_FOOTER = 4, CONTROL_VOTERS = 6 };
enum { METADATA_CONFIG = 4, METADATA_NO_OP = 20 };

static const char *const metadata_names[] = {
    [0] = "RegisterBroker",
    [1] = "UnregisterBroker",
    [2] = "Topic",
    [3] = "Partition",
    [METADATA_CONFIG] = "Config",
    [5] = "PartitionChange",
    [7] = "FenceBroker",
    [8] = "UnfenceBroker",
    [9] = "RemoveTopic",
    [10] = "DelegationToken",
    [11] = "UserScramCredential",
    [12] = "FeatureLevel",
    [14] = "ClientQuota",
    [15] = "ProducerIds",
    [17] = "BrokerRegistrationChange",
    [18] = "AccessControlEntry",
    [19] = "RemoveAccessControlEntry",
    [METADATA_NO_OP] = "NoOp",
    [23] = "BeginTransaction",
    [24] = "EndTransaction",
    [25] = "AbortTransaction",
    [27] = "RegisterController",
    [29] = "UnregisterController",
};

enum stored_damage kraft_batch_check(const uint8_t *data, size_t size, size_t *length)
{
    static const uint8_t zeros[BATCH_CHECKSUM];
    if (!memcmp(data, zeros, size < sizeof zeros ? size : sizeof zeros))
        return size < sizeof zeros ? STORED_CUT : STORED_ZEROS;
    if (size <= BATCH_MAGIC)
        return STORED_CUT;

    const size_t whole = BATCH_EPOCH + (size_t)be32(data + BATCH_LENGTH);
    const bool is_plausible = whole >= BATCH_RECORDS && whole <= BATCH_MOST && be64(data) < OFFSET_MOST;
    if (data[BATCH_MAGIC] != MAGIC || !is_plausible)
        return STORED_MALFORMED;

    *length = whole;
    if (whole > size)
        return STORED_CUT;
    const uint32_t checksum = checksum_crc32c(0, data + BATCH_ATTRIBUTES, whole - BATCH_ATTRIBUTES);
    return checksum == be32(data + BATCH_CHECKSUM) ? STORED_SOUND : STORED_CHECKSUM;
}

uint64_t kraft_batch_previous(const uint8_t *batch)
{
    return be64(batch);
}

uint64_t kraft_batch_last(const uint8_t *batch)
{
    return be64(batch) + be32(batch + BATCH_LAST_DELTA) + 1;
}

uint64_t kraft_batch_term(const uint8_t *batch)
{
    return be32(batch + BATCH_EPOCH);
}

/* Returns the ids of a VotersRecord as in RAFT_FACT_CONFIGURATION, or NULL. */
static char *voters_parse(struct kraft_bytes value)
{
    char text[KRAFT_VOTERS_TEXT] = "";
    size_t used = 0;
    kraft_int(&value, 2); /* its version */
    for (uint64_t voters = kraft_count(&value); voters && !value.is_bad; voters--) {
        used += (size_t)snprintf(text + used, sizeof text - used, "%s%" PRId64, used ? " " : "", kraft_int(&value, 4));
        if (used >= sizeof text)
            return NULL;

        kraft_take(&value, KRAFT_UUID);
        for (uint64_t endpoints = kraft_count(&value); endpoints && !value.is_bad; endpoints--) {
            kraft_string(&value); /* listener */
            kraft_string(&value); /* host */
            kraft_int(&value, 2); /* port */
            kraft_tags(&value, NULL, 0);
        }
        kraft_take(&value, 4); /* supported versions */
        kraft_tags(&value, NULL, 0);
        kraft_tags(&value, NULL, 0);
    }
    return value.is_bad || !used ? NULL : xstrdup(text);
}

static void control_describe(struct raft_entry *entry, struct kraft_bytes key, struct kraft_bytes value)
{
    kraft_int(&key, 2); /* its version */
    const int64_t type = kraft_int(&key, 2);
    entry->type = type == CONTROL_VOTERS ? 'm' : 'n';
    if (type == CONTROL_VOTERS) {
        entry->members = voters_parse(value);
        snprintf(entry->text, sizeof entry->text, "Voters %.40s", entry->members ? entry->members : "");
    } else if (type == CONTROL_LEADER_CHANGE) {
        kraft_int(&value, 2);
        snprintf(entry->text, sizeof entry->text, "LeaderChange %" PRId64, kraft_int(&value, 4));
    } else {
        snprintf(entry->text, sizeof entry->text, "%s", type == CONTROL_FOOTER ? KRAFT_FOOTER : "Control");
    }
}

static bool is_printable(struct kraft_bytes b)
{
    for (size_t i = 0; i < b.length; i++) {
        if (b.data[i] < ' ' || b.data[i] > '~')
            return false;
    }
    return !b.is_bad;
}

static void word_add(struct buffer *text, const char *separator, struct kraft_bytes word)
{
    if (!word.length || !is_printable(word))
        return;
    buffer_add(text, separator, strlen(separator));
    buffer_add(text, word.data, word.length);
}

/* Configuration records hold passwords in plain text. Kafka hides the values of such keys too. */
static bool is_sensitive(struct kraft_bytes key)
{
    return key.data && secret_is_setting((const char *)key.data, key.length);
}

/* A metadata record is named by its type, and by the name that most types begin with. */
static void metadata_describe(struct raft_entry *entry, struct kraft_bytes value)
{
    kraft_varint(&value); /* the version of the frame */
    const uint64_t type = kraft_varint(&value);
    kraft_varint(&value); /* the version of the record */
    const bool is_named =
        !value.is_bad && type < sizeof metadata_names / sizeof *metadata_names && metadata_names[type];
    const char *name = is_named ? metadata_names[type] : "Record";
    entry->type = type == METADATA_NO_OP ? 'n' : 'c';

    struct buffer text = {0};
    buffer_add(&text, name, strlen(name));
    if (type == METADATA_CONFIG) {
        kraft_int(&value, 1); /* the type of the resource */
        word_add(&text, " ", kraft_string(&value));
        const struct kraft_bytes key = kraft_string(&value);
        word_add(&text, " ", key);
        if (!is_sensitive(key))
            word_add(&text, "=", kraft_string(&value));
    } else {
        const struct kraft_bytes first = kraft_string(&value);
        if (first.length >= WORD_LEAST)
            word_add(&text, " ", first);
    }
    entry_text(entry->text, sizeof entry->text, text.data, text.length);
    free(text.data);
}

static struct kraft_bytes record_part(struct kraft_bytes *record)
{
    const int64_t length = kraft_zigzag(record);
    return kraft_take(record, length < 0 ? 0 : (uint64_t)length);
}

static bool record_parse(const uint8_t *batch, struct kraft_bytes record, struct raft_entry *entry)
{
    kraft_int(&record, 1); /* attributes */
    const uint64_t time = be64(batch + BATCH_TIME) + (uint64_t)kraft_zigzag(&record);
    kraft_zigzag(&record); /* its place in the batch */
    const struct kraft_bytes key = record_part(&record);
    const struct kraft_bytes value = record_part(&record);
    if (record.is_bad)
        return false;

    if (batch[BATCH_ATTRIBUTES + 1] & ATTRIBUTE_CONTROL)
        control_describe(entry, key, value);
    else
        metadata_describe(entry, value);
    /* The leader's time is the same in all copies, and tells two no-ops apart. */
    entry->digest = XXH3_64bits_withSeed(value.data, value.length, time ^ (uint64_t)entry->type);
    return true;
}

bool kraft_batch_entries(const uint8_t *batch, size_t length, struct raft_message *m)
{
    const uint64_t previous = kraft_batch_previous(batch);
    const uint64_t count = kraft_batch_last(batch) - previous;
    if (count != be32(batch + BATCH_COUNT) || count > length) /* The metadata log is never compacted by key. */
        return false;

    const bool is_compressed = batch[BATCH_ATTRIBUTES + 1] & ATTRIBUTE_COMPRESSION;
    struct kraft_bytes records = {batch + BATCH_RECORDS, length - BATCH_RECORDS, false};
    for (uint64_t i = 1; i <= count; i++) {
        struct raft_entry *entry = message_entry(m);
        if (!entry)
            return false;

        *entry = (struct raft_entry){.index = previous + i, .term = kraft_batch_term(batch), .type = '?'};
        if (!is_compressed && !record_parse(batch, record_part(&records), entry))
            return false;
    }
    return true;
}
