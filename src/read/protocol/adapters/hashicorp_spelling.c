/* hashicorp/raft: a configuration may give a host name or a proxy for a server that announces its socket's address.
 * Newer versions put the sender's id into each message. Before that is seen, only the port connects the two. */
#include <string.h>
#include <sys/socket.h>

#include "protocol/adapters/hashicorp.h"
#include "store/host_table.h"
#include "util/alloc.h"
#include "util/text.h"

struct hashicorp_spelling {
    char name[RAFT_NODE_NAME];
    uint64_t id;
    unsigned sources;
};

bool hashicorp_is_loopback(const char *address)
{
    return text_starts(address, "127.") || text_starts(address, "[::1]") || text_starts(address, "localhost:");
}

static bool is_wildcard(const char *address)
{
    return *address == ':' || text_starts(address, "0.0.0.0:") || text_starts(address, "[::]:");
}

bool hashicorp_is_local(const char *address)
{
    return is_wildcard(address) || hashicorp_is_loopback(address);
}

/* AF_UNSPEC for a host name or a wildcard. */
static int family_of(const char *address)
{
    if (is_wildcard(address))
        return AF_UNSPEC;
    if (*address == '[')
        return AF_INET6;
    return address[strspn(address, "0123456789.")] == ':' ? AF_INET : AF_UNSPEC;
}

/* Two different IP addresses of one family are two sockets. */
static bool may_be_one_socket(const char *a, const char *b)
{
    const char *port = strrchr(a, ':'), *other_port = strrchr(b, ':');
    if (!port || !other_port || strcmp(port, other_port) != 0)
        return false;
    return family_of(a) == AF_UNSPEC || family_of(a) != family_of(b);
}

static struct hashicorp_spelling *spelling_of(const struct hashicorp_names *names, const char *name)
{
    for (size_t i = names->spellings; i-- > 0;) {
        if (text_is(names->spelling[i].name, name))
            return &names->spelling[i];
    }
    return NULL;
}

bool hashicorp_is_spelled(const struct hashicorp_names *names, const char *name)
{
    return spelling_of(names, name) != NULL;
}

void hashicorp_spelling_add(struct hashicorp_names *names, const char *name, uint64_t id, unsigned source)
{
    struct hashicorp_spelling *known = spelling_of(names, name);
    if (known) {
        known->sources |= source;
        known->id = id ? id : known->id;
        return;
    }
    if (names->spellings == HASHICORP_SERVERS_MAX)
        return;
    struct hashicorp_spelling *added = ARRAY_ADD(names->spelling, names->spellings);
    *added = (struct hashicorp_spelling){.id = id, .sources = source};
    text_copy(name, added->name, sizeof added->name);
}

/* Clusters reuse ids, and hosts reuse ports. So a server that both sources have named is taken, except for another way
 * to write its address on this machine. */
const char *hashicorp_spelling_find(const struct hashicorp_names *names, const char *address, uint64_t id,
                                    unsigned source)
{
    const char *by_port = NULL, *by_id = NULL;
    size_t ports = 0, ids = 0;
    for (size_t i = 0; i < names->spellings; i++) {
        const struct hashicorp_spelling *s = &names->spelling[i];
        const bool is_other = id && s->id && s->id != id;
        const bool is_free = s->sources == source;
        if (is_other || !(s->sources & source))
            continue;
        if (host_table_equal(names->hosts, address, s->name))
            return s->name;
        char node[SPOOL_NAME];
        const bool are_known =
            host_table_node(names->hosts, address, node) && host_table_node(names->hosts, s->name, node);
        if (!are_known && may_be_one_socket(address, s->name)) {
            by_port = is_free || (hashicorp_is_local(address) && hashicorp_is_local(s->name)) ? s->name : NULL;
            ports++;
        }
        if (is_free && id && s->id == id) {
            by_id = s->name;
            ids++;
        }
    }
    if (ports == 1 && by_port)
        return by_port;
    return ids == 1 ? by_id : NULL;
}

bool hashicorp_has_unheard_member(const struct hashicorp_names *names)
{
    for (size_t i = 0; i < names->spellings; i++) {
        if (names->spelling[i].sources == HASHICORP_CONFIGURED)
            return true;
    }
    return false;
}
