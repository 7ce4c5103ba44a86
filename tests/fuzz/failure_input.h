/* What a process wrote, as the corpus of the fuzz target `failure` holds it: a byte 1 says that what follows is
 * standard output, 2 standard error. For the fuzz target and for the unit test, which knows what is right for the same
 * files. */
#ifndef TESTS_FUZZ_FAILURE_INPUT_H
#define TESTS_FUZZ_FAILURE_INPUT_H

#include <stdlib.h>

#include "failure/go_source.h"
#include "failure/internal.h"

/* The failures in it, of a command that ended with `status`, as waitpid(2) gives it. failure_fini() frees them. */
static inline void failure_input(const uint8_t *data, size_t size, int status, struct failure *f)
{
    const struct store_process process = {.number = 1, .status = status};
    struct said_source from = {.go = go_source_create(NULL), .process = 1, .output = 2};
    struct endings n;
    struct said *said = said_create();
    size_t count;
    *f = (struct failure){.failed = true, .command = {.process = 1}, .item = calloc(FAILURE_ITEMS, sizeof *f->item)};
    if (!from.go || !f->item)
        abort();
    endings_init(&n, &process, 1);
    for (size_t i = 0; i < size;) {
        size_t length = 0;
        if (data[i] == 1 || data[i] == 2)
            from.output = data[i++];
        while (i + length < size && data[i + length] != 1 && data[i + length] != 2)
            length++;
        from.event = from.time = i;
        said_feed(said, &from, data + i, length);
        i += length;
    }
    said_end(said);
    struct said_failure *found = said_failures(said, &count, &f->more);
    choose_items(f, found, count, &n);
    free(n.status);
    free(n.sent);
    free(n.conduct);
    said_destroy(said);
    go_source_destroy(from.go);
}

#endif
