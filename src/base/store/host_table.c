#include "store/host_table.h"

#include <stdio.h>
#include <string.h>

#include "store/store.h"

void host_table_read(struct host_table *t, struct store *s)
{
    if (!s || !store_fact(s, HOST_TABLE_FACT, t->text, sizeof t->text))
        *t->text = '\0';
}

static bool has_host(const char *address, const char *host)
{
    return !strncasecmp(address, host, strlen(host)) && address[strlen(host)] == ':';
}

bool host_table_node(const struct host_table *t, const char *address, char node[SPOOL_NAME])
{
    char number[SPOOL_NAME];
    int length = 0;
    for (const char *at = t ? t->text : ""; sscanf(at, "%63s %63s%n", number, node, &length) == 2; at += length) {
        if (has_host(address, number) || has_host(address, node))
            return true;
    }
    return false;
}

bool host_table_equal(const struct host_table *t, const char *a, const char *b)
{
    char node[SPOOL_NAME];
    char other[SPOOL_NAME];
    const bool is_one_host = host_table_node(t, a, node) && host_table_node(t, b, other) && !strcmp(node, other);
    return is_one_host && !strcmp(a + strcspn(a, ":"), b + strcspn(b, ":"));
}
