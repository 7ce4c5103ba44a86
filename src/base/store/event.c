/* Names of events: "n2@4711". */
#include <stdio.h>
#include <string.h>

#include "store/internal.h"
#include "util/text.h"

void event_name(const struct store_process *p, uint64_t sequence, char *out, size_t size)
{
    snprintf(out, size, "%s@%llu", p->node ? p->node : "?", (unsigned long long)(p->event_base + sequence));
}

/* The names of a run's nodes on one line, for messages. */
static void known_nodes(const struct store_process *list, size_t count, char *out, size_t size)
{
    out[0] = 0;
    for (size_t i = 0; i < count && strlen(out) + 1 < size; i++) {
        bool seen = false;
        for (size_t j = 0; j < i && !seen; j++)
            seen = !strcmp(list[i].node, list[j].node);
        if (!seen)
            text_appendf(out, size, "%s%s", *out ? ", " : "", list[i].node);
    }
}

static bool find_in(const struct store_process *list, size_t count, const char *name, size_t name_length,
                    uint64_t number, uint32_t *process, uint64_t *sequence, struct drd_error *e)
{
    bool node_known = false;
    uint64_t last = 0;
    for (size_t i = 0; i < count; i++) {
        const struct store_process *p = &list[i];
        if (!text_bytes_are(name, name_length, p->node))
            continue;
        node_known = true;
        if (p->event_base + p->events > last)
            last = p->event_base + p->events;
        if (number >= p->event_base && number - p->event_base < p->events) {
            *process = p->number;
            *sequence = number - p->event_base;
            return true;
        }
    }
    if (node_known)
        return error_set(e, DRD_EXIT_FATAL, "no event %llu in node %.*s: it has %llu, numbered from 0",
                         (unsigned long long)number, (int)name_length, name, (unsigned long long)last);
    const char *slash = memrchr(name, '/', name_length); /* "test#1/a" is a Raft node inside the process "test#1". */
    if (slash && slash > name)
        return find_in(list, count, name, (size_t)(slash - name), number, process, sequence, e);
    char known[256];
    known_nodes(list, count, known, sizeof known);
    return error_set(e, DRD_EXIT_FATAL, "no node %.*s in the run; it has %s", (int)name_length, name, known);
}

bool event_find(struct store *s, const char *name, uint32_t *process, uint64_t *sequence, struct drd_error *e)
{
    const struct run *run = run_of(s, e);
    uint64_t number;
    const char *at = strrchr(name, '@');
    if (!at || at == name || !text_decimal(at + 1, &number))
        return error_set(e, DRD_EXIT_FATAL, "%s: not an event; expected NODE@NUMBER, such as n2@4711", name);
    if (!run)
        return false;
    return find_in(run->process, run->processes, name, (size_t)(at - name), number, process, sequence, e);
}
