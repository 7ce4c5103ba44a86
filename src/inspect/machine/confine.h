/* The confinement of drd_machine. */
#ifndef DRD_MACHINE_CONFINE_H
#define DRD_MACHINE_CONFINE_H

#include <stdbool.h>

/* From here on, the process can only use WIRE_SOCKET, allocate memory, and exit. Other system calls fail. */
bool confine(void);

#endif
