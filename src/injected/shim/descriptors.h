/* The table of descriptors.c, as far as each read and write asks it. */
#ifndef DRD_SHIM_DESCRIPTORS_H
#define DRD_SHIM_DESCRIPTORS_H

#include "shim/shim.h"

#define DESCRIPTORS 65536

enum waits { WAITS_UNKNOWN, WAITS_NEVER, WAITS_PERHAPS };

enum peer_kind { PEER_NONE, PEER_PORT, PEER_NODE };

struct descriptor {
    uint8_t waits;     /* enum waits, found out at first use */
    bool is_file;      /* or a directory or block device; found out with `waits` */
    uint16_t own;      /* == `sharings`: this process alone has the open file, and by this number alone */
    uint32_t modes;    /* of the run, when `waits` was found out */
    uint8_t connected; /* enum peer_kind */
    bool has_sent;     /* with a call that can name a destination */
    uint16_t peer;     /* the port of a TCP connection, in host byte order, or the node of a Unix stream */
    uint32_t unmapped; /* mapped.c */
    uint32_t apart;    /* common.c */
};
extern struct descriptor descriptors[DESCRIPTORS] __attribute__((visibility("hidden")));

/* Whether a call on it may wait, as far as that is known without asking the kernel. */
IN_LINE enum waits descriptor_waits(long fd)
{
    if (RARELY((unsigned long)fd >= DESCRIPTORS) ||
        RARELY(descriptors[fd].modes != __atomic_load_n(&stream.run->modes, __ATOMIC_RELAXED)))
        return WAITS_UNKNOWN;
    return (enum waits)descriptors[fd].waits;
}

IN_LINE bool descriptor_is_file(long fd)
{
    return (unsigned long)fd < DESCRIPTORS && descriptors[fd].is_file;
}

/* For mapped.c, which notes there that its file is not mapped. 0 for a new one; NULL: no room. */
static inline uint32_t *descriptor_unmapped(int fd)
{
    return fd >= 0 && fd < DESCRIPTORS ? &descriptors[fd].unmapped : NULL;
}

/* The same for common.c: nobody else has its file mapped. */
static inline uint32_t *descriptor_apart(int fd)
{
    return fd >= 0 && fd < DESCRIPTORS ? &descriptors[fd].apart : NULL;
}

#endif
