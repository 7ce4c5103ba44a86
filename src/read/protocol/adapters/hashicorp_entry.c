/* hashicorp/raft: msgpack as it is written there, entries and configurations. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include <xxhash.h>

#include "formats/protobuf.h"
#include "protocol/adapters/hashicorp.h"
#include "protocol/stored.h"
#include "util/alloc.h"

/* --- configurations --- */

static bool server_read(const msgpack_object *map, struct hashicorp_server *server)
{
    const uint8_t *bytes;
    size_t length;
    if (!mp_bytes(mp_get(map, "Address"), &bytes, &length) || !length)
        return false;

    address_name(server->address, bytes, length);
    server->id = mp_bytes(mp_get(map, "ID"), &bytes, &length) && length ? map_key(bytes, length) : 0;
    if (server->id)
        address_name(server->name, bytes, length);
    server->votes = !mp_number(map, "Suffrage");
    return true;
}

char *hashicorp_members(struct walk *w, const uint8_t *data, size_t length)
{
    msgpack_zone zone;
    size_t used = 0;
    if (!msgpack_zone_init(&zone, 1024))
        return NULL;

    const msgpack_object *list = mp_get(mp_read(&zone, data, length, &used), "Servers");
    size_t listed = list && list->type == MSGPACK_OBJECT_ARRAY ? list->via.array.size : 0;
    if (listed > HASHICORP_SERVERS_MAX)
        listed = HASHICORP_SERVERS_MAX;

    struct hashicorp_server *servers = xcalloc(listed + 1, sizeof *servers);
    size_t count = 0;
    for (size_t i = 0; i < listed; i++)
        count += server_read(&list->via.array.ptr[i], &servers[count]);

    char *text = hashicorp_configuration(w, servers, count);
    free(servers);
    msgpack_zone_destroy(&zone);
    return text;
}

/* Before protocol 3, an entry lists the addresses of all voters, and an address is also the voter's id. */
static char *peers_read(struct walk *w, const uint8_t *data, size_t length)
{
    msgpack_zone zone;
    size_t used = 0;
    if (!msgpack_zone_init(&zone, 1024))
        return NULL;

    const msgpack_object *list = mp_read(&zone, data, length, &used);
    const size_t listed = list && list->type == MSGPACK_OBJECT_ARRAY ? list->via.array.size : 0;
    struct hashicorp_server *servers = xcalloc(MIN(listed, HASHICORP_SERVERS_MAX) + 1, sizeof *servers);
    size_t count = 0;
    for (size_t i = 0; i < listed && i < HASHICORP_SERVERS_MAX; i++) {
        const uint8_t *address;
        size_t size;
        if (!mp_bytes(&list->via.array.ptr[i], &address, &size) || !size)
            continue;
        address_name(servers[count].address, address, size);
        servers[count++].votes = true;
    }

    char *text = hashicorp_configuration(w, servers, count);
    free(servers);
    msgpack_zone_destroy(&zone);
    return text;
}

/* --- entries --- */

#define COMMAND_READ 65536  /* longer commands are shown as bytes */
#define MAY_BE_IGNORED 0x80 /* a flag in the type: a server that does not know the type skips the entry */
#define MAP_16 0xde

/* The texts in a value, with blanks between them. msgpack-c ends at 32 levels. */
static void value_text(const msgpack_object *value, char *out, size_t size)
{
    const uint8_t *bytes;
    size_t length, used = strlen(out);
    if (used + 10 >= size) /* a blank, and what entry_text takes at least */
        return;
    if (mp_bytes(value, &bytes, &length) && length) {
        if (used)
            out[used++] = ' ';
        entry_text(out + used, size - used, bytes, length);
    }
    for (uint32_t i = 0; value->type == MSGPACK_OBJECT_MAP && i < value->via.map.size; i++)
        value_text(&value->via.map.ptr[i].val, out, size);
    for (uint32_t i = 0; value->type == MSGPACK_OBJECT_ARRAY && i < value->via.array.size; i++)
        value_text(&value->via.array.ptr[i], out, size);
}

/* The oldest message types, by their numbers in structs.go of each program. Only the fields of a request tell whose it
 * is. Any other type is shown as its number, which is also what the servers print when they cannot apply it. */
static void type_text(char *out, size_t size, uint8_t byte, const msgpack_object *request)
{
    static const char *const consul[] = {
        "Register",      "Deregister", "KVS",      "Session", "ACL", "Tombstone", "CoordinateBatchUpdate",
        "PreparedQuery", "Txn",        "Autopilot"};
    static const char *const nomad[] = {"NodeRegister", "NodeDeregister",   "NodeUpdateStatus", "NodeUpdateDrain",
                                        "JobRegister",  "JobDeregister",    "EvalUpdate",       "EvalDelete",
                                        "AllocUpdate",  "AllocClientUpdate"};
    const unsigned type = byte & ~(unsigned)MAY_BE_IGNORED;
    const bool is_nomad = mp_get(request, "Region");
    if (is_nomad && type < sizeof nomad / sizeof *nomad)
        snprintf(out, size, "%s", nomad[type]);
    else if (!is_nomad && mp_get(request, "Datacenter") && type < sizeof consul / sizeof *consul)
        snprintf(out, size, "%s", consul[type]);
    else
        snprintf(out, size, "type %u", type);
}

/* Consul and Nomad write one byte that says what the command is, and a msgpack map. */
static void command_text(char *out, size_t size, const uint8_t *data, size_t length)
{
    msgpack_zone zone;
    size_t used = 1;
    const bool is_map =
        length > 2 && length <= COMMAND_READ && ((data[1] > 0x80 && data[1] <= 0x8f) || data[1] == MAP_16);
    if (!is_map || !msgpack_zone_init(&zone, 1024))
        return;
    const msgpack_object *value = mp_read(&zone, data + 1, length - 1, &used);
    if (value && used == length) {
        type_text(out, size, data[0], value);
        value_text(value, out, size);
    }
    msgpack_zone_destroy(&zone);
}

/* Vault writes {1: operations}, each {1: type, 3: key, 4: value}. Its values are encrypted. */
static void vault_text(char *out, size_t size, const uint8_t *data, size_t length)
{
    enum { VAULT_DELETE = 1, VAULT_PUT = 2 };
    struct pb b = pb_of(data, length);
    while (length && *data == 0x0a && pb_next(&b) && b.field == 1 && b.text) {
        size_t key_length = 0;
        const uint64_t type = pb_number(b.data, b.length, 1);
        const uint8_t *key = pb_find(b.data, b.length, 3, &key_length);
        if (!key || (type != VAULT_DELETE && type != VAULT_PUT))
            continue;
        const size_t used = (size_t)snprintf(out, size, "%s ", type == VAULT_PUT ? "put" : "delete");
        entry_text(out + used, size - used, key, key_length);
        return;
    }
}

/* AppendedAt is left out: an older server that passes an entry on loses it, and it has two forms. */
void hashicorp_entry(struct walk *w, struct raft_entry *entry, uint64_t type, const uint8_t *data, size_t length,
                     const uint8_t *extensions, size_t extensions_length)
{
    static const char types[HASHICORP_ENTRIES] = {'c', 'n', 'm', 'm', 'n', 'm'};
    static const char *const words[HASHICORP_ENTRIES] = {[HASHICORP_NOOP] = "no-op", [HASHICORP_BARRIER] = "barrier"};
    entry_content(entry, type < HASHICORP_ENTRIES ? types[type] : '?', data, length);
    if (extensions_length)
        entry->digest = XXH3_64bits_withSeed(extensions, extensions_length, entry->digest);
    if (type == HASHICORP_CONFIGURATION)
        entry->members = hashicorp_members(w, data, length);
    else if ((type == HASHICORP_ADD_PEER || type == HASHICORP_REMOVE_PEER) && walk_is_stored(w))
        entry->members = peers_read(w, data, length);
    if (entry->members && walk_is_stored(w)) /* The digest must cover the addresses too. */
        entry_text(entry->text, sizeof entry->text, entry->members, strlen(entry->members));
    else if (entry->members)
        entry_content(entry, 'm', entry->members, strlen(entry->members));
    else if (type < HASHICORP_ENTRIES && words[type])
        snprintf(entry->text, sizeof entry->text, "%s", words[type]);
    else if (!type)
        command_text(entry->text, sizeof entry->text, data, length);
    if (!type)
        vault_text(entry->text, sizeof entry->text, data, length);
    if (type == HASHICORP_CONFIGURATION && entry->index == 1 && entry->term == 1)
        entry->digest = 0; /* each server makes this one by itself; one that joins Vault's has other members in it */
}

bool hashicorp_entry_read(struct walk *w, struct raft_entry *entry, const msgpack_object *map)
{
    const uint8_t *data, *extensions;
    size_t length, extensions_length;
    entry->index = mp_number(map, "Index");
    entry->term = mp_number(map, "Term");
    mp_bytes(mp_get(map, "Data"), &data, &length);
    mp_bytes(mp_get(map, "Extensions"), &extensions, &extensions_length);
    if (!entry->index || !entry->term)
        return false;
    hashicorp_entry(w, entry, mp_number(map, "Type"), data, length, extensions, extensions_length);
    return true;
}
