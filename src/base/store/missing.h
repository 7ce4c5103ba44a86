/* What a run lacks: programs that ran unrecorded, containers, calls that DRD does not know. Kept as data; here are its
 * words, too. */
#ifndef DRD_STORE_MISSING_H
#define DRD_STORE_MISSING_H

#include <stdio.h>

#include "store/store.h"
#include "trace/spool.h"
#include "util/json.h"

#define MISSING_NAME 128

struct missing {
    char name[MISSING_NAME]; /* of the program, the container or the call */
    char node[SPOOL_NAME];   /* whose it was: DRD_NODE; "": none */
    enum spool_reason reason;
    uint64_t times;
};

struct missing_list {
    struct missing *item;
    size_t count;
};

/* Once more of this kind. False: out of memory. */
bool missing_add(struct missing_list *l, const char *name, const char *node, enum spool_reason reason);
void missing_fini(struct missing_list *l);

/* Replace what the run says. A run without such a table lacks nothing that is known. */
bool missing_write(struct store *s, const struct missing_list *l, struct drd_error *e);
bool missing_read(struct store *s, struct missing_list *out, struct drd_error *e);

const char *missing_why(enum spool_reason reason);    /* "it is statically linked" */
const char *missing_remedy(enum spool_reason reason); /* "link it dynamically"; "" where nothing helps */
/* "kvserver (node n1) runs unrecorded: it is statically linked (3 times)", and what to do. */
void missing_text(const struct missing *m, char *out, size_t size);
/* Member "missing" of an object. */
void missing_json(const struct missing_list *l, struct json_writer *j);

#endif
