/* The calls of the C library at which a node in C or C++ is sampled, and what each says about its thread. */
#ifndef DRD_PROBE_LIBC_CALLS_H
#define DRD_PROBE_LIBC_CALLS_H

#include "probe/session.h"

enum libc_call {
    /* These may come in the middle of a change. */
    LIBC_LOADS,
    LIBC_STORES, /* to a file or to standard output */
    LIBC_SLEEPS, /* in a process with threads; otherwise a sleep is a wait */
    /* The thread has finished its change. */
    LIBC_SENDS,
    LIBC_WAITS, /* or receives */
    LIBC_EXITS,
};

struct libc_calls {
    struct sites sites;
    const struct libc_function **function; /* of each site */
    size_t functions;

    struct stream *stream;
    struct trace_event next;
    bool has_next;
    struct descriptors *descriptors;

    /* Between the previous hit and this one: */
    struct map ran;   /* the threads that may have written to memory */
    struct map ended; /* the threads that have exited */
    uint32_t previous_thread;
    uint64_t previous_event;
    bool has_threads;
};

void libc_calls_init(struct libc_calls *c, struct program *p, struct store *s, uint32_t process);
void libc_calls_fini(struct libc_calls *c); /* accepts all zeros */
/* Reads the stream up to a hit, which may be at any site. */
void libc_calls_advance(struct libc_calls *c, const struct hit *h);
enum libc_call libc_call_at(const struct libc_calls *c, const struct hit *h); /* at one of c->sites */
bool libc_call_is_exit(const struct libc_calls *c, const struct hit *h);      /* exit(3) itself, and no crash */
bool libc_call_is_receive(const struct libc_calls *c, const struct hit *h);

#endif
