/* Sockets and the network, as the rest of the world sees them. */
#ifndef DRD_SIMULATE_SOCKET_H
#define DRD_SIMULATE_SOCKET_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "simulate/files.h"

struct chance;
struct lease_file;
struct plan_step;
struct sockaddr_storage;

extern const struct file_kind file_socket;
bool socket_sends(const struct task *t); /* does it ask to send something to another process? */
size_t socket_readable(const struct machine *m, const struct file *f); /* bytes */
/* What is known of it ahead, of the uses `wanted`; what can be read goes to `text`. */
void socket_lease(struct machine *m, const struct file *f, uint32_t wanted, struct lease_file *to, uint8_t *text,
                  size_t space);

/* False if a read or a write that cannot go on must fail: it does not block, or the socket's timeout is over. */
bool socket_blocks(struct machine *m, struct task *t, const struct file *f, bool reads);

void sockets_power_off(struct machine *m, uint32_t node); /* before its processes end */
void sockets_power_on(struct machine *m, uint32_t node);
void socket_cut(struct machine *m);                          /* break what is cut */
void socket_cut_recorded(struct machine *m, struct file *f); /* The shim has cut this connection; `f` may be NULL. */
void sockets_fresh(struct machine *m, void (*reseed)(const struct machine *, struct chance *));
void sockets_reset(struct machine *m, uint32_t a, uint32_t b);
void sockets_hold(struct machine *m, uint32_t from, uint32_t to); /* what is on its way does not come through a cut */
void sockets_go_on(struct machine *m,
                   const struct plan_step *s);          /* what waited by this step of the plan is on its way */
void sockets_let_go(struct machine *m);                 /* what was held and is no longer goes on its way */
bool socket_serve(struct machine *m, const char *path); /* the machine itself answers there */
void sockets_end(struct machine *m);                    /* those that no process had open */
/* For a recording that is gone through: */
size_t socket_has(const struct file *f); /* bytes, or those of the next datagram; AT_END: none will come */
#define AT_END SIZE_MAX
void socket_owe(struct file *f, size_t bytes); /* read before they were sent */
struct greeting;
void socket_greets(struct file *f, const struct greeting *greeting); /* after its connect */
/* Whether a connection waits that comes from that address and matches the server's `own` greeting. NULL accepts any. */
bool socket_waits(const struct file *f, const struct sockaddr_storage *from, const struct greeting *own);
long socket_accept(struct machine *m, struct task *t, struct file *f, const struct sockaddr_storage *from,
                   const struct greeting *own, int64_t flags);
bool socket_listens(struct machine *m, const struct sockaddr_storage *a); /* somebody, and takes connections */
bool socket_would_connect(struct machine *m, struct task *t, const void *address,
                          size_t size);                /* of unix(7); others are not looked at */
void socket_orphan(struct machine *m, struct file *f); /* connected to a listener that never accepted it */
void socket_named(struct file *f, const struct sockaddr_storage *local, size_t size); /* its own address */

#endif
