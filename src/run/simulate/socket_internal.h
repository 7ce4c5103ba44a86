/* What sockets of the world are made of: socket*.c know. */
#ifndef DRD_SIMULATE_SOCKET_INTERNAL_H
#define DRD_SIMULATE_SOCKET_INTERNAL_H

#include <sys/socket.h>
#include <sys/un.h>

#include "simulate/machine.h"
#include "simulate/socket.h"

#define WINDOW (256u << 10) /* bytes on their way or not read; TCP has more: stream_window */

enum socket_state { SOCKET_NEW, SOCKET_LISTENING, SOCKET_CONNECTING, SOCKET_CONNECTED, SOCKET_FAILED };

#define RIGHTS_MOST 64

/* Open files that are handed over: SCM_RIGHTS, unix(7). */
struct rights {
    struct file *file[RIGHTS_MOST];
    size_t count;
};

/* What a call gives to be sent, and */
struct given {
    const uint8_t *data;
    size_t size;
    int flags;
    const struct sockaddr_storage *to; /* NULL: where it is connected to */
    const struct sockaddr_storage *from; /* of a UDP datagram; NULL: the address of the socket */
    struct rights *rights;
    bool rights_taken;                 /* they are on their way */
};

/* what it takes that was received. */
struct taken {
    uint8_t *data;
    size_t size;
    int flags; /* MSG_TRUNC */
    struct sockaddr_storage from;
    socklen_t from_size;
    struct rights *rights;
};

/* Bytes, or one datagram, on their way. */
struct chunk {
    struct chunk *next;
    uint64_t arrives;
    struct sockaddr_storage from;
    socklen_t from_size;
    struct rights *rights;
    size_t size, taken;
    uint8_t data[];
};

/* socket_tcp.c */
struct tcp {
    bool is_aborted;       /* by a reset or a timeout */
    bool awaits_reset;
    bool is_local;         /* The peer was in the same process, so its packets take no time. */
    size_t unacknowledged; /* bytes that it retransmits */
    uint64_t heard_at;     /* when it last exchanged data with its peer */
    uint64_t first_try, next_try; /* of the retransmissions, or else of the keepalive probes; next_try 0: no timer */
};

struct socket {
    struct socket *next;
    struct file *file;
    int family, type;
    enum socket_state state;
    uint32_t node;
    struct sockaddr_storage local, remote;
    socklen_t local_size, remote_size;
    struct sockaddr_storage requested; /* by bind(2) */
    bool bound;
    struct socket *peer;
    struct chunk *first, *last;
    size_t queued;           /* bytes in the chunks */
    size_t owed;             /* read before they were sent, in a recording that is gone through */
    uint64_t latest;         /* when the last of them arrives: streams do not overtake themselves */
    bool no_read, no_write;
    uint64_t end_arrives;    /* the peer's end, NEVER: not ended */
    const struct plan_step *waits_for; /* what is on its way waits for that, NULL: for nothing */
    bool held_end;           /* ... or it ended, and that cannot come through */
    uint32_t peer_node;      /* ... from this node: the peer itself may be gone when it can */
    bool reset;              /* the peer was gone when data came; only if not strict */
    bool is_strict;          /* It behaves as in Linux: see sockets_are_strict. */
    bool is_dead;            /* Its machine has no power. It remains so that its address is silent. */
    struct tcp tcp;
    size_t awaited;          /* bytes for which a read with MSG_WAITALL waits */
    int error;
    bool paired;             /* socketpair(2) */
    bool told_connected;     /* connect(2) has said so */
    uint64_t receive_longest, send_longest; /* SO_RCVTIMEO, SO_SNDTIMEO: ns, 0 for ever */
    struct linger linger;
    struct { int level, name, value; } option[32]; /* what was set */
    unsigned options;
    struct socket **waiting; /* of a listener: connections not accepted yet */
    size_t waiting_capacity;
    struct socket *listener; /* of such a connection */
    const struct greeting *greeting; /* of its recorded client, while that recording is followed */
    unsigned waits, backlog;
    unsigned peer_connections; /* that nodes have made to a listener */
    uint64_t connected_at;
    uint64_t again;          /* after so long its first packet was sent again, and will be after twice that */
    struct socket *target;   /* to which a unix datagram socket is connected; NULL: it is closed */
    uint32_t owner_pid;
    char who[64];            /* of a listener: the node or program that listens */
    struct chance chance;    /* of what it sends */
    bool service;            /* the machine itself: a listener, or its end of a connection */
    char line[600];
    size_t line_size;
};

/* A resumed recording has its calls in another order than the kernel saw them, so it needs the lenient sockets. */
static inline bool sockets_are_strict(const struct machine *m)
{
    return !m->options.follow;
}

static inline bool socket_is_ip(const struct socket *s)
{
    return s->family == AF_INET || s->family == AF_INET6;
}

static inline bool socket_is_tcp(const struct socket *s)
{
    return s->is_strict && socket_is_ip(s) && s->type == SOCK_STREAM;
}

/* Whether the faults of the network apply between the socket and the node `peer`. A Unix socket between two nodes stands
 * for a network. A recording names the Unix streams that were cut: socket_cut_recorded. */
static inline bool socket_meets_faults(const struct machine *m, const struct socket *s, uint32_t peer)
{
    const bool joins_nodes = s->node && peer && s->node != peer;
    return s->family != AF_UNIX || (joins_nodes && !m->follow);
}

/* ---- socket.c ---- */
long socket_error_take(struct socket *s); /* -errno or 0; an error is reported once */
struct socket *socket_create(struct machine *m, const struct process *p, int family, int type);
void socket_end(struct machine *m, struct socket *s);
long socket_install(struct machine *m, struct task *t, struct socket *s, int64_t type);

/* ---- socket_address.c ---- */
bool same_address(const struct sockaddr_storage *a, const struct sockaddr_storage *b);
struct socket *bound_to(struct machine *m, const struct sockaddr_storage *address, int type);
void port_give(struct machine *m, struct socket *s); /* one of its own, unless it has one */
void address_release(struct socket *s); /* It forgets its peer, and what connect(2) chose of its own address. */
long address_get(struct machine *m, struct task *t, int64_t from, int64_t size, struct sockaddr_storage *a);
long address_put(struct machine *m, struct task *t, int64_t to, int64_t length, const struct sockaddr_storage *a, socklen_t size);
long bind_name(struct machine *m, struct task *t, struct socket *s);
long peer_name(struct machine *m, struct task *t, struct socket *s);
long own_name(struct machine *m, struct task *t, struct socket *s);

/* ---- socket_route.c ---- */
uint16_t route_port(const struct sockaddr_storage *a);
socklen_t route_convert(struct sockaddr_storage *a, int family); /* maps or unmaps an IPv4 address */
bool route_equal(const struct sockaddr_storage *a, const struct sockaddr_storage *b);
bool route_is_taken(const struct machine *m, const struct socket *s, const struct sockaddr_storage *a);
bool route_takes_all_ipv4(const struct socket *s);
void route_note_listener(struct machine *m, const struct socket *s);
bool route_needs_host(const struct machine *m, const struct socket *listener); /* Its address fits other hosts too. */
long route_check_bind(const struct machine *m, const struct socket *s, const struct sockaddr_storage *a);
/* Replaces a wildcard in `to`, and chooses the source address. */
long route_choose(const struct machine *m, const struct socket *s, struct sockaddr_storage *from, struct sockaddr_storage *to);
struct socket *route_find(const struct machine *m, const struct socket *sender, const struct sockaddr_storage *from, const struct sockaddr_storage *to);

/* ---- socket_tcp.c ---- */
int tcp_state(const struct machine *m, const struct socket *s); /* as in TCP_INFO */
bool tcp_is_answered(const struct machine *m, const struct socket *s);
uint64_t tcp_user_timeout(const struct socket *s); /* ns; 0: none */
void tcp_sent(struct machine *m, struct socket *s, size_t size);
void tcp_retransmit(struct machine *m, struct socket *s, size_t size);
void tcp_watch(struct machine *m, struct socket *s); /* sets its timer after a change of the network or of an option */
void tcp_abort(struct machine *m, struct socket *s, int error);
void tcp_vanish(struct machine *m, struct socket *s); /* It leaves its connection, and the peer is not told. */
void tcp_close(struct machine *m, struct socket *s);

/* ---- socket_stream.c ---- */
uint32_t stream_peer_node(const struct socket *s); /* also if the peer is gone */
size_t stream_window(const struct socket *s);      /* bytes that it can send while nobody reads */
size_t stream_room(const struct socket *s);        /* what is left of them */
void stream_unlink(struct socket *s);
void stream_drop_after(struct machine *m, struct socket *s, uint64_t time); /* the data and the end that would arrive later */
void socket_told(struct socket *s); /* whoever waits for it is to look again */
void socket_arrives(struct machine *m, void *what);    /* the same, when something is due */
uint64_t delay_between(const struct machine *m, struct socket *a, const struct socket *b);
void send_chunk(struct machine *m, struct socket *from, struct socket *to, struct given *g); /* its rights go with it */
void socket_let_go(struct machine *m, struct socket *s); /* what was held goes on its way */
bool data_is_here(const struct machine *m, const struct socket *s);
bool end_is_here(const struct machine *m, const struct socket *s);
long stream_take(struct machine *m, struct socket *s, struct taken *taken, size_t size, bool peek);
long stream_give(struct machine *m, struct task *t, struct socket *s, struct given *g);
void stream_end(struct machine *m, struct socket *s);
long shut(struct machine *m, struct socket *s, int64_t how);

/* ---- socket_datagram.c ---- */
long datagram_connect(struct machine *m, struct task *t, struct socket *s, struct sockaddr_storage *to);
long datagram_give(struct machine *m, struct task *t, struct socket *s, struct given *g);

/* ---- socket_netlink.c ---- */
void netlink_bind(struct socket *s); /* gives it a port, unless it has one */
long netlink_give(struct machine *m, struct socket *s, const struct given *g);

/* ---- socket_connect.c ---- */
void connect_look(struct machine *m, struct socket *s); /* has the answer come back? */
bool connection_waits(const struct machine *m, const struct socket *s);
void connection_dequeue(struct socket *c); /* takes it from its listener */
void listener_clear(struct machine *m, struct socket *s); /* ends the connections that wait */
void connects_reroute(struct machine *m); /* after a fault, for connects whose first packet is still on its way */
long connect_call(struct machine *m, struct task *t, struct socket *s);
long accept_call(struct machine *m, struct task *t, struct socket *s, int64_t flags);
long listen_call(struct machine *m, struct task *t, struct socket *s);

/* ---- socket_options.c ---- */
int option_value(const struct socket *s, int level, int name);
void options_inherit(struct socket *s, const struct socket *listener);
long option_get(struct machine *m, struct task *t, struct socket *s);
long option_set(struct machine *m, struct task *t, struct socket *s);

/* ---- socket_message.c ---- */
long socket_take(struct machine *m, struct socket *s, struct taken *taken, size_t size, int flags);
long socket_give(struct machine *m, struct task *t, struct socket *s, struct given *g);
size_t socket_waiting(const struct machine *m, const struct socket *s); /* FIONREAD */
void rights_release(struct machine *m, struct rights *r); /* accepts NULL */
long message_many(struct machine *m, struct task *t, struct socket *s, bool receive);
long send_to(struct machine *m, struct task *t, struct socket *s);
long receive_from(struct machine *m, struct task *t, struct socket *s);
long send_message(struct machine *m, struct task *t, struct socket *s);
long receive_message(struct machine *m, struct task *t, struct socket *s);

/* ---- workload_questions.c ---- */

/* False: the line is no question. */
bool workload_question_serve(struct machine *m, const char *line, char *answer, size_t size);

#endif
