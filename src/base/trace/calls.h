/* The table of system calls as data. See calls.def for the words. Freestanding: the shim uses it too. */
#ifndef DRD_TRACE_CALLS_H
#define DRD_TRACE_CALLS_H

#include <stddef.h>
#include <stdint.h>

#include "trace/sizes.h"

#define CALL_MAX 512 /* numbers at or above are unknown by definition */

enum call_disposition { CALL_UNKNOWN, CALL_RECORD, CALL_AGAIN, CALL_EMULATE, CALL_REFUSE };

/* See calls.def. Bits 8 to 10 are the argument that says how long a call waits at most, bits 12 and 13 its form. */
enum call_flag {
    CALL_BLOCKS = 1,
    CALL_RESTARTS = 2,
    CALL_ON_DESCRIPTOR = 4,
    CALL_GETS = 8,
    CALL_PUTS = 16,
    CALL_OPENS = 32,
    CALL_CLOSES = 64,
    CALL_SYNCS = 128,
};
enum call_limit_form {
    CALL_LIMIT_NONE,
    CALL_LIMIT_MS,   /* an int, negative for ever */
    CALL_LIMIT_TIME, /* of a struct timespec */
    CALL_LIMIT_LEFT, /* of a struct timespec or timeval in which the kernel leaves what was not waited */
};
#define CALL_LIMIT(form, argument) ((uint32_t)(form) << 12 | (uint32_t)(argument) << 8)

/* Kinds of an argument; the low 12 bits of the code are a parameter. */
enum call_kind {
    KIND_NONE = 0x0000, KIND_INT = 0x1000, KIND_LONG = 0x2000, KIND_FD = 0x3000, KIND_SKIP = 0x4000, KIND_PATH = 0x5000,
    KIND_IN = 0x6000, KIND_IN_LEN = 0x7000, KIND_OUT = 0x8000, KIND_OUT_RET = 0x9000, KIND_ADDR_OUT = 0xa000,
    KIND_LEN_PTR = 0xb000, KIND_IOV_IN = 0xc000, KIND_IOV_OUT = 0xd000, KIND_SPECIAL = 0xe000, KIND_OUT_LEN = 0xf000,
};
#define KIND_OF(code) ((enum call_kind)((code) & 0xf000))
#define KIND_PARAMETER(code) ((code) & 0x0fff)

/* Arguments with a shape of their own. The recorded form is: */
enum call_special {
    SPECIAL_OFFSET = 1, /* out: loff_t, value-result, 8 bytes (empty when NULL) */
    SPECIAL_FCNTL,      /* in: int (0 where the request takes none); out: as SPECIAL_WRITTEN */
    SPECIAL_IOCTL,      /* in: 0; out: as SPECIAL_WRITTEN */
    SPECIAL_POLLFD,     /* out: struct pollfd[nfds] (empty when the result is 0: all revents 0) */
    SPECIAL_MASK,       /* in: nothing; a signal mask in force during the call */
    SPECIAL_FDSET,      /* out: the bitmap, ceil(n / 64) * 8 bytes */
    SPECIAL_TIMEVAL,    /* in and out: struct timeval or timespec, 16 bytes: Linux leaves what was not waited */
    SPECIAL_MSG_IN,     /* in: bin of the data, gathered */
    SPECIAL_MSG_OUT,    /* out: bin: u32 namelen, u32 controllen, u32 flags, name, control, data of `result` bytes */
    SPECIAL_MMSG_IN,    /* in: bin: for each message u32 length, data; out: u32[result], how much of each was sent */
    SPECIAL_MMSG_OUT,   /* out: bin: for each message the bin of MSG_OUT preceded by u32 msg_len */
    SPECIAL_GROUPS,     /* out: gid_t[result], empty when size is 0 */
    SPECIAL_NODEMASK,   /* out: bitmap of argument 2 bits */
    SPECIAL_AIO_SUBMIT, /* in: bin: for each iocb u32 fd, u32 opcode (with AIO_DURABLE), u64 offset, u32 length, data (written ones) */
    SPECIAL_AIO_EVENTS, /* out: struct io_event[result], then the data of those that were reads */
    SPECIAL_MAPPING,    /* out: what a file mapping shows; empty for anonymous ones and for images (TRACE_IMAGE) */
    SPECIAL_MSGRCV,     /* out: long mtype, then `result` bytes */
    SPECIAL_PRCTL,      /* out: as SPECIAL_WRITTEN */
    SPECIAL_KEYCTL,     /* in: int; out: as SPECIAL_WRITTEN */
    SPECIAL_VMSPLICE,   /* out: `result` bytes that came into k iovecs; empty where they went into the pipe */
    SPECIAL_WRITTEN,    /* out: what this request fills (shim/written.c), else empty */
    SPECIAL_SENDFILE,   /* out: the offset after the call (8 bytes, -1 for NULL), then the bytes that went to a socket, if known */
};

#define AIO_DURABLE 0x10000u /* the write itself asks to be on stable storage when it is done: RWF_DSYNC, RWF_SYNC */

struct call_info {
    const char *name;          /* NULL: not in the table */
    uint8_t disposition;       /* enum call_disposition */
    uint16_t flags;            /* enum call_flag */
    uint16_t argument[6];      /* enum call_kind | parameter */
};

extern const struct call_info call_table[CALL_MAX] __attribute__((visibility("hidden")));

/* The row of a call, or NULL if the table does not know it. */
static inline const struct call_info *call_info(int64_t nr)
{
    return nr >= 0 && nr < CALL_MAX && call_table[nr].name ? &call_table[nr] : NULL;
}

/* What one call does, with its arguments. Of a recorded one those that are integers are enough (trace_event.argument). */
enum call_wait { CALL_WAITS_NOT, CALL_WAITS_FOR_DESCRIPTOR /* the first argument, while it blocks */, CALL_WAITS };
enum call_wait call_waits(int64_t nr, const int64_t argument[6]);
struct call_limit {
    enum call_limit_form form;
    int argument;
};
struct call_limit call_limit(int64_t nr, const int64_t argument[6]);
int call_gets_from(int64_t nr, const int64_t argument[6]); /* the argument whose descriptor the bytes come from and leave, else -1 */
int call_puts_to(int64_t nr);                              /* the one whose descriptor they go to, else -1 */
int call_opens(int64_t nr, const int64_t argument[6]);     /* its result is a descriptor that was not there before */
int call_syncs(int64_t nr);                                /* it waits until something is on a disk */
int call_sync_loses(int error);                            /* a sync with this errno has tried to write its pages, and lost them */

/* Does an argument of this kind stand before the result (input), after it (output), or both? */
static inline int kind_has_input(uint16_t code)
{
    switch (KIND_OF(code)) {
    case KIND_INT: case KIND_LONG: case KIND_FD: case KIND_PATH: case KIND_IN: case KIND_IN_LEN: case KIND_IOV_IN:
        return 1;
    case KIND_SPECIAL:
        switch (KIND_PARAMETER(code)) {
        case SPECIAL_FCNTL: case SPECIAL_IOCTL: case SPECIAL_TIMEVAL: case SPECIAL_MSG_IN: case SPECIAL_MMSG_IN:
        case SPECIAL_AIO_SUBMIT: case SPECIAL_KEYCTL:
            return 1;
        }
        return 0;
    default:
        return 0;
    }
}

static inline int kind_has_output(uint16_t code)
{
    switch (KIND_OF(code)) {
    case KIND_OUT: case KIND_OUT_RET: case KIND_OUT_LEN: case KIND_ADDR_OUT: case KIND_LEN_PTR: case KIND_IOV_OUT:
        return 1;
    case KIND_SPECIAL:
        switch (KIND_PARAMETER(code)) {
        case SPECIAL_OFFSET: case SPECIAL_FCNTL: case SPECIAL_IOCTL: case SPECIAL_POLLFD: case SPECIAL_FDSET:
        case SPECIAL_TIMEVAL: case SPECIAL_MSG_OUT: case SPECIAL_MMSG_OUT: case SPECIAL_GROUPS: case SPECIAL_NODEMASK:
        case SPECIAL_AIO_EVENTS: case SPECIAL_MAPPING: case SPECIAL_MMSG_IN: case SPECIAL_PRCTL: case SPECIAL_MSGRCV:
        case SPECIAL_KEYCTL: case SPECIAL_VMSPLICE: case SPECIAL_WRITTEN: case SPECIAL_SENDFILE:
            return 1;
        }
        return 0;
    default:
        return 0;
    }
}

#endif
