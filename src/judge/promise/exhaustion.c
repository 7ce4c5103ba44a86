#include "promise/exhaustion.h"

#include <stdlib.h>

#include "simulate/simulate.h"
#include "util/alloc.h"
#include "util/text.h"
#include "verdict/conclusion.h"

#define PROGRAM_NAME 40

/* The simulator has killed all processes, so their last lines are no error messages. */
static void item_put(struct failure *f, const struct exhaustion *x)
{
    const struct store_process *p = x->process;
    f->item = xrealloc(f->item, FAILURE_ITEMS * sizeof *f->item);
    f->items = 1;
    f->more = 0;
    f->item[0] = (struct failure_item){.kind = FAILURE_ABORT,
                                       .process = p ? p->number : f->command.process,
                                       .event = p ? p->events - (p->events > 0) : f->command.event};
    text_copy(x->headline, f->item[0].message, sizeof f->item[0].message);
}

bool exhaustion_is_noted(struct store *s)
{
    return store_fact(s, SIMULATE_MEMORY_FACT, NULL, 0);
}

struct exhaustion *exhaustion_read(struct conclusion *c, const struct run *run)
{
    char text[96];
    char *rest = text;
    if (c->verdict.promise || !store_fact(run->store, SIMULATE_MEMORY_FACT, text, sizeof text))
        return NULL;

    struct exhaustion *x = xcalloc(1, sizeof *x);
    const uint32_t number = (uint32_t)strtoul(rest, &rest, 10);
    x->allocated = strtoull(rest, &rest, 10);
    x->limit = strtoull(rest, &rest, 10);
    x->process = number ? store_process_find(run->process, run->processes, number) : NULL;
    x->follows_damage = x->process && c->failure.endings.conduct[x->process - run->process].excuse == EXCUSE_DAMAGE;

    char allocated[TEXT_MAX];
    char limit[TEXT_MAX];
    snprintf(x->headline, sizeof x->headline, "%.100s %s %s, and reached the memory limit of %s",
             x->process ? x->process->node : "the simulated files", x->process ? "allocated" : "grew to",
             text_size(x->allocated, allocated, sizeof allocated), text_size(x->limit, limit, sizeof limit));
    item_put(&c->failure, x);
    return x;
}

static void program_name(const struct exhaustion *x, char out[PROGRAM_NAME])
{
    fingerprint_program(x->process && x->process->exe ? x->process->exe : "files", out, PROGRAM_NAME);
}

void exhaustion_title(const struct exhaustion *x, char *out, size_t size)
{
    const char *who = x->process && x->process->exe ? text_base_name(x->process->exe) : "the simulated files";
    snprintf(out, size, "%.100s reached the memory limit%s", who, x->follows_damage ? ", after a damaged file" : "");
}

/* A length that a server believes in a damaged file is another bug than a leak. */
void exhaustion_fingerprint(const struct exhaustion *x, struct verdict_fingerprint *out)
{
    char program[PROGRAM_NAME];
    char text[sizeof out->text];
    program_name(x, program);
    snprintf(text, sizeof text, "memory; %s%s", program, x->follows_damage ? "; damage" : "");
    fingerprint_make(text, "MEMORY", out);
}

void exhaustion_json(const struct exhaustion *x, struct json_writer *j)
{
    if (!x)
        return;
    jw_put_object(j, "memory");
    jw_put_string(j, "node", x->process ? x->process->node : NULL);
    jw_put_uint(j, "allocated", x->allocated);
    jw_put_uint(j, "limit", x->limit);
    jw_end(j);
}
