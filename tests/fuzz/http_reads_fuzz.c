/* Any bytes as the requests and answers of a server. A zero byte separates them, and they take turns. */
#include <string.h>

#include "history/http_reads.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void exchange_see(void *history, const struct exchange *x)
{
    http_history_add(history, x);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct http_history *h = http_history_create(UINT64_MAX);
    struct exchanges all = {.listener = &(struct exchange_listener){.see = exchange_see, .context = h}};
    struct flow_connection connection[3] = {{.id = 1}, {.id = 2}, {.id = 3}};
    struct stale_read found;
    for (size_t at = 0, turn = 0, length; at < size; at += length + 1, turn++) {
        const struct flow_end end = {.connection = &connection[turn / 2 % 3], .side = FLOW_ACCEPTED};
        length = strnlen((const char *)data + at, size - at);
        exchanges_see_bytes(&all, &end, turn % 2 ? FLOW_SENT : FLOW_RECEIVED, data + at, length,
                            &(struct flow_at){.time = turn});
    }
    for (size_t i = 0; i < 3; i++)
        exchanges_see_free(&all, &connection[i]);
    exchanges_fini(&all);
    http_history_check(h, &found);
    http_history_destroy(h);
    return 0;
}
