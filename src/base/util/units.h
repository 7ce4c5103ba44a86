/* Times are nanoseconds. */
#ifndef DRD_UTIL_UNITS_H
#define DRD_UTIL_UNITS_H

#include <stdint.h>

#define MILLISECOND UINT64_C(1000000)
#define SECOND UINT64_C(1000000000)

#endif
