/* The values that a log gives its keys, and the injected bugs.
 *
 * A bug starts with an entry in the log, so all nodes agree on it and no fault undoes it. A node proposes that entry
 * when a client has received an acknowledgement, and a loss affects that key for good, whatever is written later.
 * The leader accepts the entry only while DRD's writers run. So the final checks come after the entry is committed,
 * or it never is. A node prints "injected" before it shows the bug. A run without that line was correct. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "control.h"

enum { DELAY_MOST_MS = 8000, WRITERS_MS = 13500 }; /* DRD's writers run for 14 s. */

uint64_t ready;
static const struct entry *injection; /* once it affects this node */

bool store_suffers(enum freedom bug)
{
    return injection && takes(bug);
}

static const struct entry *injection_find(const struct log *log, unsigned count)
{
    for (const struct entry *e = log->entry; e < log->entry + count; e++) {
        if (e->is_injection)
            return e;
    }
    return NULL;
}

static bool replaces_value(const struct log *log, const struct entry *write)
{
    for (const struct entry *e = log->entry; e < log->entry + log->count; e++) {
        if (!strcmp(e->key, write->key))
            return strcmp(e->value, write->value) != 0;
    }
    return false;
}

/* Few writes replace a value, so REVERTS_KEY takes the first. */
bool store_wants_bug(uint64_t requested)
{
    return ready && requested > ready + (takes(REVERTS_KEY) ? 0 : seeded(FORGETS_KEY, DELAY_MOST_MS));
}

bool store_accepts(const struct log *log, const struct entry *e)
{
    if (injection_find(log, log->count))
        return !e->is_injection && !takes(REFUSES_WRITES);
    if (!e->is_injection)
        return true;
    return now() < ready + WRITERS_MS && (!takes(REVERTS_KEY) || replaces_value(log, e));
}

bool store_starts_bug(const struct log *log, unsigned commit)
{
    const bool affects_one = takes(ONE_FORGETS_KEY) || takes(ONE_HANGS) || takes(ONE_STAYS_BEHIND);
    if (injection || (affects_one && self != faulty_node()))
        return false;
    injection = injection_find(log, commit);
    if (!injection)
        return false;
    fprintf(stderr, "injected after the write of %s\n", injection->key);
    if (takes(ALL_CRASH))
        abort();
    return true;
}

void store_read(const struct log *log, unsigned commit, struct entry *read)
{
    const bool is_victim = injection && !strcmp(read->key, injection->key);
    if (is_victim && (takes(FORGETS_KEY) || takes(FORGETS_ALL) || takes(ONE_FORGETS_KEY)))
        return;
    const struct entry *first = store_suffers(FORGETS_ALL) ? injection : log->entry;
    const struct entry *end = store_suffers(ONE_STAYS_BEHIND) ? injection : log->entry + commit;
    for (const struct entry *e = first; e < end; e++) {
        if (e->is_injection || strcmp(e->key, read->key))
            continue;
        memcpy(read->value, e->value, WORD);
        if (is_victim && takes(REVERTS_KEY))
            break;
    }
    if (is_victim && takes(CORRUPTS_KEY))
        *read->value ^= 1;
}
