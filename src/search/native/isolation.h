/* Namespaces for copies of a test that run at the same time. Call these functions in a process of its own. */
#ifndef DRD_NATIVE_ISOLATION_H
#define DRD_NATIVE_ISOLATION_H

#include <stdbool.h>

#define ISOLATION_BYTES (512 << 20) /* of files that one process may write */

/* Gives this process a network that has only a loopback. */
bool isolation_network(void);

/* Gives this process its own view of the files. It can change the directories of `own`, which ends with NULL, and the
 * temporary, home and cache directories. Those changes stay in memory, and end with the process. Only its changes in
 * `shared` reach the machine. All other files are read-only, as is a directory that can have no overlay, and /run and
 * /dev/shm are empty. False: the system does not allow this, and the process must not run the test. */
bool isolation_files(const char *const *own, const char *shared);

#endif
