/* Any bytes as the requests and answers of a server. A zero byte separates them, and they take turns. */
#include <string.h>

#include "history/http_reads.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct http_history *h = http_history_create();
    struct stale_read found;
    for (size_t at = 0, turn = 0, length; at < size; at += length + 1, turn++) {
        length = strnlen((const char *)data + at, size - at);
        http_history_see(h, turn / 2 % 3, turn % 2 ? FLOW_SENT : FLOW_RECEIVED, data + at, length,
                         &(struct flow_at){.time = turn});
    }
    http_history_check(h, &found);
    http_history_destroy(h);
    return 0;
}
