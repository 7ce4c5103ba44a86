/* Debuggers on a replay: a server of the GDB remote protocol on the tracer, and the clients that drd starts for it.
 * docs/drd-replay.md; gdb's manual, appendix "Remote Serial Protocol". */
#ifndef DRD_DEBUGGER_DEBUGGER_H
#define DRD_DEBUGGER_DEBUGGER_H

#include <limits.h>
#include <stdio.h>

#include "failure/failure.h"
#include "program/go.h"
#include "replay/frames.h"
#include "replay/stage.h"
#include "tracer/visit.h"

enum debugger_client { DEBUGGER_GDB, DEBUGGER_DELVE, DEBUGGER_SERVER };

struct debugger;

/* A first stop between two events, at which a node decides something. */
struct debugger_decision {
    struct tracer_visit visit;
    struct replay_frame place; /* the frame to select */
    char text[1024];           /* what the node does there */
};

struct debugger_options {
    enum debugger_client client;
    char *const *words;  /* more arguments for gdb or delve, ended by NULL */
    const char *address; /* of DEBUGGER_SERVER: "-", a port, or the path of a socket */
    uint32_t process;
    uint64_t event;
    const struct debugger_decision *decision; /* may be NULL */
    bool echo, force;
    unsigned patience;
    void (*notice)(void *context, const char *line);
    void (*listening)(void *context, const char *address, const char *program); /* of DEBUGGER_SERVER */
    /* Answers a request of gdb.py with a JSON object. */
    void (*answer)(void *context, struct debugger *d, const char *request, FILE *out);
    void *context;
};

/* Runs the process to its event, to the failure that the event reports, or to the decision, and serves one client until
 * it leaves. */
bool debugger_run(const struct run *run, const struct debugger_options *options, struct drd_error *e);

#define PACKET_MOST 0x20000

struct connection {
    int in, out;
    bool is_acknowledged; /* until QStartNoAckMode */
    bool is_closed;
    uint8_t buffer[4096];
    size_t at, size;
};

struct debugger {
    struct debugger_options options;
    struct tracer *tracer;
    struct store *store;
    const struct store_process *process;
    struct stage directory; /* private, and out of the replayed process's reach */
    char program[PATH_MAX]; /* the file that has the program's symbols */
    struct go_program *go;  /* NULL: it is no Go program */
    bool lacks_go_symbols;

    /* The first stop is at a failure or at options.decision. In Go, the program's own line is this many frames up. */
    bool is_at_failure;
    unsigned failure_frame;

    struct connection connection;
    pid_t child; /* the client, until it has ended */
    int child_status;
    int fatal_signal;
    bool acts_as_rr; /* for delve's replay backend */

    uint64_t until; /* The next `continue` stops at this event. */
    bool has_moved; /* A request has moved the process, and the next `continue` only reports that. */
};

/* debugger.c */
void debugger_notice(const struct debugger *d, const char *format, ...) __attribute__((format(printf, 2, 3)));
bool debugger_write_file(const struct debugger *d, const char *name, const char *text, char path[PATH_MAX],
                         struct drd_error *e);
/* `path_prefix` is put in front of the client's PATH, unless it is NULL. options.words follow `words`. */
bool debugger_spawn(struct debugger *d, const char *const *words, const char *path_prefix, struct drd_error *e);
/* Waits until `fd` can be read. False if the client has ended, or a signal ends drd. With -1 it waits for that. */
bool debugger_wait(struct debugger *d, int fd);

/* listen.c: each returns a listening socket, or -1. A port of 0 is chosen by the kernel, and returned. */
int listen_on_path(const char *path, struct drd_error *e);
int listen_on_port(unsigned *port, struct drd_error *e);
/* Serves the first client that belongs to this user, and closes the listener. */
void listen_serve(struct debugger *d, int listener);

/* packet.c */
bool packet_read(struct debugger *d, char packet[PACKET_MOST + 1]); /* False: the client has left. */
void packet_write(struct connection *c, const void *data, size_t length);
void packet_printf(struct connection *c, const char *format, ...) __attribute__((format(printf, 2, 3)));
void packet_write_hex(struct connection *c, const char *prefix, const void *data, size_t length);
bool packet_has_interrupt(struct connection *c);
/* Decodes hexadecimal digits as far as they go, adds a NUL, and returns the number of bytes. */
size_t packet_unhex(const char *text, void *out, size_t size);

/* registers.c */
#define REGISTERS_MOST 1024
bool registers_describe(const char *annex, FILE *out); /* a file of the target description */
size_t registers_encode(const struct tracer_registers *r, const uint8_t *floats, uint8_t out[REGISTERS_MOST]);
void registers_decode(const uint8_t from[REGISTERS_MOST], struct tracer_registers *r, uint8_t *floats);

/* server.c */
void server_run(struct debugger *d, int in, int out);

/* gdb.c, delve.c */
bool gdb_run(struct debugger *d, struct drd_error *e);
bool delve_run(struct debugger *d, struct drd_error *e);

/* go_failure.c */
/* Runs to options.event, and from there back to the call that caused this failure, if there is one. */
bool go_failure_find(struct debugger *d, const struct failure_item *failure, bool is_first, struct drd_error *e);
unsigned go_frame_depth(struct debugger *d, const struct replay_frame *place); /* 0 if the stack does not have it */
void go_stack_print(struct debugger *d, FILE *out); /* of the running goroutine, from Go's own table */

/* go_symbols.c: sets `program` to a build with DWARF, or sets lacks_go_symbols and says what to do. */
void go_symbols_find(struct debugger *d);

#endif
