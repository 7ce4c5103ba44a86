#include "hang/leak.h"

#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>

#include "fingerprint/fingerprint.h"
#include "hang/hang.h"
#include "util/alloc.h"
#include "util/text.h"

static bool is_reason(const struct failure_item *item)
{
    return *item->test || item->kind == FAILURE_PANIC || item->kind == FAILURE_SANITIZER;
}

bool leak_ends_program(const struct conclusion *c, const struct run *run, const struct failure_leak *leak)
{
    const struct failure *f = &c->failure;
    const struct store_process *p = store_process_find(run->process, run->processes, leak->item.process);
    const int status = p ? f->endings.status[p - run->process] : 0;
    if (status <= 0 || !WIFEXITED(status))
        return false;

    for (size_t i = 0; i < f->items; i++)
        if (f->item[i].process == p->number && is_reason(&f->item[i]))
            return false;
    return true;
}

/* A runner repeats the reports of the programs that it starts. Those programs come later in the list. */
const struct failure_leak *leak_find(const struct conclusion *c, const struct run *run)
{
    const struct failure *f = &c->failure;
    const struct failure_item *first = f->items ? &f->item[0] : NULL;
    if (!conclusion_is_red(c))
        return NULL;

    if (first && is_reason(first)) {
        for (size_t i = 0; i < f->leaks && failure_names_leak(first->message); i++)
            if (f->leak[i].item.process == first->process && f->leak[i].item.event >= first->event)
                return &f->leak[i];
        return NULL;
    }
    for (size_t i = f->leaks; i-- > 0;)
        if (leak_ends_program(c, run, &f->leak[i]))
            return &f->leak[i];
    return NULL;
}

/* The line at which a goroutine waits differs from run to run if it is in a loop. The function that started it does
 * not.
 */
bool leak_name(const struct hang *h, struct verdict_fingerprint *out)
{
    const char **starter = NULL;
    size_t count = 0;
    for (size_t i = 0; i < h->waits.waiters; i++)
        if (h->waits.waiter[i].is_leaked)
            *ARRAY_ADD(starter, count) = h->waits.waiter[i].started.function;
    if (!count)
        return false;

    qsort(starter, count, sizeof *starter, text_order);
    char *text = NULL;
    size_t length;
    FILE *all = xopen_memstream(&text, &length);
    fputs("leak", all);
    for (size_t i = 0; i < count; i++)
        if (!i || strcmp(starter[i], starter[i - 1]) != 0)
            fprintf(all, "; %s", starter[i]);
    fclose(all);

    fingerprint_make_long(text, "LEAK", out);
    free(text);
    free(starter);
    return true;
}
