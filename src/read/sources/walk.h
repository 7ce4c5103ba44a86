/* One pass over a run: flow and adapters together. protocol_walk and protocol_index are both made of it. */
#ifndef DRD_SOURCES_WALK_H
#define DRD_SOURCES_WALK_H

#include "protocol/adapter.h"

struct source_hint;
struct http2_frame;

/* What the walk tells. All may be NULL. */
struct walk_listener {
    void *context;
    raft_fact_fn fact;
    /* A message (of a known protocol), or the bytes of one call (name "data"), passed an end of a connection. `end_offset`
     * is the offset in that direction after its last byte. */
    void (*message)(void *context, struct flow_end *end, enum flow_way way, uint64_t end_offset, size_t length,
                    const char *name, const struct flow_at *at);
    /* Bytes passed an end, before the messages that end in them; and as flow_handler.unsent, after end->offset went back. */
    void (*bytes)(void *context, struct flow_end *end, enum flow_way way, const uint8_t *data, size_t length,
                  const struct flow_at *at);
    /* What the adapters get of these bytes: the same, or their plain text. `offset` counts that. NULL: not known. */
    void (*content)(void *context, struct flow_end *end, enum flow_way way, uint64_t offset, const uint8_t *data,
                    size_t length, const struct flow_at *at);
    void (*frame)(void *context, struct flow_end *end, enum flow_way way, const struct http2_frame *frame,
                  const struct flow_at *at);
    void (*unsent)(void *context, struct flow_end *end);
    void (*opened)(void *context, struct flow_connection *c, struct flow_end *end);
    void (*closed)(void *context, struct flow_end *end, const struct flow_at *at);
    void (*freed)(void *context, struct flow_connection *c, void *user);
    void (*written)(void *context, const struct flow_write *write);
    void (*synced)(void *context, struct flow_file *file, uint64_t number, const struct flow_at *at);
    void (*file_freed)(void *context, struct flow_file *file);
    void (*file_read)(void *context, const char *path, struct trace_bytes bytes, const struct flow_at *at);
    /* Only in protocol_walk_all: each event, after its facts. False ends the walk. */
    bool (*event)(void *context, const struct trace_event *event);
    /* A message of gRPC, before the adapters get it. */
    void (*call)(void *context, const struct way *way, const struct http2_call *call, const uint8_t *data, size_t length, const struct flow_at *at);
    /* False: further parcels of this open file and way are not needed. Most pipes carry only output. */
    bool (*parcel)(void *context, const struct flow_parcel *parcel);
    struct source_hint *hint; /* is filled in */
    bool wants_all_sources;    /* before sources/sources.h chooses among them */
};

struct walk *walk_create(const struct walk_listener *listener);
void walk_destroy(struct walk *w);
void walk_event(struct walk *w, const struct trace_event *event);
bool walk_wants(int32_t code);
/* Adds the run's derived records to the walk. Every event must then go to walk_step, which reports the records that
 * precede it and calls walk_event if that wants it. False: the records are damaged. */
void walk_attach(struct walk *w, struct store *s);
/* Adds only the plain text of TLS and the generic messages, for which walk_event is enough. */
void walk_attach_traffic(struct walk *w, struct store *s);
bool walk_step(struct walk *w, const struct trace_event *event);

/* protocol_walk for one who listens to more than facts. A run without contents (drd pack --redact) has nothing else. */
bool protocol_walk_all(struct store *s, const struct walk_listener *listener, struct drd_error *e);

/* The listener's own pointer at a connection or file. */
void **walk_connection_user(struct flow_connection *c);
void **walk_file_user(struct flow_file *file);

/* Feed bytes of one direction without a flow: for tests. */
struct way *walk_test_way(struct walk *w, enum flow_way direction);
void walk_test_way_free(struct way *way);
void walk_way_bytes(struct walk *w, struct way *way, const uint8_t *data, size_t length, const struct flow_at *at);
/* Feed one write to a file without a flow, and let go of what the walk kept about the file: for tests. */
void walk_file_write(struct walk *w, const struct flow_write *write);
void walk_file_read(struct walk *w, const struct flow_read *read);
void walk_test_file_free(struct walk *w, struct flow_file *file);
void walk_test_resized(struct walk *w, const char *path, uint64_t size, const struct flow_at *at);
void walk_test_renamed(struct walk *w, const char *from, const char *to, const struct flow_at *at);
void walk_test_removed(struct walk *w, const char *path, const struct flow_at *at);

#endif
