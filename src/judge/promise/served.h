/* The requests of clients that nodes answered, as those nodes saw them. */
#ifndef DRD_PROMISE_SERVED_H
#define DRD_PROMISE_SERVED_H

#include "requests/exchange.h"

#define SERVED_WORDS 56

struct run;

/* All zeros is no request. */
struct served {
    const char *node;
    struct exchange exchange;
};

/* Reports those up to the time `until`, in no order. Each lasts for the call. */
typedef void (*served_observer)(void *context, const struct served *x);
void served_read(const struct run *run, uint64_t until, served_observer see, void *context);

void served_keep(struct served *kept, const struct served *x); /* replaces `kept` with a copy */
void served_fini(struct served *kept);

bool served_has_word(const struct served *x, const char *word); /* in its request, and not as part of a longer word */
/* For people. It is "" if the answer is no text. */
void served_answer_words(const struct served *x, char out[SERVED_WORDS]);

#endif
