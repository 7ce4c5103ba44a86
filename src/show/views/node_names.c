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
static struct short_names short_names_read(const struct run *run)
{
    struct short_names names = {0};
    struct drd_error ignored = {0};
    conclusion_prepare(run, &ignored);
    const struct raft_reading reading = {run, .skip_rules = true};
    struct raft_model *m = raft_read(&reading, &ignored);
    if (m)
        short_names_copy(&names, &m->short_names);
    raft_model_destroy(m);
    return names;
}

void named_step_prepare(const struct run_view *run, const char *name)
{
    uint32_t process;
    uint64_t sequence;
    struct drd_error ignored = {0};
    const char *at = strrchr(name, '@');
    char *node = at ? xstrndup(name, (size_t)(at - name)) : xstrdup(name);
    const bool is_event = at && event_find(run->store, name, &process, &sequence, &ignored);
    if (!is_event && !process_named(run->process, run->count, node))
        run_view_probe(run, &ignored);
    free(node);
}

static void known_add(char known[KNOWN_SIZE], const char *name)
{
    text_appendf(known, KNOWN_SIZE, "%s%s", *known ? ", " : "", name);
}

static bool fail_unknown(const struct run *run, const struct short_names *names, const char *name, struct drd_error *e)
{
    char known[KNOWN_SIZE] = "";
    for (size_t i = 0; i < names->count; i++) {
        if (*names->item[i].name && !names->item[i].event_base)
            known_add(known, names->item[i].name);
    }
    for (size_t i = 0; i < run->processes; i++) {
        if (run->process[i].incarnation == 1)
            known_add(known, run->process[i].node);
    }
    return error_set(e, DRD_EXIT_FATAL, "no such node: %s (the run has %s)", name, *known ? known : "none");
}

/* "n2.1" and "n2.2" have the same id, but DRD could not tell that they are one member. */
static bool is_namesake(const struct short_name *n, const char *name)
{
    return text_starts(n->name, name) && n->name[strlen(name)] == '.';
}

static bool incarnations_add(const struct run *run, const char *name, struct named_nodes *out, struct drd_error *e)
{
    if (process_named(run->process, run->processes, name)) {
        struct named_node *added = ARRAY_ADD(out->item, out->count);
        *added = (struct named_node){0};
        text_copy(name, added->node, sizeof added->node);
        text_copy(name, added->process, sizeof added->process);
        return true;
    }

    struct short_names names = {0};
    if (out->known)
        short_names_copy(&names, out->known);
    else
        names = short_names_read(run);
    const struct short_name *first = short_names_find(&names, name);
    const size_t before = out->count;
    for (const struct short_name *n = first ?: names.item; n < names.item + names.count; n++) {
        const struct store_process *p = store_process_find(run->process, run->processes, n->process);
        const bool is_meant = first ? short_names_select(&names, name, n) : !out->is_one_member && is_namesake(n, name);
        if (!p || !is_meant)
            continue;
        struct named_node *added = ARRAY_ADD(out->item, out->count);
        added->event_base = first ? n->event_base - first->event_base : 0;
        text_copy(n->node, added->node, sizeof added->node);
        text_copy(n->id, added->id, sizeof added->id);
        text_copy(p->node, added->process, sizeof added->process);
    }
    const bool is_found = out->count > before || fail_unknown(run, &names, name, e);
    short_names_fini(&names);
    return is_found;
}

bool named_nodes_add(struct store *s, const char *name, struct named_nodes *out, struct drd_error *e)
{
    const struct run *run = run_of(s, e);
    return run && incarnations_add(run, name, out, e);
}

bool named_node_resolve(struct store *s, const struct short_names *known, const char *name, struct named_node *out,
                        struct drd_error *e)
{
    struct named_nodes all = {.is_one_member = true, .known = known};
    if (named_nodes_add(s, name, &all, e))
        *out = all.item[0];
    free(all.item);
    return all.count != 0;
}

bool named_node_find(struct store *s, const char *name, struct named_node *out, struct drd_error *e)
{
    return named_node_resolve(s, NULL, name, out, e);
}

static bool whole_event_find(struct store *s, const struct short_names *known, const char *name, uint32_t *process,
                             uint64_t *sequence, struct drd_error *e)
{
    const char *at = strrchr(name, '@');
    struct drd_error first = {0};
    if (event_find(s, name, process, sequence, &first))
        return true;
    const bool is_well_formed = at && at != name && at[1] && !at[1 + strspn(at + 1, "0123456789")];
    if (!is_well_formed)
        return event_find(s, name, process, sequence, e);

    struct named_nodes all = {.is_one_member = true, .known = known};
    char *node_name = xstrndup(name, (size_t)(at - name));
    const bool is_node = named_nodes_add(s, node_name, &all, e);
    free(node_name);
    if (!is_node)
        return false;

    const unsigned long long number = strtoull(at + 1, NULL, 10);
    const struct named_node *life = &all.item[all.count - 1];
    while (life > all.item && life->event_base > number)
        life--;
    char *long_name = xasprintf("%s@%llu", life->process, number - life->event_base);
    free(all.item);
    const bool is_found = event_find(s, long_name, process, sequence, e);
    free(long_name);
    return is_found;
}

bool named_step_resolve(struct store *s, const struct short_names *known, const char *name, struct step_at *out,
                        struct drd_error *e)
{
    const char *at = strrchr(name, '@');
    const char *dot = at ? strchr(at, '.') : NULL;
    const size_t digits = dot ? strspn(dot + 1, "0123456789") : 0;
    const bool has_part = digits && digits <= PART_DIGITS && !dot[1 + digits];
    *out = (struct step_at){.part = has_part ? (uint32_t)strtoul(dot + 1, NULL, 10) : 0};

    char *event = out->part ? xstrndup(name, (size_t)(dot - name)) : xstrdup(name);
    const bool is_found = whole_event_find(s, known, event, &out->process, &out->sequence, e);
    free(event);
    return is_found;
}

bool named_step_find(struct store *s, const char *name, struct step_at *out, struct drd_error *e)
{
    return named_step_resolve(s, NULL, name, out, e);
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

bool named_nodes_to_processes(const struct run *run, const struct args_list *names, bool *wanted, struct drd_error *e)
{
    bool is_found = true;
    for (size_t i = 0; is_found && i < names->count; i++) {
        struct named_nodes all = {0};
        is_found = named_nodes_add(run->store, names->item[i], &all, e);
        for (size_t k = 0; k < run->processes; k++)
            wanted[k] |= named_nodes_have(&all, &run->process[k]);
        if (is_found && !text_is(all.item->node, all.item->process))
            cmd_warn("%s shares the process %s with other nodes; all of them are selected", names->item[i],
                     all.item->process);
        free(all.item);
    }
    return is_found;
}

bool named_nodes_have(const struct named_nodes *all, const struct store_process *p)
{
    for (size_t i = 0; i < all->count; i++) {
        if (text_is(all->item[i].process, p->node))
            return true;
    }
    return false;
}
