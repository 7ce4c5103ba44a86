/* Searches on one machine agree on who uses which processor.
 *
 * A claim is a lock on the processor's directory in sysfs. So it needs no file, works between users, and ends with the
 * process. Nobody waits for a claim. */
#ifndef DRD_UTIL_PROCESSOR_CLAIM_H
#define DRD_UTIL_PROCESSOR_CLAIM_H

#include <stdbool.h>

#define PROCESSORS_DIRECTORY "/sys/devices/system/cpu"

/* Binds this process to `count` unclaimed processors of its affinity mask, and claims them until it exits. Returns
 * false, and changes nothing, if there are fewer. `directory` has an entry cpuN for each processor. */
bool processors_claim(const char *directory, unsigned count);

#endif
