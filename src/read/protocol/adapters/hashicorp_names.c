/* hashicorp/raft: one name for a server, even if its address changes.
 *
 * Votes and messages identify a server by its address, but the library counts servers by their ids. A server keeps the
 * first address that the run shows as its name. A new address belongs to a known server in three cases:
 * - It is another way to write the server's address (hashicorp_spelling.c).
 * - A configuration differs from a known one only in the address of that server's id (AddVoter with a known id).
 * - A process resumes from that server's data directory and uses an address that no configuration has had.
 * A process with one data directory is one server, whatever address it announces. It may announce a loopback address,
 * or that of a running peer, while the others still dial the old one. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "protocol/adapters/hashicorp.h"
#include "protocol/stored.h"
#include "store/host_table.h"
#include "util/alloc.h"
#include "util/map.h"
#include "util/text.h"

#define NAMES_MAX 65536 /* in each map: addresses come from untrusted bytes */

struct server_process {
    uint64_t directory;
    bool has_resumed;          /* It read a term from the directory. */
    bool has_several;          /* It uses several directories, so it may hold several servers. */
    char name[RAFT_NODE_NAME]; /* "": it has not used an address yet */
    uint64_t born, active;     /* by hashicorp_names.clock */
    uint64_t borrowed;         /* the key of a peer's address that it announces; 0: none */
    uint64_t voted_for;        /* the key of the address in its latest vote */
    uint64_t asked_term;       /* of the latest RequestVote that it received */
};

static struct hashicorp_names *names_of(struct walk *w)
{
    struct hashicorp *state = walk_state(w, &adapter_hashicorp);
    state->names.hosts = walk_hosts(w);
    return &state->names;
}

static void name_put(struct map *m, uint64_t key, const char *name)
{
    char *copy = xstrdup(name);
    free(map_remove(m, key));
    if (m->count < NAMES_MAX)
        map_put(m, key, copy);
    else
        free(copy);
}

void hashicorp_names_fini(struct hashicorp_names *names)
{
    struct map *all[] = {&names->addresses,   &names->servers,  &names->seats,
                         &names->directories, &names->requests, &names->processes};
    for (size_t i = 0; i < sizeof all / sizeof *all; i++) {
        for (size_t k = 0; k < all[i]->capacity; k++)
            free(all[i]->slot[k].value);
        map_fini(all[i]);
    }
    free(names->spelling);
}

void hashicorp_name(struct walk *w, char address[RAFT_NODE_NAME])
{
    const char *name = map_get(&names_of(w)->addresses, map_text_key(address));
    if (name)
        text_copy(name, address, RAFT_NODE_NAME);
}

/* The name under which `source` knows this socket of the same machine; or NULL. */
static const char *local_name(const struct hashicorp_names *names, const char *address, unsigned source)
{
    const char *used = hashicorp_spelling_find(names, address, 0, source);
    if (used && host_table_equal(names->hosts, used, address))
        return used;
    return used && hashicorp_is_local(used) && hashicorp_is_local(address) ? used : NULL;
}

bool hashicorp_address_match(struct walk *w, const char *address, uint64_t id, bool is_announced)
{
    struct hashicorp_names *names = names_of(w);
    const uint64_t key = map_text_key(address);
    if (!*address)
        return true;

    const char *name = map_get(&names->addresses, key);
    if (!name && !hashicorp_is_spelled(names, address)) { /* Facts may have used this name already. */
        name = hashicorp_spelling_find(names, address, id, HASHICORP_CONFIGURED)
                   ?: local_name(names, address, HASHICORP_ANNOUNCED);
        if (name)
            name_put(&names->addresses, key, name);
    }
    if (is_announced)
        hashicorp_spelling_add(names, name ? name : address, id, HASHICORP_ANNOUNCED);
    return name || hashicorp_is_spelled(names, address) || !hashicorp_has_unheard_member(names);
}

void hashicorp_address_used(struct walk *w, const char *address)
{
    struct hashicorp_names *names = names_of(w);
    if (*address && !map_get(&names->addresses, map_text_key(address)))
        hashicorp_spelling_add(names, address, 0, HASHICORP_ANNOUNCED);
}

void hashicorp_address_answers(struct walk *w, const char *address, const char *name)
{
    struct hashicorp_names *names = names_of(w);
    const bool is_new = *address && !text_is(address, name) && !map_get(&names->addresses, map_text_key(address));
    if (is_new && map_get(&names->addresses, map_text_key(name)))
        name_put(&names->addresses, map_text_key(address), name);
}

/* --- data directories --- */

void hashicorp_directory_used(struct walk *w, uint32_t process, uint64_t directory, bool resumes)
{
    struct hashicorp_names *names = names_of(w);
    struct server_process *p = map_get(&names->processes, process);
    if (!p) {
        p = xmalloc(sizeof *p);
        *p = (struct server_process){.directory = directory, .born = names->clock++};
        map_put(&names->processes, process, p);
    }
    p->has_several |= p->directory != directory;
    p->has_resumed |= resumes;
}

static struct server_process *lone_server(const struct hashicorp_names *names, uint32_t process)
{
    struct server_process *p = map_get(&names->processes, process);
    return p && !p->has_several ? p : NULL;
}

/* Servers may also swap their addresses, but then the former owner has stopped. */
static bool is_in_use(const struct hashicorp_names *names, const char *name, uint64_t since)
{
    for (size_t i = 0; i < names->processes.capacity; i++) {
        const struct server_process *p = names->processes.slot[i].value;
        if (p && p->active > since && !strcmp(p->name, name))
            return true;
    }
    return false;
}

/* Each host has its own loopback addresses, so such an address belongs to whoever announced it last. */
static bool is_free(const char *address, const char *owner)
{
    return !owner || (hashicorp_is_loopback(address) && !hashicorp_is_loopback(owner));
}

void hashicorp_own_address(struct walk *w, uint32_t process, const char *address)
{
    struct hashicorp_names *names = names_of(w);
    struct server_process *p = lone_server(names, process);
    if (!p || *p->name || !*address)
        return;

    const char *owner = map_get(&names->addresses, map_text_key(address));
    const char *earlier = p->has_resumed ? map_get(&names->directories, p->directory) : NULL;
    if (earlier && is_free(address, owner)) {
        text_copy(earlier, p->name, sizeof p->name);
        name_put(&names->addresses, map_text_key(address), p->name);
    } else if (earlier && strcmp(earlier, owner) != 0 && is_in_use(names, owner, p->born)) {
        text_copy(earlier, p->name, sizeof p->name);
        p->borrowed = map_text_key(address);
    } else {
        text_copy(owner ? owner : address, p->name, sizeof p->name);
        name_put(&names->directories, p->directory, p->name);
    }
}

void hashicorp_name_of(struct walk *w, uint32_t process, char address[RAFT_NODE_NAME], bool is_announced)
{
    struct hashicorp_names *names = names_of(w);
    struct server_process *p = lone_server(names, process);
    const uint64_t key = map_text_key(address);
    const char *owner = map_get(&names->addresses, key);
    if (!p || !*p->name || !*address) {
        hashicorp_name(w, address);
        return;
    }
    p->active = names->clock++;

    /* Two names for one process make the model doubt the run. That is safer than a wrong name: behind address
     * translation, the first name may be that of a socket, and a stored vote may already count for the owner. */
    const bool is_taken = owner && strcmp(owner, p->name) != 0 && !is_free(address, owner);
    const bool is_miscounted = is_announced && p->voted_for == key && p->borrowed != key;
    if (is_taken && (is_miscounted || !map_get(&names->addresses, map_text_key(p->name)))) {
        hashicorp_name(w, address);
        return;
    }
    if (is_announced && is_taken)
        p->borrowed = key;
    else if (is_announced && (!owner || strcmp(owner, p->name) != 0))
        name_put(&names->addresses, key, p->name);
    memcpy(address, p->name, sizeof p->name);
}

/* --- votes, which are stored by address --- */

static uint64_t request_key(uint32_t process, uint64_t term, const char *address)
{
    const uint64_t parts[] = {process, term, map_text_key(address)};
    return map_key(parts, sizeof parts);
}

void hashicorp_vote_asked(struct walk *w, uint32_t process, uint64_t term, const char *address, const char *name)
{
    struct hashicorp_names *names = names_of(w);
    struct server_process *p = lone_server(names, process);
    if (!p)
        return;
    if (term > p->asked_term)
        p->asked_term = term;
    const char *owner = map_get(&names->addresses, map_text_key(address));
    if (p->borrowed || (owner && strcmp(owner, name) != 0))
        name_put(&names->requests, request_key(process, term, address), name);
}

void hashicorp_vote_name(struct walk *w, uint32_t process, uint64_t term, bool is_new, char address[RAFT_NODE_NAME])
{
    struct hashicorp_names *names = names_of(w);
    struct server_process *p = is_new ? lone_server(names, process) : NULL;
    if (!walk_is_stored(w))
        hashicorp_address_match(w, address, 0, is_new);
    if (p && !p->asked_term) /* A process that votes before it is asked votes for itself. */
        hashicorp_own_address(w, process, address);

    const uint64_t key = map_text_key(address);
    const char *name = p ? map_get(&names->requests, request_key(process, term, address)) : NULL;
    const bool is_unasked = p && p->active && term > p->asked_term;
    if (!name && p && (p->borrowed == key || (is_unasked && is_free(address, map_get(&names->addresses, key)))))
        name = p->name;
    if (p)
        p->voted_for = key;
    if (name)
        text_copy(name, address, RAFT_NODE_NAME);
    else
        hashicorp_name(w, address);
}

/* --- configurations --- */

static uint64_t server_key(const struct hashicorp_server *server)
{
    const uint64_t parts[] = {server->id, map_text_key(server->address)};
    return map_key(parts, sizeof parts);
}

/* A seat is a configuration without the address of one server. `all` is the sum of the keys of its servers. */
static uint64_t seat_key(uint64_t all, const struct hashicorp_server *server)
{
    return all - server_key(server) + server->id;
}

static bool is_taken(const struct hashicorp_server *servers, size_t count, const char *name)
{
    for (size_t i = 0; i < count; i++) {
        if (!strcmp(servers[i].name, name))
            return true;
    }
    return false;
}

/* Names a server whose id has not been seen with this address. */
static void server_add(struct hashicorp_names *names, struct hashicorp_server *servers, size_t count, uint64_t all,
                       struct hashicorp_server *server)
{
    const char *name = count > 1 ? map_get(&names->seats, seat_key(all, server)) : NULL;
    if (!name)
        name = map_get(&names->addresses, map_text_key(server->address));
    /* A server that bootstrapped alone is in its own configuration before it announces any address. */
    if (!name && !hashicorp_is_spelled(names, server->address))
        name = hashicorp_spelling_find(names, server->address, server->id, HASHICORP_ANNOUNCED)
                   ?: local_name(names, server->address, HASHICORP_CONFIGURED);
    if (!name || is_taken(servers, count, name))
        name = server->address;

    char unique[RAFT_NODE_NAME];
    if (is_taken(servers, count, name)) /* The server that moved away from this address still has it as its name. */
        snprintf(unique, sizeof unique, "%.50s~%04x", name, (unsigned)(server->id & 0xffff));
    else
        text_copy(name, unique, sizeof unique);

    memcpy(server->name, unique, sizeof unique);
    name_put(&names->servers, server_key(server), server->name);
    name_put(&names->addresses, map_text_key(server->address), server->name);
    hashicorp_spelling_add(names, server->name, server->id, HASHICORP_CONFIGURED);
}

static int by_name(const void *left, const void *right)
{
    const struct hashicorp_server *a = left, *b = right;
    return strcmp(a->name, b->name);
}

static void servers_name(struct walk *w, struct hashicorp_server *servers, size_t count)
{
    struct hashicorp_names *names = names_of(w);
    uint64_t all = 0;
    for (size_t i = 0; i < count; i++) {
        const char *name = map_get(&names->servers, server_key(&servers[i]));
        text_copy(name ? name : "", servers[i].name, sizeof servers[i].name);
        all += server_key(&servers[i]);
    }

    for (size_t i = 0; i < count; i++) {
        if (!*servers[i].name)
            server_add(names, servers, count, all, &servers[i]);
        name_put(&names->seats, seat_key(all, &servers[i]), servers[i].name);
    }
}

/* The text is sorted: each Consul server makes the first entry by itself, from a list in its own order. */
char *hashicorp_configuration(struct walk *w, struct hashicorp_server *servers, size_t count)
{
    if (!count)
        return NULL;

    if (!walk_is_stored(w)) /* Data directories are read one by one, so only ids are the same in all of them. */
        servers_name(w, servers, count);
    for (size_t i = 0; i < count; i++) {
        if (!*servers[i].name)
            memcpy(servers[i].name, servers[i].address, sizeof servers[i].name);
        walk_address(w, servers[i].address, servers[i].name);
    }

    qsort(servers, count, sizeof *servers, by_name);
    char *text = xmalloc(count * (RAFT_NODE_NAME + 2));
    char *end = text;
    for (size_t i = 0; i < count; i++)
        end += sprintf(end, "%s%s%s", i ? " " : "", servers[i].name, servers[i].votes ? "" : "*");
    return text;
}
