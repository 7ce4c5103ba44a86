/* What the clients know about etcd's store, and the checks of it (etcd.io/docs/v3.6/learning/api_guarantees).
 *
 * etcd numbers its changes, and each answer has such a revision. So no search for an order is needed. A table says for
 * each revision and key whether the key changed, and how. Each answer fills some cells, and must agree with the cells
 * that other answers have filled. Nothing here waits or prints. */
#ifndef DRD_ETCD_MVCC_H
#define DRD_ETCD_MVCC_H

#include "workload/workload.h"

#define KEYS 8 /* "k0" to "k7". A set of keys has one bit for each. */
#define ALL_KEYS ((1u << KEYS) - 1)
#define FIRST_REVISION 2 /* An empty store has revision 1. */
#define VALUE_FOREIGN UINT32_MAX
#define VALUE_NAME_SIZE 20

struct item {
    uint32_t value; /* Each write has a new number. 0: the key is absent, and so are the other fields. */
    int64_t created, modified, version, lease;
};

/* Some keys at a revision: those that were read, or those that the revision changed. */
struct keys {
    int64_t revision;
    unsigned set;
    struct item item[KEYS];
};

struct witness {
    enum { BY_NOBODY, BY_READ, BY_WATCH, BY_PROGRESS, BY_WRITE } by;
    int node;
    uint64_t time;
};

struct cell {
    struct witness witness;
    bool is_changed;
    struct item item;
    struct witness of_absence; /* a read that did not find the key */
};

struct mvcc {
    struct cell (*cell)[KEYS];
    size_t revisions;
    int64_t *revision_of_value; /* by number - 1; 0: not seen */
    uint32_t values;
    int64_t newest; /* revision that a client has seen */
};

struct breach {
    struct promise promise;
    bool is_about_store; /* The members' data may be wrong, and not only this answer. */
    char text[300];
};

void mvcc_fini(struct mvcc *m);
uint32_t mvcc_value_create(struct mvcc *m);
const char *mvcc_value_name(uint32_t value, char out[VALUE_NAME_SIZE]); /* the bytes with which the value begins */
const struct cell *mvcc_cell(const struct mvcc *m, int64_t revision, int key); /* never NULL */
/* `the delete of "k3" at revision 212` */
const char *mvcc_change_words(int64_t revision, int key, const struct item *item, char out[64]);
/* Whether the first change of `key` after `revision` is known, and is a delete. */
bool mvcc_is_deleted_next(const struct mvcc *m, int key, int64_t revision);

/* These return false, and fill `b`, if a promise is broken. */

/* The revision changed `change->set`, and no other key of `covered`. */
bool mvcc_change(struct mvcc *m, const struct keys *change, unsigned covered, struct witness w, struct breach *b);
bool mvcc_read(struct mvcc *m, const struct keys *read, struct witness w, struct breach *b);
/* A linearizable request saw the store at `revision`. `floor` was m->newest when it was sent. */
bool mvcc_is_fresh(int64_t floor, int64_t revision, struct witness w, struct breach *b);
/* The watch of `w` has passed this change without reporting it. */
bool mvcc_missed(int64_t revision, int key, const struct item *item, struct witness w, struct breach *b);
bool mvcc_recheck(const struct mvcc *m, struct breach *b); /* earlier reads, with all that is known now */

bool breach_set(struct breach *b, const char *name, int node, const char *format, ...)
    __attribute__((format(printf, 4, 5))); /* returns false */

#endif
