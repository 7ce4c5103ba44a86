/* The requests that clients sent to nodes, each with its answer, as bytes. It knows no protocol: an exchange ends where
 * the client sends again. */
#ifndef DRD_COPIES_EXCHANGES_H
#define DRD_COPIES_EXCHANGES_H

#include "flow/flow.h"
#include "store/store.h"

#define EXCHANGE_BYTES 2048
#define EXCHANGE_WORDS 256

struct exchange_part {
    struct flow_at first, last; /* calls of the node; process 0: there was none */
    size_t length;              /* of `data` */
    bool is_cut;
    uint8_t data[EXCHANGE_BYTES];
};

struct exchange {
    const char *node;
    struct exchange_part request, answer;
};

/* The exchange lasts for the call. */
typedef void (*exchange_observer)(void *context, const struct exchange *x);

/* Reports each request that was answered up to the time `until`, in no order. */
void exchanges_read(struct store *s, const struct store_process *process, size_t processes, uint64_t until,
                    exchange_observer see, void *context);

bool exchange_has_word(const struct exchange_part *part, const char *word); /* and not as part of a longer word */
/* For people: `404 "not found"` in HTTP, or else the text alone. It is "" if the answer is no text. An empty body is
 * shown only with `needs_body`. */
void exchange_answer_words(const struct exchange *x, bool needs_body, char out[EXCHANGE_WORDS]);

#endif
