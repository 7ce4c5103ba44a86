/* Bytes to trees of named values, without the code that wrote them. Nothing here knows Raft.
 *
 * A tree is a JSON value whose strings may hold any bytes. If the format has a schema, fields that the sender omitted
 * have their zero values. */
#ifndef DRD_FORMATS_TREE_H
#define DRD_FORMATS_TREE_H

#include <jansson.h>

#include "util/buffer.h"

#define TREE_DEPTH_MOST 24
#define TREE_TYPE "@type" /* the member that holds the name of a Go struct */

struct tree_message {
    json_t *tree;   /* valid during the callback */
    size_t end;     /* the offset after its last byte */
    char label[64]; /* the path or method of its call, or the word before it */
    uint64_t call;  /* the same in a request and its answer on one connection; 0: the transport has no calls */
    bool is_answer;
    bool is_damaged; /* It begins as JSON does, but is invalid. The tree is null. */
};

typedef void (*tree_fn)(void *context, const struct tree_message *m);

/* Finds JSON, gob and msgpack in one direction of a connection: in HTTP/1, in Go's net/rpc, or in any framing. */
void trees_find(const uint8_t *data, size_t length, tree_fn fn, void *context);
/* Reads the one JSON object, msgpack map or array, or gob value with its types at `data`, and alters no number. Returns
 * its length, or 0 if there is none. */
size_t tree_exact_read(const uint8_t *data, size_t length, json_t **tree);
/* A new reference to the value, or to the tree that it encodes if it is such a string. */
json_t *tree_unwrap(json_t *value);
/* Appends the values without their names, in the order of the names. Equal trees give equal bytes. */
void tree_flatten(json_t *value, struct buffer *out);
bool tree_is_zero(json_t *value);

/* tree_gob.c. Zeros are the start of a stream; json_decref frees `types`. */
struct gob_stream {
    json_t *types;
    size_t steps;  /* that its reader may still take */
    bool is_exact; /* Numbers keep their values, and not only their bits. Omitted fields stay omitted. */
};
/* The length of the message at `data`; 0: there is none. A message that defines a type has no tree. */
size_t gob_read(struct gob_stream *s, const uint8_t *data, size_t length, json_t **tree);

#endif
