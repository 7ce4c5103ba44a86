#include "store/connection.h"

#include <netinet/in.h>
#include <string.h>
#include <sys/socket.h>
#include <xxhash.h>

bool connection_address(struct trace_bytes sockaddr, uint8_t out[CONNECTION_ADDRESS])
{
    struct sockaddr_in6 v6 = {0};
    struct sockaddr_in v4;
    memset(out, 0, CONNECTION_ADDRESS);
    if (!sockaddr.data)
        return false;

    memcpy(&v6, sockaddr.data, sockaddr.length < sizeof v6 ? sockaddr.length : sizeof v6);
    if (v6.sin6_family == AF_INET6 && sockaddr.length >= offsetof(struct sockaddr_in6, sin6_scope_id)) {
        memcpy(out, &v6.sin6_addr, 16);
        memcpy(out + 16, &v6.sin6_port, 2);
        return true;
    }
    if (v6.sin6_family != AF_INET || sockaddr.length < offsetof(struct sockaddr_in, sin_zero))
        return false;

    memcpy(&v4, &v6, sizeof v4);
    memset(out + 10, 0xff, 2);
    memcpy(out + 12, &v4.sin_addr, 4);
    memcpy(out + 16, &v4.sin_port, 2);
    return true;
}

static bool is_unspecified(const uint8_t address[16])
{
    static const uint8_t v6[16] = {0};
    static const uint8_t v4[16] = {[10] = 0xff, [11] = 0xff};
    return !memcmp(address, v6, sizeof v6) || !memcmp(address, v4, sizeof v4);
}

static uint64_t unix_key(struct trace_bytes server, uint64_t host)
{
    sa_family_t family;
    if (!server.data || server.length <= sizeof family)
        return 0;
    memcpy(&family, server.data, sizeof family);
    if (family != AF_UNIX)
        return 0;

    const char *path = (const char *)server.data + sizeof family;
    const size_t room = server.length - sizeof family;
    const bool is_abstract = !*path;
    return XXH3_64bits_withSeed(path, is_abstract ? room : strnlen(path, room), host);
}

uint64_t connection_key(const struct trace_event *event)
{
    const int64_t *link = &event->field[CONNECTION_LINK];
    if (*link)
        return XXH3_64bits(link, sizeof *link);

    const bool is_client = event->field[CONNECTION_ROLE] == CONNECTION_CONNECTED;
    const struct trace_bytes client = event->field_bytes[is_client ? CONNECTION_LOCAL : CONNECTION_PEER];
    const struct trace_bytes server = event->field_bytes[is_client ? CONNECTION_PEER : CONNECTION_LOCAL];
    const uint64_t host = (uint64_t)event->field[CONNECTION_HOST];
    uint8_t address[2][CONNECTION_ADDRESS];
    if (!connection_address(server, address[1]))
        return unix_key(server, host);
    if (!connection_address(client, address[0]))
        return 0;

    if (is_unspecified(address[1])) /* A connect to no address in particular reaches this machine: ip(7). */
        memcpy(address[1], address[0], 16);
    return XXH3_64bits_withSeed(address, sizeof address, host);
}

uint64_t connection_end_key(uint64_t key, int64_t role)
{
    return XXH3_64bits_withSeed(&role, sizeof role, key);
}

uint64_t connection_inbox_key(struct trace_bytes sockaddr)
{
    uint8_t address[CONNECTION_ADDRESS];
    if (!connection_address(sockaddr, address))
        return unix_key(sockaddr, 0);
    return address[16] || address[17] ? XXH3_64bits(address + 16, 2) : 0;
}
