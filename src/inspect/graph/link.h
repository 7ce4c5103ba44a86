/* Starts drd_machine, and takes turns with it. */
#ifndef DRD_GRAPH_LINK_H
#define DRD_GRAPH_LINK_H

#include <sys/types.h>

#include "code/code.h"
#include "graph/wire.h"

struct machine_link {
    struct wire *wire;
    pid_t pid; /* 0: it has ended */
    int socket;
    /* These answer the machine's questions. A machine that only decodes needs neither. */
    struct tracer *tracer;
    struct code *code;
};

/* The machine is confined when this returns. Close the link also after a failure. */
bool machine_open(struct machine_link *m, struct drd_error *e);
bool machine_order(struct machine_link *m, enum wire_word order, struct drd_error *e);
void machine_fetch(struct machine_link *m); /* the pages that the wire lists */
void machine_end(struct machine_link *m);   /* Afterwards the wire cannot change. */
void machine_close(struct machine_link *m);

#endif
