/* What the files of the flow share: see flow.h. */
#ifndef DRD_FLOW_FLOW_INTERNAL_H
#define DRD_FLOW_FLOW_INTERNAL_H

#include <fcntl.h>

#include "flow/flow.h"
#include "store/descriptors.h"
#include "util/bytes.h"
#include "util/map.h"

#define SUBMISSIONS_MAX 4096 /* in flight: completions read from the ring, without a call, are not seen */
#define MAPPINGS_MAX 8

/* What the flow knows about an open file. */
struct description {
    struct open_file open;
    bool append, dsync;     /* O_APPEND, O_DSYNC or O_SYNC */
    bool has_lock;          /* flock(2) or fcntl(2) locked its file */
    uint64_t offset;        /* of a file */
    uint64_t tag;           /* flow_tag */
    struct flow_end *end;   /* of a connected socket */
    struct flow_file *file;
    struct flow_addresses *addresses; /* of a datagram socket; may be NULL */
    uint64_t channel[2];    /* of a FIFO or a socket pair, by enum flow_way */
    uint64_t parcelled[2];  /* bytes */
    bool is_muted[2];       /* It has no parcels, or the handler wants no more. */
};

static inline bool description_is_writable(const struct description *d)
{
    return (d->open.flags & O_ACCMODE) != O_RDONLY;
}

/* A call that was begun (TRACE_ENTER) and whose result is still to come. */
struct begun {
    struct begun *next;
    uint32_t thread;
    int32_t call;
    uint64_t sequence;
    int64_t argument[6];
    struct trace_bytes input[6]; /* own copies */
    size_t sent;                 /* bytes of a connection already reported */
    uint64_t writes;             /* of the run, when it began: an fsync covers these */
};

/* One asynchronous write that was submitted. */
struct submission {
    struct submission *next;
    int64_t context;             /* of io_setup */
    struct description *description;
    uint32_t opcode;             /* IOCB_CMD_... */
    bool durable;                /* AIO_DURABLE */
    uint64_t offset, writes;     /* of the run, when it was submitted */
    struct flow_at begun;
    uint8_t *data;               /* of a write */
    size_t length;
};

/* A file that is mapped shared: msync says only how long the mapping is. */
struct mapping {
    struct flow_file *file; /* one reference */
    uint64_t length;
};

struct process {
    const struct descriptors *descriptors;
    struct descriptors_user user; /* with the thread of its latest event */
    char *host; /* its name in a merged run, else NULL */
    char *cwd;
    char *parent_cwd; /* while a child of vfork runs, which may change its own directory */
    struct begun *begun;
    struct submission *submission; /* oldest first */
    unsigned submissions;
    struct mapping mapping[MAPPINGS_MAX]; /* the newest */
    unsigned mappings;
};

struct flow {
    struct flow_handler on;
    struct descriptors *descriptors;
    struct flow_at at;       /* the current event */
    struct map processes;    /* by number */
    struct map files;        /* by key of the path */
    struct map closed;       /* likewise: the struct unsynced_writes of files that nobody has open */
    struct map fifos;        /* the keys of the paths that the run has given to mkfifo */
    struct map unpaired;     /* lists of connections waiting for their other end, by key of addresses and side */
    uint64_t connections;    /* ids given */
    uint64_t writes;         /* to all files: their numbers */
    /* Closed connections whose other end may still be accepted: the oldest are given up. */
    struct flow_connection *lingering[256];
    unsigned lingering_next;
};

/* One call with its inputs put together from the record and from what TRACE_ENTER held. */
struct call {
    struct flow *flow;
    struct process *process;
    const struct trace_event *event;
    const struct begun *begun; /* or NULL */
    int64_t result;
    struct flow_at at;
    const int64_t *argument;
    const struct trace_bytes *output;
    struct trace_bytes input[6];
};

static inline size_t call_moved(const struct call *c, size_t recorded)
{
    return c->result <= 0 ? 0 : (uint64_t)c->result < recorded ? (size_t)c->result : recorded;
}

/* flow_process.c */
struct process *flow_process(struct flow *f, uint32_t number); /* made when new */
void flow_process_free(struct flow *f, struct process *p);
void flow_begun_free(struct begun *b); /* with those after it */

/* NULL: closed, or opened outside the recording. */
static inline struct description *flow_description(const struct process *p, int64_t fd)
{
    struct open_file *file = descriptors_get(p->descriptors, p->user, fd);
    return file && file->kind != OPEN_UNSEEN ? (struct description *)file : NULL;
}

/* flow_parcel.c */
void flow_datagram_addresses(struct description *d, struct trace_bytes local, struct trace_bytes peer);
void flow_on_bind(struct call *c); /* also for getsockname */
void flow_on_mknod(struct call *c);
void flow_parcels_tell(struct flow *f, const struct process *p, const struct trace_event *event, enum flow_way way);

/* flow_connection.c */
void flow_address_set(struct flow_address *a, struct trace_bytes bytes);
void flow_connection_event(struct flow *f, struct process *p, const struct trace_event *event);
/* Bytes are about to pass: who is at the other end must be settled now. */
void flow_end_settle(struct flow *f, struct flow_end *end, enum flow_way way, const uint8_t *data, size_t length);
/* The two ends of a socketpair. */
void flow_pair_create(struct flow *f, struct description *d[2], const struct flow_at *at);
/* Whether the handler hears of the connection, whose next bytes these are; NULL: none are at hand. */
bool flow_is_heard(struct flow *f, struct flow_connection *c, const uint8_t *data, size_t length);
void flow_end_close(struct flow *f, struct flow_end *end, const struct flow_at *at);
void flow_connections_fini(struct flow *f);

/* flow_file.c */
struct flow_file *flow_file_open(struct flow *f, const char *path); /* one more reference */
void flow_file_unref(struct flow *f, struct flow_file *file);
char *flow_path(const struct process *p, int64_t directory, struct trace_bytes path); /* absolute, malloc'ed */
void flow_closed_fini(struct flow *f);
void flow_file_forget(struct flow *f, const char *path); /* its name now means another file, or none */
void flow_file_rename(struct flow *f, const char *from, const char *to);

/* flow_disk.c: what calls do to the content of files */
static inline struct description *call_description(const struct call *c, int index)
{
    return flow_description(c->process, c->argument[index]);
}
void flow_write_here(struct call *c, struct description *d, bool durable);
void flow_read_here(struct call *c, struct description *d, struct trace_bytes data);
void flow_rename_failed(struct call *c, const char *from);
void flow_on_pwrite(struct call *c);
void flow_on_copy(struct call *c);
void flow_on_pread(struct call *c);
void flow_on_mmap(struct call *c);
void flow_on_sync(struct call *c);
void flow_on_sync_all(struct call *c);
void flow_on_msync(struct call *c);
void flow_on_ftruncate(struct call *c);
void flow_on_stat(struct call *c);
void flow_on_io_submit(struct call *c);
void flow_on_io_getevents(struct call *c);

/* flow_calls.c: the calls that matter */
typedef void (*flow_call_fn)(struct call *c);
flow_call_fn flow_call_handler(int32_t call); /* NULL: does not matter */
void flow_send_begun(struct flow *f, struct process *p, struct begun *b, const struct flow_at *at);

#endif
