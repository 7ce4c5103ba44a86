#include "account/needed.h"

#include <stdlib.h>
#include <string.h>

#include "util/alloc.h"
#include "util/text.h"
#include "util/units.h"
#include "verdict/conclusion.h"

#define CLOCKS_APART (20 * MILLISECOND) /* A plan's times and those of events begin this close together. */

bool needed_fault_read(const char *line, struct needed_fault *out)
{
    char *rest;
    out->time = strtoull(line, &rest, 10);
    out->reruns = (unsigned)strtoul(rest, &rest, 10);
    out->words = rest + strspn(rest, " ");
    return out->reruns && *out->words;
}

/* An action begins after its step, as soon as the operator is idle. */
static void need_note(const struct past_actions *all, const struct needed_fault *needed)
{
    struct fault step;
    if (!fault_read(&step, needed->words, NULL) || step.kind != FAULT_OPERATE)
        return;
    for (size_t i = 0; i < all->count; i++) {
        struct past_action *a = &all->item[i];
        const bool is_alike = a->step.value == step.value && text_is(a->step.names, step.names);
        if (is_alike && !a->reruns && a->time + CLOCKS_APART >= needed->time) {
            a->reruns = needed->reruns;
            return;
        }
    }
}

struct past_actions past_actions_read(const struct conclusion *c, const struct run *run)
{
    struct past_actions all = {0};
    const struct workload_log *log = &c->failure.workload;
    const uint64_t begin = store_processes_begin(run->process, run->processes);
    for (size_t i = 0; c->verdict.is_service && i < log->events; i++) {
        const struct workload_line *line = &log->event[i].line;
        struct past_action a = {.time = log->event[i].time - begin};
        char words[FAULT_TEXT];
        snprintf(words, sizeof words, "operate %s %s", line->node, line->name);
        if (line->verb == WORKLOAD_ACTION && fault_read(&a.step, words, NULL))
            *ARRAY_ADD(all.item, all.count) = a;
    }

    char *text = all.count ? store_fact_text(run->store, FAULTS_NEEDED_FACT) : NULL;
    char *rest = text;
    for (const char *line; (line = strsep(&rest, "\n"));) {
        struct needed_fault needed;
        if (needed_fault_read(line, &needed))
            need_note(&all, &needed);
    }
    free(text);
    return all;
}
