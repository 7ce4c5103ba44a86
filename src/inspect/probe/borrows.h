/* The place `after change`: where a node in Rust can change. Only the holder of a `&mut`, of the value or of a lock's
 * guard can write to a node, so its state is whole when that borrow ends. borrow_sites.c finds the functions that
 * borrow, and borrows.c follows the nodes through them. */
#ifndef DRD_PROBE_BORROWS_H
#define DRD_PROBE_BORROWS_H

#include "probe/borrow_idle.h"

/* The name that a site gives to the parameter with the node. Its own may be missing, or hidden by a variable's. */
#define BORROW_HOLDER "(holder)"

/* What a function does with a node. */
enum node_use {
    USE_NONE,
    USE_BORROW, /* It has a `&mut`. */
    USE_TAKE,   /* It has the value, and may return it. */
    USE_POLL,   /* It is the body of an async function that has either. */
    USE_LOOK,   /* It has a shared reference to a node with locks or atomics inside. */
    USE_MAKE,   /* It only returns a node. */
    USE_DROP,
    USE_LOCK, /* It writes through a guard. */
    USE_UNLOCK,
    USE_PASS, /* It sends, receives or waits, so other nodes may act before the borrow ends. */
};

/* What a function's name suggests. */
enum node_purpose { PURPOSE_WORK, PURPOSE_SET_UP, PURPOSE_SET_ROLE, PURPOSE_RESTART };

struct borrow_site {
    enum node_use use;
    enum node_purpose purpose;
    const void *holder;  /* the address of the parameter's DIE */
    struct type *result; /* NULL unless it holds a node */
};

/* How far a node may be from the value that holds it. */
enum reach {
    REACH_OWNED,  /* fields, variants and Box */
    REACH_SHARED, /* also references and Arc */
    REACH_LOCKED, /* also locks and cells */
};

struct followed;

struct borrows {
    struct nodes *nodes;
    struct program *program;
    bool is_shared;           /* The file has `owns`: the state is in locks or atomics, which a `&` can change. */
    struct borrow_site *site; /* for each site of the place */
    size_t sites;
    struct map holders; /* by type, reach and depth: what holds_node said */

    struct followed **node;
    size_t count;
    struct map makers;         /* the threads that are in a constructor */
    uint64_t moves;            /* of nodes, so far */
    struct read_words sampled; /* by the sample at hand */
    struct borrow_idle idle;
};

/* ---- borrow_sites.c ---- */

/* Adds the sites of the place, and sets the binding's `borrows` and type of node. */
void borrows_bind(struct nodes *n, struct program *program, struct bound_place *p);
/* Finds the node in the variable of a site, or in its result. A guard is followed to what it guards. */
bool borrow_holder_open(struct borrows *b, const struct borrow_site *s, struct hit *h, struct value *node);
bool borrow_result_open(struct borrows *b, const struct borrow_site *s, struct hit *h, struct value *node);
/* The node that owns the lock of a site's guard; NULL if there is none. */
struct life *borrow_lock_owner(struct borrows *b, struct hit *h);

/* ---- borrows.c ---- */

/* Returns false if a sample cannot be read. */
bool borrows_hit(struct action *a, const struct bound_place *p);
/* Whether a node's state can be read outside its own hits. It is true unless the file has `after change`. */
bool borrows_allow_sample(const struct action *a);
/* For borrow_idle.c. The memory that the nodes' latest samples have read; false if it cannot be watched now. */
bool borrows_words(struct borrows *b, struct reader *r, struct read_words *all);
/* After skipped hits, the nodes may be in borrows whose beginning nobody saw. */
void borrows_assume_guard(struct action *a, uint32_t thread);
void borrows_resume(struct action *a, const struct bound_place *p);
void borrows_destroy(struct borrows *b); /* accepts NULL */

#endif
