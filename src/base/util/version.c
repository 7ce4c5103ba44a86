/* Only this file is compiled again after a commit. */
#include "util/version.h"

_Static_assert(sizeof DRD_FULL_VERSION <= VERSION_SIZE, "a version fits the buffers of its readers");

const char *version_full(void)
{
    return DRD_FULL_VERSION;
}
