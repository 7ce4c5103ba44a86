/* What the log of an unrecorded server says about the server: its versions, its address, its elections, its end. */
#ifndef DRD_AUTOPSY_SERVER_LOG_H
#define DRD_AUTOPSY_SERVER_LOG_H

#include <stddef.h>
#include <stdint.h>

#include "failure/apply_stack.h"
#include "log/version_line.h"

#define SERVER_LOG_ADDRESSES 8

struct peer_address {
    char scheme[8]; /* "" if it is not known */
    char host[80];
    unsigned port;
};

/* All zeros is the state before the first line. */
struct server_log {
    struct version version;
    struct version earlier; /* the last one that was different */
    uint64_t started;       /* the time of the latest start, as the digits YYYYMMDDhhmmss; 0: not known */
    bool is_in_past;        /* The current lines are older: a node's files may be read in any order. */

    /* The rest is about the latest start. */
    struct peer_address listens[SERVER_LOG_ADDRESSES]; /* for its peers */
    size_t addresses;
    struct peer_address advertised;
    uint64_t elections;     /* that it started since it last knew a leader */
    uint64_t election_term; /* of the last of them; 0: the line has none */
    struct apply_stack stack;
};

void server_log_see(struct server_log *log, const char *line);

/* Reads "https://10.0.0.1:2380", "tcp:10.0.0.1:6643" or "[::1]:8300". Returns its length, or 0 if `text` is none. */
size_t peer_address_read(const char *text, struct peer_address *out);

#endif
