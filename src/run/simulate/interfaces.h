/* The network interfaces of the simulated machine: only the loopback. netdevice(7) */
#ifndef DRD_SIMULATE_INTERFACES_H
#define DRD_SIMULATE_INTERFACES_H

#define SIMULATED_HOST_NAME "simulated"

struct machine;
struct task;

/* Answers an ioctl on a socket; -ENOTTY if it is not about interfaces. */
long interfaces_request(struct machine *m, struct task *t);

#endif
