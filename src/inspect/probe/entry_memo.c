#include "probe/entry_memo.h"

#include <assert.h>
#include <stdlib.h>

#include "probe/binding.h"
#include "probe/draft.h"
#include "probe/log_by_index.h"
#include "util/alloc.h"

struct kept_entry {
    uint64_t index;
    uint64_t element; /* its address, or its position if the log is only a count */
    struct kept_words words;
    struct raft_entry entry;
};

struct entry_memo {
    struct kept_entry kept[SHORT_LOG]; /* by the index's remainder */
};

/* False: the element's own bytes are not in memory, so no words would show that they have changed. */
static bool element_identify(struct value element, uint64_t *identity)
{
    *identity = element.address;
    if (element.bytes && element.type == &type_int)
        memcpy(identity, element.bytes, sizeof *identity);
    return !element.bytes || element.type == &type_int;
}

bool entry_memo_read(struct action *a, entry_evaluate_fn evaluate, struct value element, uint64_t index,
                     struct raft_entry *e)
{
    struct reader *r = a->hit->reader;
    uint64_t identity;
    const bool needs_origins = a->nodes->origins != NULL;
    if (!a->is_at_call || needs_origins || !element_identify(element, &identity))
        return evaluate(a, element, index, e);

    struct sample_draft *d = a->life->draft;
    struct binding *b = a->nodes->now;
    assert(d && r->read);
    d->entries = d->entries ?: xcalloc(1, sizeof *d->entries);
    struct kept_entry *k = &d->entries->kept[index % SHORT_LOG];
    if (k->index == index && k->element == identity && kept_words_reuse(&k->words, r)) {
        *e = k->entry;
        return true;
    }

    b->entry_words = b->entry_words ?: xcalloc(1, sizeof *b->entry_words);
    struct read_words *outer = read_words_begin(r, b->entry_words);
    const bool is_read = evaluate(a, element, index, e);
    read_words_end(r, outer, &k->words);
    if (!is_read)
        k->words.count = 0;
    k->index = index;
    k->element = identity;
    k->entry = *e;
    return is_read;
}

void entry_memo_destroy(struct entry_memo *m)
{
    for (size_t i = 0; m && i < SHORT_LOG; i++)
        free(m->kept[i].words.word);
    free(m);
}
