/* A bolt database (bbolt, boltdb), read from what a program wrote to its file: etcd keeps its state in one,
 * hashicorp/raft its log.
 *
 * Pages are never changed in place: a transaction writes all that it changes to free ones, and then a meta page that
 * names the new root. So the tree of the transaction before is still there when the next one is complete, and the two
 * can be compared. Sources: page.go, db.go, bucket.go, tx.go of boltdb 1.3. */
#ifndef DRD_PROTOCOL_BOLT_H
#define DRD_PROTOCOL_BOLT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define BOLT_FILE_MAX (4ull << 30) /* what a larger file holds behind this is not looked at */

struct bolt_bytes {
    const uint8_t *data;
    size_t length;
};

uint64_t bolt_number(struct bolt_bytes b); /* eight bytes, big endian; 0: it is none */

struct bolt;
struct bolt *bolt_create(void);
void bolt_destroy(struct bolt *b);

/* A database in a file that the caller has mapped. Reports damage to the file. NULL: it has no usable meta page. */
struct stored_file;
struct bolt *bolt_open(struct stored_file *file);

/* Bytes of a file show that it is a bolt database with this bucket: a page that lists the buckets, or a file read as a
 * whole. */
bool bolt_has_bucket(const uint8_t *data, size_t length, const char *bucket);
/* Whether a file read as a whole has no key in this bucket. */
bool bolt_is_empty(const uint8_t *data, size_t length, const char *bucket);

/* What was written at this offset. True: a transaction is complete with it. */
bool bolt_write(struct bolt *b, uint64_t offset, const uint8_t *data, size_t length);
/* What the file held when it was opened and read. True: there is a database in it. */
bool bolt_read(struct bolt *b, uint64_t offset, const uint8_t *data, size_t length);

/* Everything in a bucket, in the order of the keys. */
typedef void (*bolt_fn)(void *context, struct bolt_bytes key, struct bolt_bytes value);
void bolt_each(const struct bolt *b, const char *bucket, bolt_fn fn, void *context);
/* The same after bolt_open. It checks the pages of all buckets, reports the damaged ones and skips them. */
void bolt_scan(const struct bolt *b, const char *bucket, bolt_fn fn, void *context);
/* What the latest transaction put into it, or changed. */
void bolt_changes(const struct bolt *b, const char *bucket, bolt_fn fn, void *context);
/* Whether the latest transaction changed the bucket. */
bool bolt_touched(const struct bolt *b, const char *bucket);

/* A value; data NULL: there is none. */
struct bolt_bytes bolt_get(const struct bolt *b, const char *bucket, const char *key);
/* The first and the last key; data NULL: the bucket is empty, or there is none. */
struct bolt_bytes bolt_first(const struct bolt *b, const char *bucket);
struct bolt_bytes bolt_last(const struct bolt *b, const char *bucket);

#endif
