/* Lists the channels, methods and callbacks whose types could carry an index with its entry. */
#include "guess/outlets.h"

#include <stdlib.h>
#include <string.h>

#include "probe/sends.h"
#include "program/owner.h"
#include "util/alloc.h"
#include "util/text.h"

#define DEPTH_MOST 2 /* structs around an index, and around a field of the node */

struct search {
    const struct calls *calls;
    struct outlets *out;
};

/* The values that a place has. */
struct values {
    const char *name[SIGNATURE_MOST];
    struct type *type[SIGNATURE_MOST];
    size_t count;
};

static const char *const argument_names[SIGNATURE_MOST] = {"a", "b", "c", "d", "f", "g"};

static void part_add(struct parts *p, const char *text)
{
    if (p->count < OUTLET_PARTS)
        p->text[p->count++] = xstrdup(text);
}

static void parts_fini(struct parts *p)
{
    while (p->count)
        free(p->text[--p->count]);
}

static void outlet_fini(struct outlet *o)
{
    free(o->place);
    free(o->list);
    free(o->guard);
    parts_fini(&o->fields);
    parts_fini(&o->numbers);
    parts_fini(&o->contents);
    parts_fini(&o->flags);
    parts_fini(&o->blobs);
}

void outlets_free(struct outlets *all)
{
    for (size_t i = 0; all && i < all->count; i++)
        outlet_fini(&all->one[i]);
    free(all);
}

/* ---- the parts of a value ---- */

static bool is_bytes(struct type *t)
{
    return value_is_text(value_at(t, 0)) && t->kind == TYPE_SEQUENCE;
}

static bool may_be_content(const struct guess *g, struct type *t)
{
    const bool has_text = text_is(g->content_type, "string") || text_is(g->content_type, "[]uint8");
    return text_is(t->name, g->content_type) || (t->kind == TYPE_INTERFACE && !t->has_methods) ||
           (has_text && is_bytes(t));
}

/* In a short run, the term of each entry may equal its index. */
static bool is_term(const struct guess *g, const char *path)
{
    const char *name = strrchr(path, '.');
    return name && (text_is(name + 1, g->entry_term) || name_matches(name, "term$"));
}

static void parts_find(const struct guess *g, struct outlet *o, const char *path, struct type *t, int depth)
{
    t = type_ready(t);
    if (may_be_content(g, t))
        part_add(&o->contents, path);
    if (type_is_number(t) && !is_term(g, path))
        part_add(&o->numbers, path);
    if (type_is_flag(t))
        part_add(&o->flags, path);
    if (is_bytes(t))
        part_add(&o->blobs, path);

    const struct type *inner = depth < DEPTH_MOST && !text_is(t->name, g->content_type) ? struct_of(t) : NULL;
    for (size_t i = 0; inner && i < inner->fields; i++) {
        char *field = xasprintf("%s.%s", path, inner->field[i].name);
        parts_find(g, o, field, inner->field[i].type, depth + 1);
        free(field);
    }
}

/* `model` has what the outlets of one place share. */
static void outlet_keep(const struct search *s, struct outlet *o, const struct outlet *model)
{
    if (!o->numbers.count || !o->contents.count || s->out->count == OUTLETS_MOST) {
        outlet_fini(o);
        return;
    }
    o->place = xstrdup(model->place);
    o->guard = model->guard ? xstrdup(model->guard) : NULL;
    o->is_channel = model->is_channel;
    for (size_t i = 0; i < model->fields.count; i++)
        part_add(&o->fields, model->fields.text[i]);
    s->out->one[s->out->count++] = *o;
}

static void batch_add(const struct search *s, const struct outlet *model, const char *path, struct type *t)
{
    if (!type_is_struct_list(type_ready(t)))
        return;
    struct outlet o = {.list = xstrdup(path)};
    parts_find(s->calls->guess, &o, "e", t->element, 0);
    outlet_keep(s, &o, model);
}

/* The values may be one entry, or have a batch of entries. Releases `model`. */
static void place_add(const struct search *s, struct outlet *model, const struct values *v)
{
    struct outlet single = {0};
    for (size_t i = 0; i < v->count; i++) {
        const struct type *whole = struct_of(v->type[i]);
        parts_find(s->calls->guess, &single, v->name[i], v->type[i], 0);
        batch_add(s, model, v->name[i], v->type[i]);
        for (size_t k = 0; whole && k < whole->fields; k++) {
            char *path = xasprintf("%s.%s", v->name[i], whole->field[k].name);
            batch_add(s, model, path, whole->field[k].type);
            free(path);
        }
    }
    outlet_keep(s, &single, model);
    outlet_fini(model);
}

/* ---- channels ---- */

static struct type *channel_element(struct program *p, uint64_t descriptor)
{
    struct go_type read;
    const bool is_channel = descriptor && go_type_read(&p->types.go, descriptor, &read) && read.kind == GO_CHAN;
    return is_channel ? type_ready(type_of_go(&p->types, read.element)) : NULL;
}

static void channel_fields_find(struct program *p, const struct type *element, const char *path, struct type *t,
                                int depth, struct parts *out)
{
    t = type_ready(t);
    if (channel_element(p, t->address) == element)
        part_add(out, path);
    for (size_t i = 0; t->kind == TYPE_STRUCT && depth < DEPTH_MOST && i < t->fields; i++) {
        char *field = xasprintf("%s.%s", path, t->field[i].name);
        channel_fields_find(p, element, field, t->field[i].type, depth + 1, out);
        free(field);
    }
}

static bool is_of_runtime(struct program *p, const struct type *t)
{
    char package[GO_NAME];
    return !t || !type_go_package(&p->types, t->address, package) || package_owner(p->go, package) == CODE_RUNTIME;
}

/* The channel need not be a field of the node, so all channels of the program count. */
static void channels_add(const struct search *s)
{
    struct program *p = s->calls->program;
    struct map seen = {0};
    for (uint64_t at = 0; (at = go_channel_find(&p->types.go, at)) != 0;) {
        struct type *t = channel_element(p, at);
        if (!t || map_get(&seen, t->address) || is_of_runtime(p, struct_of(type_is_struct_list(t) ? t->element : t)))
            continue;
        map_put(&seen, t->address, t);
        struct outlet model = {xasprintf(SENDS_PLACE "(m %s)", t->name), .is_channel = true};
        channel_fields_find(p, t, LAYOUT_NODE, s->calls->node, 0, &model.fields);
        place_add(s, &model, &(struct values){{"m"}, {t}, 1});
    }
    map_fini(&seen);
}

/* ---- calls ---- */

/* "a int, b any", to be freed. */
static char *arguments_write(const struct values *v)
{
    char *text = NULL;
    size_t size;
    FILE *out = xopen_memstream(&text, &size);
    for (size_t i = 0; i < v->count; i++) {
        const struct type *t = type_ready(v->type[i]);
        const char *name = t->kind == TYPE_POINTER && !t->element ? "pointer" : t->name;
        fprintf(out, "%s%s %s", i ? ", " : "", v->name[i], t->kind == TYPE_INTERFACE && !t->has_methods ? "any" : name);
    }
    fclose(out);
    return text;
}

static bool may_carry_entry(const struct guess *g, const struct values *v)
{
    struct outlet o = {0};
    bool has_batch = false;
    for (size_t i = 0; i < v->count; i++) {
        parts_find(g, &o, v->name[i], v->type[i], 0);
        has_batch |= type_is_struct_list(type_ready(v->type[i]));
    }
    const bool may_carry = has_batch || (o.numbers.count && o.contents.count);
    outlet_fini(&o);
    return may_carry;
}

/* A call that the compiler has inlined would be missed, and its entry would seem to be skipped. */
static bool is_inlined(struct program *p, const char *function)
{
    struct sites copies = {0};
    resolve_go_inlined(p, function, &copies);
    const bool has_copies = copies.count != 0;
    sites_fini(&copies);
    return has_copies;
}

static void methods_add(const struct search *s, const char *path, struct type *callee, bool is_direct)
{
    const struct guess *g = s->calls->guess;
    struct method m;
    for (uint64_t i = 0; method_next(s->calls->program, callee, NULL, &i, &m);) {
        struct values v = {0};
        for (; v.count < m.arguments && m.argument[v.count].type; v.count++) {
            v.name[v.count] = argument_names[v.count];
            v.type[v.count] = m.argument[v.count].type;
        }
        char *name = xasprintf("(*%s).%s", strchr(callee->name, '.') + 1, m.name);
        if (may_carry_entry(g, &v) && !(is_direct && is_inlined(s->calls->program, name))) {
            char *arguments = arguments_write(&v);
            struct outlet model = {
                .place = xasprintf("*.%s(machine pointer, %s, ...) in %s.*", name, arguments, g->package)};
            part_add(&model.fields, path);
            place_add(s, &model, &v);
            free(arguments);
        }
        free(name);
    }
}

static void implementations_add(const struct search *s, const char *path, struct type *interface)
{
    struct program *p = s->calls->program;
    for (uint64_t at = 0; (at = go_struct_find(&p->types.go, NULL, at)) != 0;) {
        struct type *t = type_of_go(&p->types, at);
        if (t != s->calls->node && type_go_implements(t, interface) && !is_of_runtime(p, t))
            methods_add(s, path, type_ready(t), false);
    }
}

/* `name` is without its package. The guard keeps a function of other types from being read. */
static void callback_add(const struct search *s, const char *path, const char *name, const char *arguments,
                         const struct values *v)
{
    const char *last = strrchr(name, '.') ? strrchr(name, '.') + 1 : name;
    struct outlet model = {xasprintf("*.%s(%s, ...) in %s.*", name, arguments, s->calls->guess->package),
                           .guard = xasprintf("type(%s) == \"%.*s\"", path, (int)strcspn(last, "-"), last)};
    part_add(&model.fields, path);
    place_add(s, &model, v);
}

/* The function table has the size of each function's arguments, but not their types. */
static void callbacks_add(const struct search *s, const char *path, const struct type *function)
{
    struct program *p = s->calls->program;
    struct values v = {0};
    for (uint64_t at; v.count < SIGNATURE_MOST && (at = go_argument_at(&p->types.go, function->address, v.count));) {
        v.name[v.count] = argument_names[v.count];
        v.type[v.count++] = type_of_go(&p->types, at);
    }
    if (!may_carry_entry(s->calls->guess, &v))
        return;

    char *arguments = arguments_write(&v);
    char *place = xasprintf("*(%s)", arguments);
    struct sites sites = {0};
    resolve_place(p, place, s->calls->guess->package, NULL, &sites);
    for (size_t i = 0; i < sites.count; i++) {
        struct pclntab_function f;
        const char *name =
            pclntab_find(&p->go->table, sites.site[i].address, &f) ? pclntab_name(&p->go->table, &f) : "[";
        const char *dot = strchr(text_base_name(name), '.');
        if (dot && !strchr(name, '[') && go_function_owner(p->go, name) == CODE_PROJECT)
            callback_add(s, path, dot + 1, arguments, &v);
    }
    sites_fini(&sites);
    free(place);
    free(arguments);
}

static void calls_add(const struct search *s, const char *path, struct type *t, int depth)
{
    t = type_ready(t);
    const bool is_object = t->kind == TYPE_POINTER && struct_of(t) != s->calls->node;
    if (t->kind == TYPE_INTERFACE && !layout_interface_is_general(t))
        implementations_add(s, path, t);
    else if (t->kind == TYPE_POINTER && !t->element)
        callbacks_add(s, path, t);
    else if (is_object && !is_of_runtime(s->calls->program, struct_of(t)))
        methods_add(s, path, struct_of(t), true);

    for (size_t i = 0; t->kind == TYPE_STRUCT && depth < DEPTH_MOST && i < t->fields; i++) {
        char *field = xasprintf("%s.%s", path, t->field[i].name);
        calls_add(s, field, t->field[i].type, depth + 1);
        free(field);
    }
}

struct outlets *outlets_find(const struct calls *c)
{
    const struct guess *g = c->guess;
    if (!g->learned.has_log || !g->learned.has_entries || !*g->entry_content)
        return NULL;

    const struct search s = {c, xcalloc(1, sizeof *s.out)};
    channels_add(&s);
    calls_add(&s, LAYOUT_NODE, c->node, 0);
    return s.out;
}
