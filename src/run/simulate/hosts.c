#include "simulate/hosts.h"

#include <arpa/inet.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "simulate/fault.h"
#include "simulate/interfaces.h"
#include "simulate/tree_internal.h"
#include "util/alloc.h"

#define BLANKS " \t\r\n"

bool hosts_have(const struct machine *m, uint32_t node)
{
    return node < MACHINE_NODES && m->hosts.nodes >> node & 1;
}

const char *hosts_name(const struct machine *m, uint32_t node)
{
    return hosts_have(m, node) ? m->node[node].name : SIMULATED_HOST_NAME;
}

const char *hosts_address(const struct machine *m, uint32_t node)
{
    return inet_ntoa((struct in_addr){htonl(interface_of(m, node, INTERFACE_ETHERNET).ipv4)});
}

char *hosts_text(const struct machine *m)
{
    char *text = NULL;
    size_t size;
    FILE *out = xopen_memstream(&text, &size);
    for (uint32_t node = 1; node < m->nodes; node++) {
        if (hosts_have(m, node))
            fprintf(out, "%s %s\n", hosts_address(m, node), hosts_name(m, node));
    }
    fclose(out);
    return text;
}

const struct private_port *hosts_private_port(const struct machine *m, uint16_t number)
{
    for (size_t i = 0; i < m->hosts.ports; i++) {
        if (m->hosts.port[i].number == number)
            return &m->hosts.port[i];
    }
    return NULL;
}

/* The real machine may know the name too, and resolvers would return both addresses. */
static void name_erase(char *text, const char *name)
{
    while (*text) {
        const size_t length = strcspn(text, BLANKS);
        if (length == strlen(name) && !strncasecmp(text, name, length))
            memset(text, ' ', length);
        text += length + strspn(text + length, BLANKS);
    }
}

static void name_publish(struct machine *m, uint32_t node)
{
    struct inode *etc = entry_get(m, m->tree, "etc");
    if (!etc)
        return;
    struct inode *old = entry_get(m, etc, "hosts");
    char *before = old && old->data ? xstrndup((const char *)old->data, old->size) : xstrdup("127.0.0.1 localhost\n");
    name_erase(before, hosts_name(m, node));
    char *text = xasprintf("%s%s %s\n", before, hosts_address(m, node), hosts_name(m, node));
    struct inode *file = inode_create(m, S_IFREG | 0644);
    content_write(m, file, (const uint8_t *)text, strlen(text), 0);
    entry_set(etc, "hosts", file);
    if (old)
        inode_unlink(old);
    free(text);
    free(before);
}

uint32_t hosts_add(struct machine *m, const char *name)
{
    const uint32_t node = fault_node(m, name);
    if (!node || !strcasecmp(name, "localhost"))
        return node;
    m->hosts.nodes |= 1ULL << node;
    name_publish(m, node);
    return node;
}
