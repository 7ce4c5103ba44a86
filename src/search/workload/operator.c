/* The operator does one action at a time. Each run uses a random half of the actions, because one action can undo what
 * another needs (Groce et al., Swarm Testing, ISSTA 2012). */
#include "workload/workload.h"

#include <assert.h>
#include <string.h>

#include "util/text.h"

#define ACTIONS_MOST 32

static const struct action *chosen[ACTIONS_MOST], *current;
static size_t chosen_count;
static bool has_begun;

void action_begin_at(const char *name, const char *node)
{
    workload_log("DRD action %s%s%s", name, *node ? " node=" : "", node);
}

bool action_end(const char *name, bool is_done, const struct drd_error *e)
{
    if (is_done)
        workload_log("DRD done %s", name);
    else
        workload_log("DRD failed %s: %s", name, e->message);
    return is_done;
}

void action_begin(int node)
{
    has_begun = true;
    action_begin_at(current->name, node ? (char[]){'n', (char)('0' + node), 0} : "");
}

static void operator_step(void *context, struct chance *c)
{
    struct drd_error e = {0};
    current = chosen[chance_below(c, chosen_count)];
    has_begun = false;
    const bool is_done = current->act(context, c, &e);
    if (has_begun)
        action_end(current->name, is_done, &e);
}

static bool is_listed(const char *list, const char *name)
{
    for (const char *at = list; *at; at += *at == ',') {
        const size_t length = strcspn(at, ",");
        if (text_bytes_are(at, length, name))
            return true;
        at += length;
    }
    return false;
}

void workload_operate(const struct workload_options *o, const struct action *table, struct chance *c, uint64_t end,
                      uint64_t pause, void *context)
{
    for (const struct action *a = table; a->name; a++) {
        const bool is_drawn = chance_below(c, 2);
        const bool is_wanted = o->actions ? is_listed(o->actions, a->name) : is_drawn;
        assert(chosen_count < ACTIONS_MOST);
        if (is_wanted && o->nodes >= a->least_nodes)
            chosen[chosen_count++] = a;
    }
    if (chosen_count)
        workload_loop(c, end, pause, operator_step, context);
}
