/* The paths that a run has used, and the file behind each. */
#ifndef DRD_CHECKOUT_NAMES_H
#define DRD_CHECKOUT_NAMES_H

#include "checkout/filedata.h"
#include "util/map.h"

struct disk_file {
    struct filedata content;
    bool is_directory;
    bool is_new;       /* made in the run, so a directory holds only what the run put there */
    bool is_special;   /* a FIFO, a device or a symbolic link */
    bool is_changed;   /* by the node */
    bool is_read;      /* by the node */
    bool is_mapped;    /* shared and writable: stores to it are not recorded */
    bool has_appends;  /* while its size was unknown, so their offsets are guesses */
    uint64_t unsynced; /* bytes, at the end of the reading */
    void *user;        /* an observer's */
    struct disk_file *next;
};

struct disk_name {
    char *path;
    struct disk_file *file; /* NULL: known not to exist */
};

struct name_change {
    struct disk_name *name;
    struct disk_file *before;
    uint64_t time;
};

struct names {
    struct map by_path;
    struct disk_file *files;     /* all of them, also those without a name */
    struct name_change *journal; /* changes that are not durable yet, oldest first */
    size_t changes;
    bool is_journaled; /* the changes that follow wait for a sync */
    uint64_t now;      /* ns */
    /* Called after a path has got another file, or none. May be NULL. */
    void (*changed)(void *context, const char *path, struct disk_file *before, struct disk_file *now);
    void *context;
};

void names_fini(struct names *n);

struct disk_file *names_file(const struct names *n, const char *path); /* NULL: none, or not known */
bool names_is_absent(const struct names *n, const char *path);         /* certainly */

/* A file without a name. Unless it `is_new`, its content is unknown. */
struct disk_file *names_new_file(struct names *n, bool is_new);
/* Notes what is at a path already. `file` may be NULL. */
void names_observe(struct names *n, const char *path, struct disk_file *file);
/* Changes what is at a path. `file` may be NULL. */
void names_set(struct names *n, const char *path, struct disk_file *file);
/* Moves a file, or a directory with all that it holds. */
void names_move(struct names *n, const char *from, const char *to);

void names_commit(struct names *n);
/* Undoes the changes that a power failure at `now` can lose. With `may_survive`, their files become unknown instead. */
void names_drop_unsynced(struct names *n, bool may_survive);

#endif
