/* The goroutines of a stopped Go process. The offsets of the runtime's fields come from the program's own type
 * descriptors, so stripped programs and new versions of Go need no table. `memory` is the process's /proc/PID/mem. */
#ifndef DRD_TRACER_GOROUTINES_H
#define DRD_TRACER_GOROUTINES_H

#include "program/go_types.h"
#include "tracer/tracer.h"

struct go_runtime {
    struct go_types types;
    uint64_t all; /* the address of runtime.allgs; 0 until it is found */
    struct {
        uint64_t size, sp, pc, self, bp, status, id, waiting;
        uint64_t runs; /* 0 before Go 1.17 */
        uint64_t started;
    } g;
    struct {
        uint64_t element, channel, next, wait_link;
    } sudog;
    struct {
        uint64_t lock, senders, receivers, element_type;
    } channel;
};

enum goroutine_state { GOROUTINE_RUNNABLE, GOROUTINE_RUNNING, GOROUTINE_IN_CALL, GOROUTINE_WAITING };

struct goroutine {
    uint64_t address, id;
    enum goroutine_state state;
    struct go_place place; /* where it stopped; stale while it is running */
    uint64_t stack_low, stack_high;
    uint64_t waiting; /* its first sudog */
    uint64_t started; /* the return address of its go statement */
    uint8_t runs;     /* changes each time it stops running */
};

/* A channel that a goroutine waits for. */
struct goroutine_channel {
    uint64_t lock;  /* the address of the channel's lock, which every operation on it takes */
    uint64_t queue; /* the address of the queue in which it waits. Whoever could wake it reads that. */
    bool is_send;
    bool is_timer; /* its elements are time.Time */
};

/* False if the runtime's types are not found. There is nothing to release. */
bool go_runtime_init(struct go_runtime *r, const struct go_program *g);

/* The goroutines that have not ended. The caller frees *out. */
size_t goroutines_read(struct go_runtime *r, int memory, struct goroutine **out);
/* The goroutine of a thread that is in Go code, or in an atomic operation of the race detector. Its place is where it
 * is now. False on a stack of the runtime. */
bool goroutine_of_thread(const struct go_runtime *r, int memory, const struct tracer_registers *registers,
                         struct goroutine *out);

/* The address of the semaphore on which it is parked; 0 if there is none. */
uint64_t goroutine_semaphore(const struct go_runtime *r, int memory, const struct goroutine *g);
/* The address of the counter that Signal and Broadcast read, of the sync.Cond on which it is parked; or 0. */
uint64_t goroutine_condition(const struct go_runtime *r, int memory, const struct goroutine *g);
/* The channels of the send, receive or select in which it is parked. Returns how many, up to `most`. */
size_t goroutine_channels(const struct go_runtime *r, int memory, const struct goroutine *g,
                          struct goroutine_channel *out, size_t most);

#endif
