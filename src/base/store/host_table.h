/* The names and addresses of a simulated service's hosts, as a run stores them. */
#ifndef DRD_STORE_HOST_TABLE_H
#define DRD_STORE_HOST_TABLE_H

#include <stdbool.h>

#include "trace/spool.h"

#define HOST_TABLE_FACT "simulated_hosts" /* lines "ADDRESS NODE", as in /etc/hosts */

struct store;

struct host_table {
    char text[2048];
};

void host_table_read(struct host_table *t, struct store *s); /* Other runs have an empty table. */
/* The node at HOST:PORT, where HOST is a name or an address. False: the table lacks it, or is NULL. */
bool host_table_node(const struct host_table *t, const char *address, char node[SPOOL_NAME]);
bool host_table_equal(const struct host_table *t, const char *a, const char *b); /* the same port of one such host */

#endif
