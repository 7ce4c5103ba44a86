/* What each descriptor of each recorded process refers to. Every reader of runs follows descriptors with these tables.
 *
 * The tables follow open, dup, close, close-on-exec, fork, vfork and exec. Events may come in the order of the
 * timeline, or one stream after the other with parents first. A reader may also begin in the middle of a stream:
 * descriptors that were opened earlier are then unknown. */
#ifndef DRD_STORE_DESCRIPTORS_H
#define DRD_STORE_DESCRIPTORS_H

#include "trace/reader.h"

enum open_kind {
    OPEN_UNSEEN, /* The process has it from outside the recording, or from before the first event that was read. */
    OPEN_FILE,
    OPEN_SOCKET,
    OPEN_PIPE,
    OPEN_OTHER,
};

/* An open file description, as open(2) calls it. All copies of a descriptor share it, also in other processes. */
struct open_file {
    uint64_t id; /* from 1, unique among all processes */
    enum open_kind kind;
    int32_t call;  /* that made it; -1: no call was seen */
    uint64_t born; /* the number of that event */
    unsigned references;
    int64_t flags;    /* of a file: as given to open(2). Of a pipe's end: O_RDONLY or O_WRONLY */
    const char *path; /* of a file: as given to open(2), so it may be relative. Else "" */
    uint64_t pipe;    /* the same number at both ends of a pipe; 0: it is none */
    int64_t pid;      /* of a pidfd; 0: it is none */
    int family;       /* of a socket; AF_UNSPEC if it was accepted */
    bool is_datagram;
    bool is_connected;
    uint64_t connected_at; /* the number of that event */
    uint64_t dialed;       /* the connection_key of its connect(2); else 0 */
};

/* A reader that keeps its own data makes `struct open_file` the first member of a struct. The rest starts as zeros. */
struct descriptors_reader {
    size_t size; /* of that struct; 0: there is none */
    void *context;
    void (*released)(void *context, struct open_file *file); /* Its last descriptor is gone. May be NULL. */
};

/* The thread matters because the child of vfork runs in its parent's stream, with its own descriptors. */
struct descriptors_user {
    uint32_t process, thread;
};

static inline struct descriptors_user descriptors_user(const struct trace_event *event)
{
    return (struct descriptors_user){event->process, event->thread};
}

struct descriptors;
struct descriptors *descriptors_create(const struct descriptors_reader *reader); /* `reader` may be NULL */
void descriptors_destroy(struct descriptors *all);

/* Whether events of this code can change a table. Readers may skip all others. */
bool descriptors_wants(int32_t code);
void descriptors_see(struct descriptors *all, const struct trace_event *event);
/* Closes the descriptors of a killed process, whose stream has no exit. After an exec, the next program keeps them. */
void descriptors_see_end_of_stream(struct descriptors *all, uint32_t process);

/* NULL: the descriptor is closed or unknown. */
struct open_file *descriptors_get(const struct descriptors *all, struct descriptors_user user, int64_t fd);
/* All descriptors of the user are below this number. */
int descriptors_limit(const struct descriptors *all, struct descriptors_user user);
/* 1 or 2 if the descriptor is standard output or standard error, or was copied from one of them; else 0. */
int descriptors_output(const struct descriptors *all, struct descriptors_user user, int64_t fd);
/* Whether the process would still have the file open without this descriptor. */
bool descriptors_has_copy(const struct descriptors *all, struct descriptors_user user, int64_t fd);

bool descriptors_is_vfork_child(const struct descriptors *all, struct descriptors_user user);
/* Whether the parent's event that creates this child has been seen. */
bool descriptors_is_born(const struct descriptors *all, uint32_t child, uint32_t parent, int64_t pid);

/* An asynchronous write keeps its file open after the last descriptor is closed. */
void descriptors_hold(struct open_file *file);
void descriptors_release(struct descriptors *all, struct open_file *file); /* `file` may be NULL */

#endif
