/* Fuzz target: what DRD reads about Java lines from a run: a class file, a jar, and the stack of a sleep. */
#include <stdlib.h>

#include "account/java_pause.h"
#include "util/alloc.h"
#include "verify/java_classes.h"
#include "verify/outline.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct java_part part = {.size = size, .data = xmemdup(data, size)};
    struct java_file file[] = {{"Worker.class", &part, 1, size}, {"core.jar", &part, 1, size}};
    struct outline outline;
    outline_read_java(&outline, &(struct java_classes){file, 2}, "Worker.java");
    outline_fini(&outline);
    free(part.data);

    struct diagnosis_delay delay = {.place = "Worker.java:16"};
    char *stack = xasprintf("%.*s", (int)size, (const char *)data);
    java_pause_add(&delay, stack);
    java_pause_add(&delay, "main\nWorkerTest.java:9\nWorker.finish(Worker.java:16)");
    free(stack);
    return 0;
}
