/* The line of a decision in a program without a probe file. Names suggest a struct and its field, and a watchpoint
 * stops at each write. A write counts only if its values are those of the decision, so a wrong guess finds nothing. */
#include <stdlib.h>
#include <string.h>

#include "probe/layout.h"
#include "probe/source.h"
#include "tracer/inspector.h"
#include "util/alloc.h"
#include "util/text.h"

#define EVENTS_BEFORE 200 /* from where calls are searched for the node's address */
#define EVENTS_AFTER 50   /* The decision may follow the event that led to it. */
#define CALLS_MOST 5000
#define NODES_MOST TRACER_WATCHPOINTS
#define NAMED_FRAMES 2

/* A struct in the process that may be the node. */
struct candidate {
    const struct layout *layout;
    uint64_t address;
    struct value field;

    int64_t value;         /* of the field, after the previous write */
    bool counts_from_zero; /* The field has been -1. */
    char vote[RAFT_NODE_NAME];
    unsigned votes; /* different ones in the term of the decision */
    struct stack *found;
};

struct watch {
    const struct probe_decision *wanted;
    enum meaning meaning;
    struct layout_names names;
    struct map layouts; /* by type; a layout without fields does not fit */
    struct sites sites; /* of the variables that may be the node */
    struct candidate node[NODES_MOST];
    size_t nodes;
    unsigned score; /* of all of `node` */
    bool has_too_many;
    struct reader reader;
    struct hit hit;
    struct inspector *in; /* Its errors are not shown: SOURCE has another stack then. */
};

struct scored_layout {
    struct layout layout;
    unsigned score;
};

/* ---- the node ---- */

static bool is_promising(struct type *t, int depth)
{
    for (size_t i = 0; t->kind == TYPE_STRUCT && i < t->fields; i++) {
        const struct type_field *f = &t->field[i];
        if (layout_name_is_promising(f->name) ||
            (f->is_embedded && depth && is_promising(type_ready(f->type), depth - 1)))
            return true;
    }
    return false;
}

/* Of a struct or a pointer to one; NULL if it is no node. */
static const struct scored_layout *layout_of(struct watch *w, struct type *t)
{
    t = type_ready(t);
    t = t->kind == TYPE_POINTER ? type_ready(t->element) : t;
    struct scored_layout *known = map_get(&w->layouts, (uintptr_t)t);
    if (!known && is_promising(t, 2)) {
        known = xmalloc(sizeof *known);
        known->score = layout_read(&known->layout, &w->names, t);
        if (!known->score || !layout_find(&known->layout, w->meaning)) {
            free(known);
            known = NULL;
        }
        map_put(&w->layouts, (uintptr_t)t, known ? (void *)known : w);
    }
    return (void *)known == w ? NULL : known;
}

static bool is_node_type(void *watch, struct type *t)
{
    return layout_of(watch, t) != NULL;
}

static bool node_find(void *context, struct reader *r, const char *name, struct value *out)
{
    const struct candidate *c = context;
    (void)r;
    (void)name;
    *out = value_at(c->layout->type, c->address);
    return true;
}

static bool field_read(struct watch *w, struct candidate *c, enum meaning m, struct value *out)
{
    const struct layout_field *f = layout_find(c->layout, m);
    const char *path = f ? f->path : NULL;
    struct expr *x = path ? expr_parse(&path, NULL) : NULL;
    const bool is_read = x && expr_eval(x, &w->reader, &(struct expr_scope){node_find, c}, out);
    expr_free(x);
    return is_read;
}

/* Only the structs that look most like a node are kept. Others hold copies, or the node itself. */
static void candidate_add(struct watch *w, const struct scored_layout *s, struct value v)
{
    struct candidate c = {.layout = &s->layout};
    if (s->score < w->score || !value_settle(&w->reader, v, &v) || v.bytes)
        return;
    c.address = v.address;
    if (!field_read(w, &c, w->meaning, &c.field) || c.field.bytes)
        return;
    if (s->score > w->score) {
        w->score = s->score;
        w->nodes = 0;
        w->has_too_many = false;
    }
    for (size_t i = 0; i < w->nodes; i++) {
        if (w->node[i].field.address == c.field.address)
            return;
    }
    if (w->nodes < NODES_MOST)
        w->node[w->nodes++] = c;
    else
        w->has_too_many = true;
}

static void site_read(struct watch *w, const struct site *site)
{
    struct machine m = w->hit.machine;
    if (site->base_register < REPLAY_REGISTERS)
        m.base = m.stop->registers.value[site->base_register] + (uint64_t)site->base_offset;
    for (size_t i = 0; i < site->variables; i++) {
        const struct scored_layout *s = layout_of(w, site->variable[i].type);
        struct value v;
        if (s && variable_read(site, &site->variable[i], &m, &w->reader, &v))
            candidate_add(w, s, v);
    }
}

static void go_methods_find(struct watch *w, struct program *p)
{
    for (uint64_t at = 0; (at = go_struct_find(&p->types.go, NULL, at)) != 0;) {
        char package[GO_NAME];
        struct type *t = type_of_go(&p->types, at);
        const char *dot = strchr(t->name, '.');
        if (!dot || !layout_of(w, t) || !type_go_package(&p->types, at, package))
            continue;
        char *place = xasprintf("(*%s).*(n *%s, ...)", dot + 1, dot + 1);
        resolve_place(p, place, package, NULL, &w->sites);
        free(place);
    }
}

static bool is_global(const struct site *site)
{
    return site->variables && site->variable[0].is_global;
}

static bool hit_next(struct watch *w, uint64_t until)
{
    reader_reset(&w->reader);
    return inspector_next_hit(w->in, until);
}

static void globals_read(struct watch *w)
{
    reader_reset(&w->reader);
    for (size_t i = 0; i < w->sites.count; i++) {
        if (is_global(&w->sites.site[i]))
            site_read(w, &w->sites.site[i]);
    }
}

/* Finds the node in the arguments of the calls near the decision, and returns to the beginning. */
static bool calls_read(struct watch *w)
{
    const uint64_t event = w->wanted->event;
    if (!inspector_goto(w->in, event > EVENTS_BEFORE ? event - EVENTS_BEFORE : 0))
        return false;

    for (size_t i = 0; i < w->sites.count; i++) {
        if (!is_global(&w->sites.site[i]))
            inspector_point(w->in, (struct tracer_point){.address = w->sites.site[i].address}, i);
    }
    for (int calls = 0; calls < CALLS_MOST && hit_next(w, event + 1); calls++) {
        for (size_t i = 0; i < w->in->stop->hits; i++)
            site_read(w, &w->sites.site[inspector_hit_tag(w->in, i)]);
    }
    if (inspector_is_lost(w->in))
        return false;

    globals_read(w);
    inspector_keep_points(w->in, 0);
    reader_reset(&w->reader);
    return inspector_goto(w->in, 0);
}

/* A node that is a global struct has its address from the beginning. */
static bool candidates_find(struct watch *w)
{
    bool is_static = true;
    for (const struct site *s = w->sites.site; s < w->sites.site + w->sites.count; s++)
        is_static = is_static && is_global(s) && type_ready(s->variable->type)->kind == TYPE_STRUCT;
    if (is_static)
        globals_read(w);
    if (!w->nodes && !calls_read(w))
        return false;
    return w->nodes && !w->has_too_many;
}

/* ---- writes ---- */

static bool number_read(struct watch *w, struct value v, int64_t *number)
{
    bool is_signed;
    return value_integer(&w->reader, v, (uint64_t *)number, &is_signed);
}

/* An id or a vote as text; "" for no vote. A UUID is written in pieces, so its first piece stands for it. */
static void name_read(struct watch *w, struct value v, bool *is_number, char out[RAFT_NODE_NAME])
{
    const char *text;
    size_t length;
    int64_t number = 0;
    *out = 0;
    *is_number = false;
    if (!value_is_text(v) && !value_settle(&w->reader, v, &v))
        return;
    if (value_is_text(v)) {
        if (value_bytes(&w->reader, v, &text, &length))
            text_copy(text, out, RAFT_NODE_NAME);
        return;
    }
    *is_number = number_read(w, v, &number);
    if (*is_number ? number != -1 : value_copy(&w->reader, v, 0, &number, sizeof(uint32_t)) && number)
        text_number((uint64_t)number, out, RAFT_NODE_NAME);
}

static bool is_the_vote(struct watch *w, struct candidate *c)
{
    const struct probe_decision *d = w->wanted;
    char vote[RAFT_NODE_NAME], id[RAFT_NODE_NAME] = "";
    struct value own;
    bool is_number, ignored;
    name_read(w, c->field, &is_number, vote);
    const bool has_node_zero = c->counts_from_zero || layout_find(c->layout, MEANS_VOTE)->kind != FIELD_NUMBER;
    if (!*vote || (text_is(vote, "0") && !has_node_zero))
        return false;
    c->votes += !text_is(vote, c->vote);
    text_copy(vote, c->vote, sizeof c->vote);
    if (field_read(w, c, MEANS_ID, &own))
        name_read(w, own, &ignored, id);
    if (text_is(vote, id) || (d->is_second && c->votes < 2))
        return false;

    /* The program may name nodes differently from its messages. Then the number of the vote must do. */
    const bool is_comparable = is_number && *d->peer && !d->peer[strspn(d->peer, "0123456789")];
    return text_is(vote, d->peer) || (!is_comparable && *id && c->votes == (d->is_second ? 2 : 1));
}

/* The value of the role says "leader", or else the function that writes it. */
static bool is_the_victory(struct watch *w, struct candidate *c, const struct stack *s)
{
    struct buffer text = {0};
    value_text(&w->reader, c->field, 1, &text);
    buffer_add(&text, "", 1);
    const char *role = (const char *)text.data;
    bool is_leader = strcasestr(role, "leader") != NULL;
    const bool is_unnamed = !role[strspn(role, "-0123456789")];
    for (size_t i = 0; is_unnamed && i < s->frames && i < NAMED_FRAMES; i++) {
        const char *function = s->frame[i].frame.function;
        is_leader |= strcasestr(function, "toleader") || strcasestr(function, "to_leader") ||
                     (strcasestr(function, "become") && strcasestr(function, "leader"));
    }
    free(text.data);
    return is_leader;
}

static bool is_the_commit(const struct probe_decision *d, const struct candidate *c, int64_t before)
{
    const int64_t index = (int64_t)d->value - c->counts_from_zero;
    return d->is_lowered ? c->value == index && before > index : before < index && index <= c->value;
}

/* The first such write is the decision: later ones repeat it. Only a commit index that was lowered can pass the same
 * index again, and then the last write before the event counts. */
static void write_see(struct watch *w, struct candidate *c)
{
    const struct probe_decision *d = w->wanted;
    const int64_t before = c->value;
    struct value v;
    int64_t term;
    const bool is_number = number_read(w, c->field, &c->value);
    c->counts_from_zero |= c->value == -1;
    const bool may_replace = d->kind == PROBE_COMMITTED && w->hit.machine.stop->event <= d->event;
    if ((c->found && !may_replace) || !field_read(w, c, MEANS_TERM, &v) || !number_read(w, v, &term) ||
        (uint64_t)term != d->term)
        return;
    if (d->kind == PROBE_VOTED ? !is_the_vote(w, c) : d->kind == PROBE_COMMITTED && !is_the_commit(d, c, before))
        return;
    if (d->kind == PROBE_LED && is_number && !value_is_text(c->field) && before == c->value)
        return;

    struct stack *s = xcalloc(1, sizeof *s);
    source_stack_take(s, &w->hit);
    source_library_frames_drop(s);
    if (d->kind == PROBE_LED && !is_the_victory(w, c, s)) {
        free(s);
        return;
    }
    free(c->found);
    c->found = s;
}

/* A string and an Option have two words that matter. */
static void points_add(struct watch *w, size_t node)
{
    const struct candidate *c = &w->node[node];
    const struct type *t = c->field.type;
    unsigned length = 8;
    while (length > t->size || c->field.address % length)
        length /= 2;
    const bool is_pair = (t->kind == TYPE_SEQUENCE || t->kind == TYPE_VARIANT) && t->size >= 16 && length == 8;
    inspector_point(w->in, (struct tracer_point){TRACER_WRITE, length, c->field.address}, node);
    if (is_pair)
        inspector_point(w->in, (struct tracer_point){TRACER_WRITE, length, c->field.address + 8}, node);
}

static bool writes_follow(struct watch *w)
{
    for (struct candidate *c = w->node; c < w->node + w->nodes; c++) {
        if (c->field.type->size)
            points_add(w, (size_t)(c - w->node));
        c->counts_from_zero = number_read(w, c->field, &c->value) && c->value == -1;
    }
    while (hit_next(w, w->wanted->event + EVENTS_AFTER)) {
        for (size_t i = 0; i < w->in->stop->hits; i++)
            write_see(w, &w->node[inspector_hit_tag(w->in, i)]);
    }
    return !inspector_is_lost(w->in);
}

/* If two structs fit the decision, it is not known which one made it. */
static void stack_choose(const struct watch *w, struct stack *out)
{
    const struct stack *found = NULL;
    for (size_t i = 0; i < w->nodes; i++) {
        if (w->node[i].found && found)
            return;
        found = found ? found : w->node[i].found;
    }
    if (!found || !found->frames || !found->frame[0].frame.line)
        return;
    out->frames = found->frames;
    out->hit_address = found->hit_address;
    out->hit_event = found->hit_event;
    memcpy(out->frame, found->frame, found->frames * sizeof *found->frame);
}

static void watch_run(struct watch *w, struct stack *out)
{
    struct tracer *t = w->in->tracer;
    const struct tracer_object *file;
    const size_t files = tracer_objects(t, &file);
    struct program *p = w->hit.program = program_open(file, files);
    w->hit.machine.tracer = t;
    w->hit.machine.stop = w->in->stop;
    w->reader = (struct reader){&p->types, tracer_reader, .context = t};
    if (!p->go) {
        program_read_dwarf(p);
        resolve_dwarf_holders(p, is_node_type, w, &w->sites);
    } else if (p->types.go.program && p->go->table.version >= PCLNTAB_1_18) {
        go_methods_find(w, p);
    }
    if (w->sites.count && candidates_find(w) && writes_follow(w))
        stack_choose(w, out);

    for (size_t i = 0; i < w->nodes; i++)
        free(w->node[i].found);
    for (size_t i = 0; i < w->layouts.capacity; i++)
        free(w->layouts.slot[i].value == w ? NULL : w->layouts.slot[i].value);
    map_fini(&w->layouts);
    reader_reset(&w->reader);
    sites_fini(&w->sites);
    program_close(p);
}

void source_watch(const struct probe_request *r, const struct probe_decision *d, struct stack *out)
{
#ifndef __x86_64__
    if (r)
        return;
#endif
    static const enum meaning fields[] = {
        [PROBE_VOTED] = MEANS_VOTE, [PROBE_LED] = MEANS_ROLE, [PROBE_COMMITTED] = MEANS_COMMIT};
    const struct tracer_options options = {d->process, .is_implicit = true,
                                           .allowance = allowance_begin("the deciding line", r->process, r->processes)};
    struct drd_error ignored = {0};
    struct inspector *in = NULL;
    if (d->kind <= PROBE_COMMITTED)
        in = inspector_open(r->store, r->process, r->processes, &options, &ignored);
    if (!in)
        return;
    struct watch *w = xcalloc(1, sizeof *w);
    w->in = in;
    w->wanted = d;
    w->meaning = fields[d->kind];
    w->hit.process = store_process_find(r->process, r->processes, d->process);
    layout_names_init(&w->names);
    watch_run(w, out);
    layout_names_fini(&w->names);
    free(w);
    inspector_close(in);
}
