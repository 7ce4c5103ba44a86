/* Finds the value of a name in a statement. */
#include "probe/binding.h"
#include "util/alloc.h"

void action_local(struct action *a, const struct probe_name *name, struct value v)
{
    if (name && a->locals < sizeof a->local / sizeof *a->local)
        a->local[a->locals++] = (struct local){name, v};
}

static uint64_t let_key(const struct action *a, const struct probe_name *name)
{
    return name->key + (a->keeper ? a->keeper : a->hit->task);
}

void action_let_set(struct action *a, const struct probe_name *name, struct value v)
{
    struct map *lets = &a->nodes->now->lets;
    struct kept_value *k = map_get(lets, let_key(a, name));
    if (!k) {
        k = xcalloc(1, sizeof *k);
        map_put(lets, let_key(a, name), k);
    }
    kept_value_set(k, a->hit->reader, v);
}

/* Samples at calls are made only for C and C++, and have no site. */
static bool is_in_c(const struct action *a)
{
    const struct hit *h = a->hit;
    return a->nodes->now->calls || (!h->program->go && h->site && h->site->object && !dwarf_site_is_rust(h->site));
}

/* A variable of the place, a `let` under a place, or a global. */
static bool program_name_find(struct action *a, struct reader *r, const struct probe_name *name, struct value *out)
{
    if (hit_find(a->hit, r, name->text, out))
        return true;
    const struct kept_value *k = map_get(&a->nodes->now->lets, let_key(a, name));
    if (k)
        *out = (struct value){k->type, .bytes = k->bytes};
    if (r->problem != PROBLEM_NAME)
        return false;
    return k || (is_in_c(a) && dwarf_static_find(a->hit->program, name->text, a->file->node_name, out));
}

bool action_scope_find(void *action, struct reader *r, const void *symbol, struct value *out)
{
    struct action *a = action;
    const struct probe_name *name = symbol;
    for (size_t i = a->locals; i-- > 0;) {
        if (a->local[i].name == name) {
            *out = a->local[i].value;
            return true;
        }
    }
    if (name->is_node && a->life && a->node_type) {
        *out = value_number(r, a->node_type, a->life->address);
        return true;
    }
    if (name->is_node && a->life && a->life->type) {
        *out = value_at(a->life->type, a->life->address);
        return true;
    }

    /* A `let` under `node` may use the names above it. */
    const struct statement *outer = a->defining;
    if (!name->definition || (outer && name->definition >= outer))
        return program_name_find(a, r, name, out);
    a->defining = name->definition;
    const bool is_read = expr_eval(name->definition->value[0], r, &a->scope, out);
    a->defining = outer;
    return is_read;
}
