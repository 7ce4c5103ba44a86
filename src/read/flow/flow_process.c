/* What the flow keeps for a process beside its descriptors. */
#include "flow/flow_internal.h"

#include <stdlib.h>

#include "util/alloc.h"

struct process *flow_process(struct flow *f, uint32_t number)
{
    struct process *p = map_get(&f->processes, number);
    if (p)
        return p;
    p = xcalloc(1, sizeof *p);
    p->descriptors = f->descriptors;
    p->user.process = number;
    map_put(&f->processes, number, p);
    return p;
}

void flow_begun_free(struct begun *b)
{
    while (b) {
        struct begun *next = b->next;
        for (int i = 0; i < 6; i++)
            free((void *)b->input[i].data);
        free(b);
        b = next;
    }
}

static void submissions_free(struct flow *f, struct submission *s)
{
    while (s) {
        struct submission *next = s->next;
        descriptors_release(f->descriptors, (struct open_file *)s->description);
        free(s->data);
        free(s);
        s = next;
    }
}

void flow_process_free(struct flow *f, struct process *p)
{
    flow_begun_free(p->begun);
    submissions_free(f, p->submission);
    for (size_t i = 0; i < MAPPINGS_MAX; i++)
        flow_file_unref(f, p->mapping[i].file);
    free(p->cwd);
    free(p->parent_cwd);
    free(p->host);
    map_remove(&f->processes, p->user.process);
    free(p);
}
