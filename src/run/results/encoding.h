/* Windows' tools, and what is sent on from them, write UTF-16: here it becomes UTF-8. */
#ifndef DRD_RESULTS_ENCODING_H
#define DRD_RESULTS_ENCODING_H

#include <stddef.h>
#include <stdint.h>

enum encoding_order { ENCODING_UTF_8, ENCODING_LITTLE, ENCODING_BIG };

/* Of one output. Begins as zeros. */
struct encoding {
    enum encoding_order order;
    size_t rest; /* bytes of a character that the last write has cut in two */
    uint8_t cut[4];
};

typedef void (*encoding_fn)(void *context, const char *text, size_t length);

/* What one write has written. Each may be in another encoding: a test sends on what others say. */
void encoding_feed(struct encoding *c, const void *data, size_t length, encoding_fn each, void *context);

#endif
