/* What files and directories of the world are made of: tree*.c and durable.c know. */
#ifndef DRD_SIMULATE_TREE_INTERNAL_H
#define DRD_SIMULATE_TREE_INTERNAL_H

#include <sys/stat.h>
#include <time.h>

#include "simulate/machine.h"
#include "simulate/tree.h"

#define TREE_DEVICE 0x801 /* st_dev of every file */

struct entry {
    char *name;
    struct inode *inode; /* NULL: the host has it, the world does not any more */
};

struct space {
    uint64_t end;      /* Nothing is allocated from here on. */
    struct span *hole; /* before the end, sorted */
    size_t holes;
};

struct inode {
    uint64_t number, links, size;
    uint32_t mode, owner, group;
    struct timespec access, change, modified;
    char *host;             /* path on the host, NULL: made in this world */
    bool loaded;            /* a file: its content is in `data` and no longer the host's */
    uint8_t *data;
    size_t capacity;
    uint64_t written;       /* unless `shared`: `data` is zero from here on, and those pages are never touched */
    uint64_t held;          /* bytes of `data` that take memory */
    uint64_t *held_by_all;  /* memory_limit.files */
    int shared;             /* descriptor of the memory that it is kept in, if it is mapped or large; 0: none */
    char *target;           /* of a link */
    struct inode *parent;   /* of a directory */
    struct entry *entry;    /* of a directory, sorted by name */
    size_t entries;
    bool listed;            /* every name of the host is among them */
    bool removed;           /* a directory that once was; `before` is the next one of those */
    struct inode *before;
    uint32_t opened;
    void *socket;           /* bound here */
    const char *virtual;    /* text that the world makes up */
    struct proc_place *proc; /* NULL unless it is /proc, or shows the state of the simulation there: proc.h */
    uint32_t device;        /* 1 null, 2 zero, 3 random, 4 full */
    bool was_named;
    uint64_t name_shape;    /* of its latest name: model_recovery.c */
    uint32_t node;          /* the node that last changed it; 0: none did */
    uint32_t synced_by;     /* the node that last synced it; 0: none did */
    uint32_t made_by;       /* likewise */
    bool has_several_nodes; /* Another node has opened it than the one that changed it. */
    uint64_t failed_syncs;  /* that lost pages, and */
    int sync_error;         /* the errno of the latest */
    struct unsynced unsynced;
    struct space space;
};

/* ---- tree_inode.c ---- */
struct timespec tree_time(const struct machine *m); /* for the times of files */
struct inode *inode_create(struct machine *m, uint32_t mode);
struct inode *inode_find(struct inode *below, uint64_t number); /* NULL: it has no name there */
uint64_t host_number(const char *path);
void inode_free(struct inode *i);
void inode_unlink(struct inode *i); /* one name less; gone with the last, unless it is open */
void directory_remove(struct machine *m, struct inode *d);
void entry_set(struct inode *d, const char *name, struct inode *i); /* NULL: no such name */
struct inode *entry_get(struct machine *m, struct inode *d, const char *name);
void directory_list(struct machine *m, struct inode *d); /* every name of the host is an entry then */
bool directory_empty(struct machine *m, struct inode *d);

/* ---- tree_made.c ---- */
struct inode *host_name_file(struct machine *m, const struct process *asks, const char *path); /* NULL: another path */

/* ---- tree_path.c ---- */
struct walk {
    struct inode *directory; /* that the last name is in */
    struct inode *found;     /* NULL: nothing of that name */
    char name[256];          /* last name; "" for the root and for dots */
    bool must_be_directory;
    int links;
};
/* The file without an inode, such as a pipe, that a path like /dev/stdin or /dev/fd/N names. NULL: the path names none. */
struct file *stream_named(struct machine *m, const struct process *p, const char *path);
/* The path from the directory `at`, as openat(2) takes it. Result 0, also where nothing is found, or -errno. */
long walk_from(struct machine *m, const struct process *p, int64_t at, const char *path, bool follow, struct walk *w);
const char *program_path(const struct machine *m, const struct process *p); /* what /proc/PID/exe names */

/* ---- tree_content.c ---- */
struct page_walk {
    struct span rest;
    uint64_t number, data_end;
};
/* Finds the next page that overlaps `rest`. It may skip pages of zeros, so no result may depend on those. */
bool content_next_page(const struct inode *i, struct page_walk *w);
void content_load(struct machine *m, struct inode *i); /* before the first change: the host's file stays as it is */
long content_write(struct machine *m, struct inode *i, const uint8_t *from, size_t size, uint64_t at);
void content_hold(struct inode *i, uint64_t bytes); /* sets `held`, at most to `written` */
void content_cut(struct machine *m, struct inode *i, uint64_t size);
long content_share(struct machine *m, struct inode *i, char *path, size_t size); /* the memory it is kept in from now on */
long tree_map(struct machine *m, struct task *t); /* MAIL_MAP */
long tree_link(struct machine *m, struct task *t, long fd); /* MAIL_LINK: open as `fd`, or -errno */
long size_set(struct machine *m, struct inode *i, int64_t size, long error);
long memory_file(struct machine *m, struct task *t);

/* ---- tree_stat.c ---- */
void stat_file(const struct file *f, struct stat *st);
long stat_of(struct machine *m, struct task *t, int64_t at, int64_t path, int64_t flags, struct stat *st);
long stat_put(struct machine *m, struct task *t, int64_t to, long error, const struct stat *st);
long statx_of(struct machine *m, struct task *t);
long tree_list(struct machine *m, struct task *t);
long file_system(struct machine *m, struct task *t, int64_t to);

/* ---- tree_names.c ---- */
long inode_open(struct machine *m, struct task *t, struct inode *i, int64_t flags);
long names_answer(struct machine *m, struct task *t, bool *mine);

/* ---- tree_permissions.c: a check returns 0 or -errno ---- */
void permissions_own(const struct machine *m, struct inode *i, const struct stat *real); /* sets the owner of a real file */
long permissions_check(struct machine *m, const struct inode *i, int wanted); /* R_OK, W_OK and X_OK */
long permissions_check_owner(const struct machine *m, const struct inode *i);
long permissions_check_name(struct machine *m, const struct walk *w); /* for creating, removing or replacing it */

/* ---- tree_space.c ---- */
bool space_lacks(const struct space *s, struct span span);
void space_allocate(struct space *s, struct span span);
void space_release(struct space *s, struct span span);

#endif
