/* Compares two images in step. Which objects are shared does not count, since a restore changes that.
 *
 * The *anchor* of a difference is the first collection or recursive pointer on its path, or else the field itself. It
 * is the unit of which trial.c asks whether the snapshot holds it. */
#ifndef DRD_STATES_COMPARE_H
#define DRD_STATES_COMPARE_H

#include "states/image.h"

/* Valid during the callback. */
struct mismatch {
    struct path path;
    const struct item *item[2];   /* NULL: the key is missing */
    const struct item *parent[2]; /* the nearest ones that have an address; may be NULL */
    size_t anchor;                /* how many labels lead to it */
    /* An unexported field below the anchor may be a cache inside saved data. These are the labels up to its name, and
     * up to its first collection or the difference itself; 0 if there is no such field. */
    size_t inner_name, inner;
    enum item_file file; /* that holds it */
};

struct comparison {
    void (*found)(void *context, const struct mismatch *m);
    void *context;
    bool shares_memory; /* Both images are of one process, so an object at the same address belongs to neither. */
    bool skips_files;
    bool has_two_programs; /* An upgrade may add, move and retype fields, so only the common ones are compared. */
};

void images_compare(const struct image *a, const struct image *b, const struct comparison *c);

#endif
