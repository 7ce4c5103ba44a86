/* The kind of place at which a stack was taken. A stack at a socket or disk call shows who carried out a decision,
 * which is often not the code, or even the thread, that made it. */
#ifndef DRD_REPLAY_SITE_H
#define DRD_REPLAY_SITE_H

#include "store/store.h"

enum replay_site {
    SITE_OTHER, /* a mark, a timer, or any other event of the program's own making */
    SITE_SOCKET_WRITE,
    SITE_SOCKET_READ,
    SITE_DISK_WRITE,
    SITE_DISK_READ,
    SITE_WRITE, /* to a descriptor that the process inherited */
    SITE_READ,
};

/* Returns false if the run is damaged. */
bool replay_site_of(struct store *s, uint32_t process, uint64_t sequence, enum replay_site *site, struct drd_error *e);

#endif
