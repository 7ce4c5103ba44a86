/* What counts as a finding under faults inside a process. */
#include <string.h>

#include "cause/inside.h"
#include "failure/failure.h"
#include "raft/rule.h"
#include "util/text.h"

void inside_pardon(struct raft_model *m)
{
    for (struct raft_break *b = m->rule_break; b < m->rule_break + m->breaks; b++)
        if (b->class == RAFT_T22 && !b->doubts)
            break_likely(b, DOUBT_TIMEOUT, "DRD stopped goroutines in this run, and this rule is about time");
}

/* Helpers for tests are also in files such as testing.go and in packages such as rafttest. */
bool inside_is_test_code(const char *file, const char *function)
{
    const char *package = text_base_name(function);
    const char *test = strstr(package, "test");
    return strstr(text_base_name(file), "test") || (test && test < package + strcspn(package, "."));
}

/* Package testing recovers a panic of the test's own goroutine and raises it again, which Go prints. */
static bool is_in_test_goroutine(struct store *s, const struct failure_item *item)
{
    static const char mark[] = " [recovered";
    struct trace_event event;
    struct stream *stream = *item->test ? stream_open(s, item->process, NULL) : NULL;
    bool is_marked = false;
    while (stream && !is_marked && stream_next(stream, &event, NULL) > 0)
        is_marked = event.sequence >= item->event && memmem(event.raw.data, event.raw.length, mark, strlen(mark));
    stream_close(stream);
    return is_marked;
}

/* After a fault, a test may call the library with a nil pointer, or in a state that it did not expect. */
const struct failure_item *inside_panic_find(struct store *s, const struct failure *f)
{
    for (const struct failure_item *item = f->item; item < f->item + f->items; item++) {
        if (item->kind != FAILURE_PANIC || !*item->file || inside_is_test_code(item->file, item->function))
            continue;
        const bool is_hang = strstr(item->message, "test timed out") || strstr(item->message, "goroutines are asleep");
        if (!is_hang && !is_in_test_goroutine(s, item))
            return item;
    }
    return NULL;
}
