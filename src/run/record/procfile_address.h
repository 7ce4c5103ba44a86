/* Where a line of a Procfile serves clients, as the user names it: NODE=[HOST:]PORT, or NODE=none. */
#ifndef DRD_RECORD_PROCFILE_ADDRESS_H
#define DRD_RECORD_PROCFILE_ADDRESS_H

#include <netinet/in.h>

#include "record/procfile.h"
#include "util/args.h"

struct procfile_address {
    bool is_named;
    char host[INET6_ADDRSTRLEN];      /* numeric */
    const struct recorder_node *line; /* whose name was given as the host; may be NULL */
    unsigned port;                    /* 0: the line serves no clients */
};

/* Fills `out`, which begins with zeros, in the order of the lines. */
bool procfile_addresses_read(const struct procfile *p, const struct args_list *given,
                             struct procfile_address out[PROCFILE_NODES], struct drd_error *e);

#endif
