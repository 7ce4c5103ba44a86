/* What a thread of the simulated world answers itself. A question to the simulator costs two context switches, and the
 * answer to many is known before they are asked: nothing has come for this socket, the next random number is that.
 *
 * With each answer comes a lease on what the thread is likely to ask about. It holds until something else is due in the
 * world. The thread notes each call that it answers; with the next question the simulator goes through them, by the
 * functions that answer questions, as if each had been asked at its time. So a lease changes no run: what it cannot
 * answer as the simulator would, is asked. */
#ifndef DRD_TRACE_LEASE_H
#define DRD_TRACE_LEASE_H

#include <stdint.h>

#define LEASE_FILES 16
#define LEASE_CALLS 32
#define LEASE_TEXT 8192
#define LEASE_WORDS 4096
#define LEASE_BURST 400 /* questions after which another thread may have its turn */

enum lease_use {
    LEASE_READ = 1,     /* what can be read is known: `size` bytes at `where` in `text`, and */
    LEASE_ALL = 2,      /* nothing behind them, or else there may be more */
    LEASE_WHOLE = 4,    /* an eventfd: a read takes all 8 bytes, and needs room for them even if there are none */
    LEASE_AGAIN = 8,    /* where nothing is left, the call does not wait: EAGAIN */
    LEASE_ACCEPT = 16,  /* nobody waits to be accepted: EAGAIN */
    LEASE_WATCH = 32,   /* the epoll set `set` has it: EPOLL_CTL_MOD succeeds */
    LEASE_WRITE = 64,   /* `room` bytes are taken at once, and */
    LEASE_SEND = 128,   /* they go to another process: it may answer when they have come, after `soonest` */
    LEASE_SOCKET = 256, /* recv(2) and send(2) do what read(2) and write(2) do */
};

struct lease_file {
    int32_t fd, set;
    uint32_t use; /* enum lease_use */
    uint32_t where, size;
    uint32_t room;
};

/* A call that the thread answered. What it gave, stands at `where` in `text`: `size` bytes that it has at `address`. */
struct lease_call {
    int64_t nr, arg[6], result;
    uint64_t now; /* of the world, before the call */
    uint64_t address;
    uint32_t where, size;
};

struct lease {
    uint64_t until;   /* of the world's time: something is due then */
    uint64_t event;   /* the plan wants something of an event with this number or a later one */
    uint64_t numbers; /* splitmix.h: getrandom(2) */
    uint64_t soonest; /* ns that what is sent is on its way, at least */
    uint32_t left;    /* questions until it is another thread's turn */
    uint32_t files, calls;
    uint32_t filled; /* bytes of `text` */
    struct lease_file file[LEASE_FILES];
    struct lease_call call[LEASE_CALLS];
    uint8_t text[LEASE_TEXT];
};

/* While no other thread can run and nothing is due, a sleep only moves the clock. Go's monitor thread and holds make
 * thousands of such sleeps. The thread ends them itself, and the simulator needs only their number. */
struct lease_waits {
    uint64_t until;    /* A wait must end before this time. */
    uint32_t left;     /* questions until the turn ends, counted from the last sleep; 0: the thread must ask */
    uint32_t is_alone; /* No other thread can run. */
    int32_t quiet_set; /* an epoll descriptor without events; -1: none is known */
    uint32_t sleeps;   /* The thread counts the waits that took time, */
    uint32_t instants; /* and those after the last of them, which took none. */
};

/* Most calls of a JVM are gettid and FUTEX_WAKE. No thread begins or ends a wait while another one runs. */
struct lease_threads {
    uint32_t tid; /* 0: the thread must ask */
    uint32_t waiters;
    uint64_t word[LEASE_WORDS]; /* the futex of each waiter; 0: it was woken */
};

#endif
