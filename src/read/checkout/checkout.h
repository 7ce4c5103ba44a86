/* Writes the files of a node into a directory, as they were after one of its events. */
#ifndef DRD_CHECKOUT_CHECKOUT_H
#define DRD_CHECKOUT_CHECKOUT_H

#include "store/store.h"

struct checkout_request {
    uint32_t process;
    uint64_t sequence;
    const char *directory; /* it must be empty, or not exist */
    bool is_durable;       /* only what a power failure at that moment would leave */
};

struct checkout_file {
    char *name; /* below the directory */
    uint64_t size;
    uint64_t unsynced; /* bytes written since they were last synced; with is_durable, they are left out */
    uint64_t missing;  /* bytes that the recording does not show */
    bool has_size;     /* false: the file may have been longer */
    bool is_mapped;    /* what was stored through a shared mapping is missing */
};

struct checkout {
    char *root; /* the recorded directory that corresponds to the new one */
    struct checkout_file *file;
    size_t files;
};

/* Call checkout_fini whatever the result is. A node without files is an error with DRD_EXIT_NOTHING. */
bool checkout_write(struct store *s, const struct checkout_request *request, struct checkout *out, struct drd_error *e);
void checkout_fini(struct checkout *c);

bool checkout_is_complete(const struct checkout_file *file);

#endif
