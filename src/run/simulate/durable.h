/* What a power failure leaves of a node's files: ext4 with data=ordered, as it is mounted by default (ext4(5)).
 * The other files report changes and syncs here, and decide nothing about durability.
 *
 * - A sync covers what was in its range when it began. It also commits the node's journal, and so do five seconds.
 * - Each page that was overwritten since is new, old, or torn at a sector. Appended data keeps a beginning.
 * - A sync that fails leaves its pages clean. They stay readable, but no later sync writes them unless they change
 * again.
 * - Names and sizes change in the order of the journal, and a beginning of the uncommitted changes survives.
 *
 * The seed decides what is lost. */
#ifndef DRD_SIMULATE_DURABLE_H
#define DRD_SIMULATE_DURABLE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "store/disk_effects.h"

struct file;
struct inode;
struct machine;
struct process;

#define FILE_PAGE UINT64_C(4096)
#define FILE_SIZE_MOST ((UINT64_C(1) << 44) - FILE_PAGE) /* of ext4 */

struct span {
    uint64_t from, to;
};
#define WHOLE_FILE ((struct span){0, FILE_SIZE_MOST})

/* What became of the change that replaced an old version of a page. */
enum page_change {
    PAGE_WRITTEN, /* A call made it, and the next sync writes it. */
    PAGE_STORED,  /* The same, but it may have been made through a mapping. */
    PAGE_LOST,    /* Its sync has failed. */
};

struct page {
    uint64_t number, generation;
    uint8_t *data; /* NULL: zeros */
    enum page_change change;
};

struct file_pages {
    struct page *item; /* sorted by number, then by generation */
    size_t count;
};

/* How a file differs from the disk. */
struct unsynced {
    bool is_dirty;
    bool is_watched;         /* The node can store into it through a mapping. */
    uint64_t size;           /* on the disk, once the journal is committed */
    uint64_t syncing_size;   /* when the latest sync began */
    struct file_pages old;   /* each page before its first change in a generation; the disk has the oldest version */
    struct file_pages seen;  /* if watched: the content at the last search for stores */
    uint64_t generation;     /* the number of syncs that have begun */
    uint64_t resized_in;     /* a generation */
    uint64_t epoch;          /* The journal's changes of size from earlier epochs are final. */
    uint64_t appended_after; /* the journal's number of changes at the latest append */
    uint32_t failed_pid;     /* the process whose sync lost pages; 0: none did, or it has repeated the sync */
    uint64_t failed_program; /* a hash of its path */
};

/* A sync that is under way. */
struct sync {
    uint64_t inode, generation, size;
    struct span span;
};

/* ---- changes that the asking process is about to make ---- */

void durable_write(struct machine *m, struct inode *i, uint64_t at, uint64_t size);
void durable_resize(struct machine *m, struct inode *i, uint64_t size);
void durable_map(struct machine *m, struct inode *i); /* shared, from a writable descriptor */
void durable_replace(struct inode *i);                /* A rename puts it in the place of another file. */
/* Also makes the change. If `is_joined`, it survives only together with the next one. */
void durable_name(struct machine *m, const struct process *p, struct inode *d, const char *name, struct inode *now,
                  bool is_joined);
/* A synchronous write takes effect at the time `until`. An earlier power failure may leave parts of it. */
void durable_write_begin(struct machine *m, struct inode *i, struct span span, const uint8_t *bytes, uint64_t until);

/* ---- syncs; they do nothing on a disk that lies ---- */

struct sync durable_sync_begin(struct machine *m, struct inode *i, uint32_t node, struct span span);
void durable_sync_end(struct machine *m, struct inode *i, uint32_t node, struct sync sync);
void durable_sync(struct machine *m, struct inode *i, uint32_t node, struct span span); /* both at once */
void durable_sync_all(struct machine *m, uint32_t node);

/* ---- syncs that fail ---- */

/* `sync` may be all zeros, if the sync fails as it begins. */
void durable_sync_fail(struct file *f, const struct process *p, struct sync sync, int error);
void durable_sync_all_fail(struct machine *m, const struct process *p, int error);
/* The errno of a sync that the disk has done. Each file that was open during a failure reports it once. */
int durable_sync_error(struct file *f, const struct process *p);
void durable_read(struct machine *m, struct inode *i, const struct process *p); /* also through a mapping */

/* ---- faults ---- */

void durable_open(struct file *f, const struct process *p);
void durable_done(struct inode *i); /* No power failure undoes what has happened to its content so far. */
/* Notes for the run what a fault of the node did to the file, which may be NULL. */
void durable_note(struct machine *m, uint32_t node, struct inode *i, struct disk_effect effect);
void durable_fini(struct machine *m);

#endif
