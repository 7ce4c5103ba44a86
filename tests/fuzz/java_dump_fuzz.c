/* Fuzz target: the thread dump of a JVM. */
#include <stdlib.h>

#include "hang/hang.h"
#include "util/alloc.h"
#include "waits/java_dump.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct waits waits = {0};
    struct deadlock deadlock;
    char *text = xasprintf("%.*s", (int)size, (const char *)data);
    java_dump_parse(text, &waits);
    deadlock_find(&deadlock, &waits, 0, false);
    waits_fini(&waits);
    free(text);
    return 0;
}
