/* What the files of src/base/store/ share. */
#ifndef DRD_STORE_INTERNAL_H
#define DRD_STORE_INTERNAL_H

#include <sqlite3.h>
#include <zstd.h>

#include "store/columns.h"
#include "store/page.h"
#include "store/store.h"
#include "util/basis.h"
#include "util/buffer.h"
#include "util/map.h"

/* Limits that a damaged or hostile file cannot exceed: what it makes us allocate. */
#define CHUNK_MAX (16u << 20)   /* bytes of a chunk, payloads moved out */
#define PAYLOAD_MAX UINT32_MAX      /* bytes of a payload: no bin of msgpack is longer */
#define PAYLOAD_PART (512u << 20)   /* a longer one stands in parts: SQLite takes no value of more than 1,000,000,000 bytes */
#define PAYLOAD_REF 24          /* bytes of an ext TRACE_EXT_PAYLOAD: key and length */

#define AIDS_FACT "aids:" /* and the name of a derived result */

/* The prepared statements. Their SQL stands in store.c. */
enum statement {
    ST_FACT_SET,
    ST_FACT_GET,
    ST_PROCESS_PUT,
    ST_PROCESS_ALL,
    ST_CHUNK_PUT,
    ST_CHUNK_FROM,
    ST_CHUNK_BEFORE,
    ST_CHUNK_MODEL,
    ST_PAYLOAD_HAS,
    ST_PAYLOAD_PUT,
    ST_PAYLOAD_GET, ST_PAYLOAD_GET_PART,
    ST_PAYLOAD_ALL,
    ST_COUNT,
};

/* The first chunk of a process, as a dictionary for those of others: they begin alike. */
struct chunk_model {
    bool is_there;
    uint32_t process;
    struct buffer column[COLUMN_COUNT];
};

struct store {
    sqlite3 *db;
    char *path;
    int lock_fd; /* holds the flock(2); closed after the database, for a close drops SQLite's own locks on the file */
    sqlite3_stmt *statement[ST_COUNT];
    ZSTD_CCtx *compressor;     /* reused: setting one up costs more than a small chunk */
    ZSTD_DCtx *decompressor;
    struct buffer plain, packed; /* chunk being written: payloads moved out; compressed */
    struct buffer column[COLUMN_COUNT]; /* of the chunk being written or read */
    struct chunk_model written, read;   /* what chunks that are being written, or read, are compressed with */
    struct recent *recent;              /* NULL: nothing was read yet */
    struct mask *mask;                  /* NULL: not needed yet */
    struct host *host;                  /* hosts.c */
    size_t hosts;
    bool knows_hosts;
    struct map ends;                    /* connection_ends.c: a set, by connection_end_key */
    bool knows_ends, has_all_ends;
    bool hides_derived, is_on_trial;    /* derived.c */
    struct basis basis;                 /* of the results that are added: it begins when the store is opened */
    uint64_t held_since;                /* store_hold, ns; 0: it is not held */
    struct page_list pages;             /* live.c */
    struct loaded_run *loaded;          /* run.c: the latest; NULL: none yet */
    bool is_reader;                     /* It changes neither the processes nor their streams. */
};

/* The statement, ready for binding; NULL on failure. Callers reset it when done. */
sqlite3_stmt *store_statement(struct store *s, enum statement which, struct drd_error *e);
/* One that is made once, for the caller to finalize; NULL on failure. */
sqlite3_stmt *store_prepare(struct store *s, const char *sql, struct drd_error *e);
/* Run one that returns no rows, and reset it. */
bool store_run(struct store *s, sqlite3_stmt *statement, struct drd_error *e);
/* Turn the database's last error into words. Returns false. */
bool store_failed(struct store *s, struct drd_error *e);
bool store_execute(struct store *s, const char *sql, struct drd_error *e);
/* Where the file is held for long: between two pieces that are read. */
void store_let_in(struct store *s);

void runs_unload(struct store *s); /* run.c */

/* connection_ends.c. False: no recorded process has this end of a connection (connection_end_key). */
bool store_may_have_end(struct store *s, uint64_t end_key);
void store_forget_ends(struct store *s); /* when a stream grows */

/* mask.c. What to do with the bytes that are written, or read. */
enum mask_way { MASK_KEEP, MASK_HIDE, MASK_RESTORE };
enum mask_way mask_way(struct store *s, bool is_writing); /* s->mask is there afterwards */
bool mask_occurs(const struct mask *m, enum mask_way way, const void *bytes, size_t length);
void mask_apply(const struct mask *m, enum mask_way way, void *bytes, size_t length);
bool mask_may_change(const struct mask *m, enum mask_way way);
void mask_free(struct mask *m); /* accepts NULL */
/* mask_pieces.c. As mask_apply, for the values that consecutive calls of a chunk split. Returns whether there was one. */
bool mask_pieces(const struct mask *m, enum mask_way way, struct buffer *chunk);
/* chunk.c. Applies the present mask to all stored chunks and payloads. */
bool chunks_mask_again(struct store *s, struct drd_error *e);

/* live.c. The file that this process reads for the run at `path`. */
const char *live_file_of(const char *path);
struct store *store_open_unlocked(const char *path);
/* origin.c. Whether the run was recorded into the file behind `fd`. */
bool origin_is_file(struct store *s, int fd);

bool store_fact_is_unmasked(const char *key);
/* sweep.c. Binds a text as the sweep would leave it, for the tables that others may read before the run is closed. */
void store_bind_swept(struct store *s, sqlite3_stmt *statement, int index, const char *text);
/* sweep.c. Masks the secrets that this process knows in every text of a file that it has written to. */
void store_sweep(struct store *s);

/* One row of table chunk, as stored. */
struct chunk_row {
    uint32_t process;
    uint64_t records, raw, length; /* raw: bytes of stream; length: without the payloads */
    struct trace_state state;      /* before the first record; state.sequence is its number */
    const uint8_t *data;
    size_t size;
};
uint64_t chunk_checksum(const struct chunk_row *row);

/* The piece of a process's stream that begins at a sequence number or later (`before`: or earlier), checked and expanded
 * into `out`, columns put together. 1: found, 0: there is none, -1: error. */
int chunk_load(struct store *s, uint32_t process, uint64_t sequence, bool before, struct chunk_row *row,
               struct buffer *out, struct drd_error *e);

/* recent.c. Whether the row is the one that chunk_load finds by these. */
bool chunk_is(const struct chunk_row *row, uint32_t process, uint64_t sequence, bool before);
/* As chunk_load, without the file. What was in `out` is freed. False: it is not there. */
bool recent_take(struct recent *r, uint32_t process, uint64_t sequence, bool before, struct chunk_row *row, struct buffer *out);
bool recent_has_room(const struct recent *r, size_t size);
void recent_reads_again(struct recent **recent); /* more room */
/* Leaves `content` empty. */
void recent_keep(struct recent **recent, const struct chunk_row *row, struct buffer *content);
/* Payloads that came twice: what many processes read when they begin. NULL: it is not there. */
#define PAYLOAD_KEY 16
const struct buffer *recent_payload(const struct recent *r, const uint8_t key[PAYLOAD_KEY]);
void recent_payload_keep(struct recent **recent, const uint8_t key[PAYLOAD_KEY], const uint8_t *data, size_t length);
void recent_free(struct recent *r); /* accepts NULL */

/* Append the payload that a reference (PAYLOAD_REF bytes) stands for to `out`, content checked. */
bool payload_append(struct store *s, const uint8_t *reference, struct buffer *out, struct drd_error *e);
/* Check the row of ST_PAYLOAD_ALL or ST_PAYLOAD_GET that a statement stands on; content goes to `out`, after what is there. */
bool payload_read(struct store *s, sqlite3_stmt *row, struct buffer *out, struct drd_error *e);

#endif
