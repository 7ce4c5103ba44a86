#include "views/node_names.h"

#include <stdlib.h>
#include <string.h>

#include "views/context.h"
#include "conclude/conclude.h"
#include "util/alloc.h"
#include "util/text.h"

#define KNOWN_SIZE 300
#define PART_DIGITS 9

static const struct store_process *process_named(const struct store_process *process, size_t processes,
                                                 const char *name)
{
    for (size_t i = 0; i < processes; i++) {
        if (text_is(process[i].node, name))
            return &process[i];
    }
    return NULL;
}

/* Probes may add nodes, so the run gets the facts that `drd explain` would give it. A damaged run has no names. */
static struct short_names short_names_read(const struct conclusion_run *run)
{
    struct short_names names = {0};
    struct drd_error ignored = {0};
    conclusion_prepare(run, &ignored);
    const struct raft_reading reading = {run->store, run->process, run->processes, .skip_rules = true};
    struct raft_model *m = raft_read(&reading, &ignored);
    if (m)
        short_names_copy(&names, &m->short_names);
    raft_model_destroy(m);
    return names;
}

static void known_add(char known[KNOWN_SIZE], const char *name)
{
    const size_t used = strlen(known);
    snprintf(known + used, KNOWN_SIZE - used, "%s%s", used ? ", " : "", name);
}

static bool fail_unknown(const struct conclusion_run *run, const struct short_names *names, const char *name,
                         struct drd_error *e)
{
    char known[KNOWN_SIZE] = "";
    for (size_t i = 0; i < names->count; i++)
        known_add(known, names->item[i].name);
    for (size_t i = 0; i < run->processes; i++) {
        if (run->process[i].incarnation == 1)
            known_add(known, run->process[i].node);
    }
    return error_set(e, DRD_EXIT_FATAL, "no such node: %s (the run has %s)", name, *known ? known : "none");
}

static bool node_find(const struct conclusion_run *run, const char *name, struct named_node *out, struct drd_error *e)
{
    *out->id = '\0';
    if (process_named(run->process, run->processes, name)) {
        text_copy(name, out->node, sizeof out->node);
        text_copy(name, out->process, sizeof out->process);
        return true;
    }

    struct short_names names = short_names_read(run);
    const struct short_name *n = short_names_find(&names, name);
    const struct store_process *p = n ? store_process_find(run->process, run->processes, n->process) : NULL;
    if (p) {
        text_copy(n->node, out->node, sizeof out->node);
        text_copy(n->id, out->id, sizeof out->id);
        text_copy(p->node, out->process, sizeof out->process);
    } else {
        fail_unknown(run, &names, name, e);
    }
    short_names_fini(&names);
    return p != NULL;
}

bool named_node_find(struct store *s, const char *name, struct named_node *out, struct drd_error *e)
{
    struct store_process *process;
    size_t processes;
    if (!store_processes(s, &process, &processes, e))
        return false;
    const bool is_found = node_find(&(struct conclusion_run){s, process, processes, NULL}, name, out, e);
    store_processes_free(process, processes);
    return is_found;
}

static bool whole_event_find(struct store *s, const char *name, uint32_t *process, uint64_t *sequence,
                             struct drd_error *e)
{
    const char *at = strrchr(name, '@');
    struct drd_error first = {0};
    if (event_find(s, name, process, sequence, &first))
        return true;
    const bool is_well_formed = at && at != name && at[1] && !at[1 + strspn(at + 1, "0123456789")];
    if (!is_well_formed)
        return event_find(s, name, process, sequence, e);

    struct named_node node;
    char *node_name = xstrndup(name, (size_t)(at - name));
    const bool is_node = named_node_find(s, node_name, &node, e);
    free(node_name);
    if (!is_node)
        return false;

    char *long_name = xasprintf("%s%s", node.process, at);
    const bool is_found = event_find(s, long_name, process, sequence, e);
    free(long_name);
    return is_found;
}

bool named_step_find(struct store *s, const char *name, struct step_at *out, struct drd_error *e)
{
    const char *at = strrchr(name, '@');
    const char *dot = at ? strchr(at, '.') : NULL;
    const size_t digits = dot ? strspn(dot + 1, "0123456789") : 0;
    const bool has_part = digits && digits <= PART_DIGITS && !dot[1 + digits];
    *out = (struct step_at){.part = has_part ? (uint32_t)strtoul(dot + 1, NULL, 10) : 0};

    char *event = out->part ? xstrndup(name, (size_t)(dot - name)) : xstrdup(name);
    const bool is_found = whole_event_find(s, event, &out->process, &out->sequence, e);
    free(event);
    return is_found;
}

bool named_event_find(struct store *s, const char *name, uint32_t *process, uint64_t *sequence, struct drd_error *e)
{
    struct step_at at;
    if (!named_step_find(s, name, &at, e))
        return false;
    *process = at.process;
    *sequence = at.sequence;
    return true;
}

bool named_nodes_to_processes(struct store *s, const struct store_process *process, size_t processes,
                              struct args_list *names, struct drd_error *e)
{
    for (size_t i = 0; i < names->count; i++) {
        struct named_node node;
        if (process_named(process, processes, names->item[i]))
            continue;
        if (!node_find(&(struct conclusion_run){s, process, processes, NULL}, names->item[i], &node, e))
            return false;
        const struct store_process *p = process_named(process, processes, node.process);
        if (!p)
            return error_set(e, DRD_EXIT_FATAL, "the process of %s has too long a name", names->item[i]);
        if (!text_is(node.node, node.process))
            cmd_warn("%s shares the process %s with other nodes; all of them are selected", names->item[i], p->node);
        names->item[i] = p->node;
    }
    return true;
}
