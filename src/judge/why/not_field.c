/* Questions about a field of the program: which memory is meant, and when did it last change? */
#include <stdlib.h>
#include <sys/param.h>

#include "util/alloc.h"
#include "util/text.h"
#include "why/not.h"

/* What the node did with one address. */
struct instance {
    uint32_t access; /* the latest */
    uint64_t value;
    size_t count;
};

static struct instance *instance_get(struct map *all, uint64_t address)
{
    if (!map_get(all, address))
        map_put(all, address, xcalloc(1, sizeof(struct instance)));
    return map_get(all, address);
}

static uint32_t instances_best(const struct map *all)
{
    struct instance best = {0};
    for (size_t i = 0; i < all->capacity; i++) {
        const struct instance *one = all->slot[i].value;
        if (one && (one->count > best.count || (one->count == best.count && one->access > best.access)))
            best = *one;
    }
    return best.access;
}

const char *field_member(const char *name)
{
    const char *member = name;
    for (const char *at = name; *at; at++)
        member = *at == '.' || *at == '>' ? at + 1 : member;
    return member;
}

/* Indexes are left out at the end, since other lines have other ones. */
static bool name_read(const struct omission *o, uint32_t op, char out[FIELD_NAME])
{
    if (!namer_location(o->why->namer, op, out, FIELD_NAME))
        *out = '\0';
    while (text_ends(out, "]") && strchr(out, '['))
        *strrchr(out, '[') = '\0';
    return *out;
}

/* Messages have fields of the same names. The node's own is the one that the most instructions access. */
uint32_t not_field_find(const struct omission *o, bool (*fits)(void *context, const char *name), void *context,
                        const char *word)
{
    const struct graph *g = o->graph;
    bool *is_seen = xcalloc(g->insns + 1, sizeof *is_seen);
    struct map instances = {0};
    for (uint32_t op = o->until; op; op--) {
        char name[FIELD_NAME];
        if (is_seen[g->op[op].insn] || !op_accesses_field(g, op) || !omission_owns(o, op))
            continue;
        is_seen[g->op[op].insn] = true;
        if (!word && code_is_inlined_library(g->code, graph_insn(g, op)->pc))
            continue; /* A mutex has a `state` too. */
        const char *text = word ? code_text(g->code, why_line_of(o->why, op)) : "";
        if ((*text && !strstr(text, word)) || !name_read(o, op, name) || !fits(context, name))
            continue;
        struct instance *one = instance_get(&instances, g->op[op].address);
        one->access = one->access ?: op;
        one->count++;
    }
    const uint32_t best = instances_best(&instances);
    map_free(&instances);
    free(is_seen);
    return best;
}

static bool covers(const struct op *op, const struct field *f)
{
    return (op->flags & (OP_LOADS | OP_STORES) || op->kind == OP_COPY) && f->address - op->address < op->size;
}

static uint64_t value_in(const struct field *f, const struct op *op, uint64_t bytes)
{
    return field_cut(f, bytes >> 8 * ((f->address - op->address) % sizeof bytes));
}

static void value_parse(struct field *f)
{
    char *end = NULL;
    if (!f->value)
        return;
    f->number = field_cut(f, text_is(f->value, "true") ? 1 : strtoull(f->value, &end, 0));
    f->has_number = !end || !*end || text_is(f->value, "false") || text_is(f->value, "nil");
}

static void field_init(struct field *f, const struct omission *o, uint32_t access, const char *value)
{
    const struct graph *g = o->graph;
    *f = (struct field){.address = g->op[access].address, .size = g->op[access].size, .value = value};
    f->access = xcalloc(g->insns + 1, sizeof *f->access);
    f->current = g->op[access].value;
    f->offset = namer_field_offset(o->why->namer, access);
    f->holder = namer_holder(o->why->namer, access);
    name_read(o, access, f->name);
    for (uint32_t op = o->until; op; op--) {
        const struct op *other = &g->op[op];
        if (!covers(other, f) || f->access[other->insn] || !op_accesses_field(g, op))
            continue;
        f->access[other->insn] = op;
        if (!*f->name && other->address == f->address)
            name_read(o, op, f->name);
    }
    f->member = field_member(f->name);
    value_parse(f);
}

/* A leader has such a field for each peer. The one in question was read most often without having the wanted value,
 * since it last changed. */
static uint32_t sibling_choose(const struct omission *o, const struct field *f)
{
    struct map instances = {0};
    for (uint32_t op = 1; op <= o->until; op++) {
        const struct op *access = &o->graph->op[op];
        if (!field_is_sibling(o, f, op))
            continue;
        struct instance *one = instance_get(&instances, access->address);
        if (access->kind == OP_COMPUTE && !(access->flags & OP_STORES))
            continue;
        const bool is_stuck = access->value == one->value && !(f->has_number && access->value == f->number);
        *one = (struct instance){op, access->value, is_stuck ? one->count + 1 : 0};
    }
    const uint32_t best = instances_best(&instances);
    if (instances.count > 1)
        why_note(o->answer, "%s used %zu such fields. This one was read most often since it last changed.", o->who,
                 instances.count);
    map_free(&instances);
    return best;
}

/* Operations; 0: there is none. */
struct history {
    uint32_t change;
    uint32_t wanted; /* the last change to the wanted value */
    uint32_t lost;   /* the change after that */
    uint32_t latest; /* that shows the value */
};

static struct history history_read(struct omission *o, const struct field *f)
{
    const struct graph *g = o->graph;
    struct history h = {0};
    for (uint32_t n = 1; n <= o->until; n++) {
        const struct op *op = &g->op[n];
        const bool stores = op->flags & OP_STORES;
        if (!covers(op, f) || (!stores && op->kind != OP_MOVE))
            continue;

        const struct op *before = &g->op[h.latest];
        const uint64_t value = value_in(f, op, op->value);
        const bool was_changed_unseen = h.latest && value != value_in(f, before, before->value);
        if (was_changed_unseen || (stores && value != value_in(f, op, op->other))) {
            h.lost = h.wanted && h.change == h.wanted ? n : h.lost;
            h.change = n;
            h.wanted = f->has_number && value == f->number ? n : h.wanted;
        }
        if (stores && h.latest && (f->has_number ? value != f->number : h.change != n))
            *ARRAY_ADD(o->futile, o->futiles) = n;
        h.latest = n;
    }
    return h;
}

/* False: the value is an address, or its type is not known and it may be one. */
static bool field_text(const struct omission *o, const struct field *f, uint32_t op, char out[TEXT_MAX])
{
    const struct op *access = &o->graph->op[op];
    const struct code_line *line = why_line_of(o->why, op);
    struct named_values named = {0};
    if (line && access->address == f->address)
        namer_add(o->why->namer, op, line, &named);
    text_number(value_in(f, access, access->value), out, TEXT_MAX);
    if (named.count && *f->member && word_next(named.value->name, named.value->name, f->member)) {
        text_copy(named.value->text, out, TEXT_MAX);
        return true;
    }
    return op && value_in(f, access, access->value) <= INT32_MAX;
}

static void title_set(struct omission *o, const struct field *f, const struct history *h, const char *name)
{
    char value[TEXT_MAX], step[STEP_NAME_SIZE];
    const uint32_t origin = o->is_of_message ? o->since : h->change;
    const char *since = origin ? anchors_step_name(o->why, origin, step) : omission_start(o, step);
    if (field_text(o, f, h->latest, value))
        omission_title(o, "%s's %s has been %s since %s.", o->who, name, value, since);
    else
        omission_title(o, "%s's %s has not changed since %s.", o->who, name, since);
    if (h->wanted && h->wanted != h->change)
        why_note(o->answer, "It last became %s at %s.", f->value, anchors_step_name(o->why, h->wanted, step));
}

static void absence_note(const struct omission *o, const char *value)
{
    if (!o->goals)
        why_note(o->answer, "DRD found no statement that sets it%s%s.", value ? " to " : "", value ?: "");
}

void not_field_at(struct omission *o, uint32_t access, const char *value, const char *if_unnamed)
{
    struct field f;
    field_init(&f, o, access, value);
    not_writers_find(o, &f);
    omission_owners_find(o, &f, access);
    absence_note(o, value);

    const struct history h = history_read(o, &f);
    const struct op *latest = &o->graph->op[h.latest];
    o->change = h.change;
    if (!o->is_of_message)
        o->since = MAX(o->since, f.has_number && h.wanted != h.change ? h.lost : h.change);
    if (value && *value == '"') { /* The graph does not show when a string had that text. */
        o->futiles = 0;
        omission_last_run_find(o);
    }
    o->verb = "change it";
    o->futility = value ? "stored another value" : "stored the old value";
    o->has_happened = f.has_number && h.latest && value_in(&f, latest, latest->value) == f.number;
    title_set(o, &f, &h, *f.name ? f.name : if_unnamed);
    free(f.access);
}

/* A part of a struct stands for that struct. */
static bool name_has_part(void *part, const char *name)
{
    const char *at = word_next(name, name + 1, part);
    return at && !strchr(at + strlen(part), '>');
}

static bool name_ends_with(void *end, const char *name)
{
    return word_ends(name, end);
}

/* Without an access in the graph, only the source shows the field. */
static bool unused_field_ask(struct omission *o, const char *name, const char *value)
{
    char step[STEP_NAME_SIZE];
    struct field f = {.member = name, .value = value};
    value_parse(&f);
    if (!not_writers_find(o, &f))
        return false;

    absence_note(o, value);
    omission_last_run_find(o);
    o->verb = "set it";
    omission_title(o, "DRD did not see %s set %s%s%s since %s.", o->who, name, value ? " to " : "", value ?: "",
                   o->since ? anchors_step_name(o->why, o->since, step) : omission_start(o, step));
    return true;
}

bool not_field_named(struct omission *o, const char *name, const char *value)
{
    struct field f;
    void *word = (void *)(uintptr_t)name;
    const uint32_t access = not_field_find(o, name_ends_with, word, field_member(name))
                                ?: not_field_find(o, name_has_part, word, field_member(name));
    if (!access)
        return unused_field_ask(o, name, value);

    field_init(&f, o, access, value);
    not_field_at(o, sibling_choose(o, &f) ?: access, value, name);
    free(f.access);
    return true;
}
