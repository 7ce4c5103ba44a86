#include <stdio.h>
#include <string.h>

#include "protocol/adapter.h"
#include "util/map.h"

static const char *const types[] = {
    [RAFT_REQUEST_VOTE] = "RequestVote",         [RAFT_REQUEST_VOTE_RESULT] = "RequestVoteResult",
    [RAFT_APPEND_ENTRIES] = "AppendEntries",     [RAFT_APPEND_ENTRIES_RESULT] = "AppendEntriesResult",
    [RAFT_INSTALL_SNAPSHOT] = "InstallSnapshot", [RAFT_INSTALL_SNAPSHOT_RESULT] = "InstallSnapshotResult",
    [RAFT_TIMEOUT_NOW] = "TimeoutNow",           [RAFT_CLIENT_REQUEST] = "ClientRequest",
    [RAFT_CLIENT_RESULT] = "ClientResult",
};

const char *raft_type_name(enum raft_type type)
{
    bool is_known = (size_t)type < sizeof types / sizeof *types && types[type];
    return is_known ? types[type] : "";
}

/* SeaweedFS calls a server HOST:PORT.GRPC, and others reach its Raft at HOST:GRPC. */
static size_t without_port(uint8_t out[RAFT_NODE_NAME], const uint8_t *address, size_t length)
{
    const uint8_t *colon = memrchr(address, ':', length), *end = address + length;
    const uint8_t *dot = colon ? memchr(colon, '.', (size_t)(end - colon)) : NULL;
    size_t host = dot ? (size_t)(colon + 1 - address) : 0, port = dot ? (size_t)(end - dot - 1) : 0;
    if (!dot || host + port >= RAFT_NODE_NAME)
        return 0;
    memcpy(out, address, host);
    memcpy(out + host, dot + 1, port);
    return host + port;
}

void address_name(char out[RAFT_NODE_NAME], const uint8_t *address, size_t length)
{
    uint8_t called[RAFT_NODE_NAME];
    size_t shorter = length ? without_port(called, address, length) : 0;
    if (shorter) {
        address = called;
        length = shorter;
    }
    size_t kept = length < RAFT_NODE_NAME ? length : RAFT_NODE_NAME - 18;
    for (size_t i = 0; i < kept; i++)
        out[i] = address[i] > ' ' && address[i] < 0x7f ? (char)address[i] : '?';
    out[kept] = '\0';
    if (kept < length)
        snprintf(out + kept, RAFT_NODE_NAME - kept, "~%016llx", (unsigned long long)map_key(address, length));
}

void listener_name(const struct way *way, char out[RAFT_NODE_NAME])
{
    char address[FLOW_ADDRESS_MAX + 16] = "";
    const struct flow_end *end = way->end;
    if (end)
        flow_address_text(end->side == FLOW_CONNECTED ? &end->peer : &end->local, address, sizeof address);
    address_name(out, (const uint8_t *)address, strlen(address));
}
