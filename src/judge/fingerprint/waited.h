/* What a command waited for when its time ran out. */
#ifndef DRD_FINGERPRINT_WAITED_H
#define DRD_FINGERPRINT_WAITED_H

#include <stddef.h>
#include <stdint.h>

struct run;

/* Of process `command`: "tail" that it ran, "connect" that it had called last, or both; "" where neither would be the
 * same in the next run. */
void waited_for(const struct run *run, uint32_t command, char *out, size_t size);

#endif
