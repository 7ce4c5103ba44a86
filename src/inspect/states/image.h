/* An image is a copy of everything that a value reaches in a stopped process. Maps and trees become sorted tables, so
 * that two images are equal if the contents are, whatever their layout in memory. */
#ifndef DRD_STATES_IMAGE_H
#define DRD_STATES_IMAGE_H

#include "values/value.h"

/* Memory that is freed all at once. */
struct arena {
    void **block;
    size_t blocks;
    uint8_t *at;
    size_t left, total;
};
void *arena_allocate(struct arena *a, size_t size); /* zeroed */
void *arena_copy(struct arena *a, const void *from, size_t size);
void arena_fini(struct arena *a);

enum item_shape {
    ITEM_NIL,
    ITEM_OPAQUE, /* not copied, and equal to anything: a lock, a channel, a logger */
    ITEM_NUMBER,
    ITEM_TIME, /* `number` is in nanoseconds since 1970 */
    ITEM_TEXT,
    ITEM_POINTER,
    ITEM_RECORD, /* a struct or an array */
    ITEM_SEQUENCE,
    ITEM_TABLE,
};

enum label_kind {
    LABEL_POSITION, /* `length` is the position */
    LABEL_FIELD,
    LABEL_STRING, /* a key that is text */
    LABEL_KEY,    /* any other key, as it is printed */
    LABEL_TABLE,  /* the name of a table or bucket, which is part of the schema and not of the data */
};

/* How an item is reached from its parent. The text is not masked, and may hold any bytes. */
struct label {
    const char *text;
    uint32_t length;
    enum label_kind kind;
};

enum item_file { FILE_NONE, FILE_BOLT, FILE_SQLITE };

struct item {
    struct label label;
    struct type *type; /* may be NULL */
    uint64_t address;  /* of a word that changes when the value does; 0: there is none */
    union {
        uint64_t number;
        const char *text;
        struct item *child;
    };
    uint32_t count; /* of bytes or children */
    uint8_t shape;
    uint8_t file;     /* enum item_file: it is a database, which outlasts its process */
    bool is_variant;  /* of an enum of Rust; its type has the name */
    bool is_indirect; /* `address` is that of a pointer or an interface that leads to the value. */
};

enum image_part { IMAGE_VALUES, IMAGE_LINKS /* of the nodes of a tree */ };

/* What a guess left out. */
struct image_skip {
    const struct type *type;
    enum image_part part;
    uint64_t count; /* of values or nodes */
};

struct image {
    struct item root;
    size_t items;
    size_t cost;         /* of taking it, in values */
    bool lacks_database; /* It reaches an SQL database that could not be read. */
    struct image_skip *skip;
    size_t skips;
    struct arena arena;
};

struct image_root {
    const char *name; /* NULL if it is the only root */
    struct value value;
};

struct image_files {
    /* Returns the path of a copy of the file that the program opened by this name, or NULL. */
    const char *(*find)(void *context, const char *name);
    void *context;
};

/* NULL if the state exceeds the limits. `files` may be NULL. */
struct image *image_take(struct reader *r, const struct image_files *files, const struct image_root *root,
                         size_t roots);
/* For people: it follows at most `pointers` in a row, and reads the strings of C. What lies beyond is opaque. */
struct image *image_take_near(struct reader *r, struct value root, unsigned pointers);
void image_free(struct image *image); /* accepts NULL */

uint64_t image_time(struct reader *r, struct value time); /* of a time.Time, as in an item */

/* type_names.c: the name of a struct with its import path or crate. */
void type_name_text(const struct type *t, char *out, size_t size);
bool type_is_of_go_library(const struct type *t);

/* report.c: adds what the image left out. */
struct states_report;
void states_skips_add(struct states_report *report, const struct image *image);

/* ---- path.c ---- */

struct path {
    struct label *label;
    size_t labels;
};

int label_compare(const struct label *a, const struct label *b);
void path_copy(struct path *to, const struct path *from, size_t labels, struct arena *a);
/* Follows pointers, unless they lead to a record. */
const struct item *item_settle(const struct item *item);
const struct item *item_follow(const struct item *item);                        /* past all pointers */
const struct item *item_find(const struct item *root, const struct path *path); /* NULL if it is missing */
bool item_is_empty(const struct item *item);
/* Changes if the item or anything near below it does. Accepts NULL. */
uint64_t item_digest(const struct item *item);

/* Both mask secrets: those of the store, which may be NULL, and the values of fields that are named like one. */
void path_text(const struct path *path, struct store *s, char *out, size_t size);
void item_text(const struct item *item, const struct path *path, struct store *s, char *out, size_t size);

static inline bool item_has_fields(const struct item *item)
{
    return item->shape == ITEM_RECORD && item->count && item->child->label.kind == LABEL_FIELD;
}

#endif
