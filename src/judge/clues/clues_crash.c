/* What a process accessed when SIGBUS or SIGSEGV ended it. */
#include <inttypes.h>
#include <stdlib.h>

#include "clues/clue_search.h"
#include "trace/handed.h"

#define PAGE 4096

/* A page of a mapped file gets its space on the disk only when it is first written. */
static void add_file(struct reasons *out, const char *rest, struct reason r)
{
    char *end;
    const int64_t offset = strtoll(rest, &end, 10);
    const int64_t size = strtoll(end, &end, 10);
    const int64_t free_bytes = strtoll(end, &end, 10);
    r.kind = REASON_BAD_FILE_ACCESS;
    r.index = (uint64_t)offset;
    r.text = end + (*end == ' ');
    reasons_add(out, r);

    const size_t access = out->count;
    if (size >= 0 && offset >= size)
        reasons_add(out,
                    (struct reason){
                        .kind = REASON_FILE_TOO_SHORT, .explains = access, .total = (uint64_t)size, .continues = true});
    else if (free_bytes >= 0)
        reasons_add(out, (struct reason){.kind = free_bytes < PAGE ? REASON_DISK_FULL : REASON_DISK_FREE,
                                         .explains = access,
                                         .total = (uint64_t)free_bytes,
                                         .continues = true});
}

void clues_add_crash(const struct clue_search *s, const struct run *run)
{
    const struct conclusion *c = s->conclusion;
    for (size_t i = 0; i < run->processes && !s->out->section[CLUE_CAUSE].count; i++) {
        const struct store_process *p = &run->process[i];
        char name[32];
        char text[1024];
        snprintf(name, sizeof name, HANDED_FAULT_FACT, p->number);
        if (c->failure.endings.status[i] <= 0 || !store_fact(run->store, name, text, sizeof text))
            continue;
        if (c->crashed && c->crashed->end < p->end) /* The earliest death is the failure. */
            continue;
        if (!c->crashed && failure_crash_is_of_other_test(&c->failure, p))
            continue;
        if (c->has_late_crash && moment_precedes(&c->moment, run->store, p->number, p->events - 1))
            continue;

        char *rest;
        char address[24];
        snprintf(address, sizeof address, "0x%" PRIx64, (uint64_t)strtoll(text, &rest, 10));
        const struct reason r = {.kind = REASON_BAD_ACCESS,
                                 .at = {p->number, p->events ? p->events - 1 : 0, p->end, 0},
                                 .node = p->node,
                                 .detail = address};
        if (*rest)
            add_file(&s->out->section[CLUE_CAUSE], rest, r);
        else
            reasons_add(&s->out->section[CLUE_CAUSE], r);
    }
}
