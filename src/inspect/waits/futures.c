#include "waits/futures.h"

#include <dwarf.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "program/go.h"
#include "program/scopes.h"
#include "util/alloc.h"
#include "util/map.h"
#include "util/text.h"

#define DEPTH_MOST 16    /* wrappers between one async function and the next */
#define POINTERS_MOST 4  /* among them */
#define VISITS_MOST 4096 /* for one future */
#define BLOCKS_MOST 128
#define ELEMENTS_MOST 64

struct futures {
    Dwfl *dwfl;
    int memory;
    struct map frames; /* struct replay_frame by the place of a variant in DWARF */
};

struct walk {
    struct futures *futures;
    struct future_stack *out;
    unsigned visits;
    bool has_leaf; /* The kind of the wait is known. */
};

/* How far the walk is from the last async function. */
struct distance {
    unsigned depth, pointers;
};

struct futures *futures_create(Dwfl *dwfl, int memory)
{
    struct futures *f = xcalloc(1, sizeof *f);
    f->dwfl = dwfl;
    f->memory = memory;
    return f;
}

void futures_destroy(struct futures *f)
{
    map_free(&f->frames);
    free(f);
}

/* ---- DWARF ---- */

static const char *name_of(Dwarf_Die *die)
{
    return dwarf_diename(die) ?: "";
}

static bool number_of(Dwarf_Die *die, unsigned name, uint64_t *out)
{
    Dwarf_Attribute attribute;
    return !dwarf_formudata(dwarf_attr(die, name, &attribute), out);
}

bool rust_type_of(Dwarf_Die *die, Dwarf_Die *type)
{
    Dwarf_Attribute attribute;
    return dwarf_formref_die(dwarf_attr_integrate(die, DW_AT_type, &attribute), type) && !dwarf_peel_type(type, type);
}

static bool member_value(Dwarf_Die *member, uint64_t base, struct rust_value *out)
{
    uint64_t offset = 0;
    number_of(member, DW_AT_data_member_location, &offset);
    out->address = base + offset;
    return dwarf_tag(member) == DW_TAG_member && rust_type_of(member, &out->type);
}

/* `name` may be NULL. */
static bool child_find(Dwarf_Die *parent, int tag, const char *name, Dwarf_Die *child)
{
    for (int end = dwarf_child(parent, child); !end; end = dwarf_siblingof(child, child))
        if (dwarf_tag(child) == tag && (!name || !strcmp(name_of(child), name)))
            return true;
    return false;
}

bool rust_field(struct rust_value *value, const char *name)
{
    Dwarf_Die member;
    return child_find(&value->type, DW_TAG_member, name, &member) && member_value(&member, value->address, value);
}

bool futures_function(struct futures *f, uint64_t address, Dwarf_Die *function)
{
    Dwarf_Addr bias;
    Dwarf_Die scope[FRAMES_MAX];
    Dwarf_Die *unit = dwfl_addrdie(f->dwfl, address, &bias);
    const size_t count = unit ? scopes_find(unit, address - bias, scope, FRAMES_MAX) : 0;
    if (count)
        *function = scope[count - 1];
    return count > 0;
}

/* The member of the variant that an enum has now. One variant may have no number: it stands for all other values. */
static bool variant_find(const struct walk *w, Dwarf_Die *part, uint64_t address, Dwarf_Die *member)
{
    Dwarf_Attribute attribute;
    Dwarf_Die tag, variant;
    struct rust_value place;
    uint64_t value = 0, mask = UINT64_MAX;
    if (dwarf_formref_die(dwarf_attr(part, DW_AT_discr, &attribute), &tag) && member_value(&tag, address, &place)) {
        const int size = dwarf_bytesize(&place.type);
        if (size < 1 || size > 8 || pread(w->futures->memory, &value, (size_t)size, (off_t)place.address) != size)
            return false;
        mask >>= 64 - 8 * size;
    }

    bool is_found = false;
    for (int end = dwarf_child(part, &variant); !end; end = dwarf_siblingof(&variant, &variant)) {
        uint64_t number;
        const bool has_number = number_of(&variant, DW_AT_discr_value, &number);
        if (dwarf_tag(&variant) != DW_TAG_variant || (has_number && (number & mask) != value))
            continue;
        is_found = child_find(&variant, DW_TAG_member, NULL, member);
        if (has_number)
            break;
    }
    return is_found;
}

/* ---- async functions ---- */

static bool is_async_function(const char *type)
{
    return text_starts(type, "{async_fn_env#") || text_starts(type, "{async_block_env#") ||
           text_starts(type, "{async_closure_env#");
}

/* The type is in a namespace such as node::{impl#2}::run::{async_fn#0}, which becomes "node::run". */
static void function_name(Dwarf_Die *type, char *out, size_t size)
{
    size_t used = 0;
    Dwarf_Die *scope = NULL;
    for (int i = dwarf_getscopes_die(type, &scope) - 2; i > 0 && used < size; i--)
        if (*name_of(&scope[i]) != '{')
            used += (size_t)snprintf(out + used, size - used, "%s%s", used ? "::" : "", name_of(&scope[i]));
    free(scope);
}

/* The search for the variable that holds an awaited future, in the body of its function. */
struct await_search {
    Dwarf_Die *scope; /* the namespaces of the function's type, innermost first */
    const char *awaited;
    Dwarf_Die variable;
};

static bool variable_search(struct await_search *s, Dwarf_Die *parent, int depth)
{
    Dwarf_Die child, type;
    for (int end = dwarf_child(parent, &child); !end && depth < BLOCKS_MOST; end = dwarf_siblingof(&child, &child)) {
        const int tag = dwarf_tag(&child);
        if ((tag == DW_TAG_subprogram || tag == DW_TAG_lexical_block) && variable_search(s, &child, depth + 1))
            return true;
        if (tag == DW_TAG_variable && !strcmp(name_of(&child), "__awaitee") && rust_type_of(&child, &type) &&
            !strcmp(name_of(&type), s->awaited)) {
            s->variable = child;
            return true;
        }
    }
    return false;
}

/* The state of an `.await` within a macro, such as select!, has a line of the macro. The variable in the function's
 * body has the line that uses the macro. That body may be in any unit. */
static bool await_find(Dwarf_Die *function_type, Dwarf_Die *awaited, Dwarf_Die *variable)
{
    struct await_search s = {.awaited = name_of(awaited)};
    const int scopes = dwarf_getscopes_die(function_type, &s.scope);
    Dwarf *dwarf = dwarf_cu_getdwarf(function_type->cu);
    Dwarf_Die place;
    bool is_found = false;
    for (Dwarf_CU *unit = NULL; !is_found && !dwarf_get_units(dwarf, unit, &unit, NULL, NULL, &place, NULL);) {
        int i = scopes - 2;
        for (Dwarf_Die inner; i > 0 && child_find(&place, DW_TAG_namespace, name_of(&s.scope[i]), &inner); i--)
            place = inner;
        is_found = !i && variable_search(&s, &place, 0);
    }
    free(s.scope);
    *variable = s.variable;
    return is_found;
}

/* Each variant of an async function is read once. */
static const struct replay_frame *frame_of(struct futures *f, Dwarf_Die *function_type, Dwarf_Die *variant,
                                           Dwarf_Die *awaited)
{
    const uint64_t key = (uintptr_t)variant->addr;
    struct replay_frame *frame = map_get(&f->frames, key);
    if (frame)
        return frame;

    Dwarf_Die variable, *place = variant;
    if (awaited && strstr(dwarf_decl_file(variant) ?: "", "/macros/") && await_find(function_type, awaited, &variable))
        place = &variable;
    int line = 0;
    dwarf_decl_line(place, &line);

    frame = xcalloc(1, sizeof *frame);
    frame->line = (unsigned)line;
    function_name(function_type, frame->function, sizeof frame->function);
    text_copy(dwarf_decl_file(place) ?: "", frame->file, sizeof frame->file);
    map_put(&f->frames, key, frame);
    return frame;
}

static void kind_note(struct walk *w, const char *name)
{
    static const struct {
        const char *prefix;
        enum wait_kind kind;
    } kinds[] = {
        {"tokio::sync::mutex::", WAIT_MUTEX},
        {"tokio::sync::rwlock::read", WAIT_READ_LOCK},
        {"tokio::sync::rwlock::write", WAIT_WRITE_LOCK},
        {"tokio::sync::mpsc::bounded::send", WAIT_SEND},
        {"tokio::sync::mpsc::bounded::reserve", WAIT_SEND},
        {"tokio::sync::mpsc::", WAIT_RECEIVE},
        {"tokio::sync::broadcast::", WAIT_RECEIVE},
        {"tokio::sync::watch::", WAIT_RECEIVE},
        {"tokio::sync::", WAIT_OTHER},
        {"tokio::net::", WAIT_IO},
        {"tokio::time::interval::", WAIT_SLEEP},
        {"tokio::task::join_set::", WAIT_JOIN},
        {"Receiver<", WAIT_RECEIVE},
        {"JoinHandle<", WAIT_JOIN},
        {"Notified", WAIT_CONDITION},
        {"Sleep", WAIT_SLEEP},
    };
    for (size_t i = 0; i < sizeof kinds / sizeof *kinds && !w->has_leaf; i++) {
        w->has_leaf = text_starts(name, kinds[i].prefix);
        if (w->has_leaf)
            w->out->kind = kinds[i].kind;
    }
}

static bool value_walk(struct walk *w, struct rust_value value, struct distance distance);

static bool async_function_walk(struct walk *w, struct rust_value value, Dwarf_Die *part)
{
    Dwarf_Die member;
    struct rust_value state;
    if (w->out->frames == FUTURE_FRAMES || !variant_find(w, part, value.address, &member) ||
        !member_value(&member, value.address, &state) || !text_starts(name_of(&state.type), "Suspend"))
        return false;

    const bool has_awaited = rust_field(&state, "__awaitee");
    const struct replay_frame *frame = frame_of(w->futures, &value.type, &member, has_awaited ? &state.type : NULL);
    w->out->frame[w->out->frames++] = *frame;

    kind_note(w, frame->function);
    if (!w->has_leaf && has_awaited)
        value_walk(w, state, (struct distance){0});
    return true;
}

/* ---- what wraps them: Pin, Box, Timeout, Instrumented, join! ---- */

/* A `dyn Future` is {pointer, vtable}. The vtable is {drop, size, align, poll}, and poll takes a Pin<&mut Self>. */
static bool dynamic_walk(struct walk *w, uint64_t address, struct distance distance)
{
    const int memory = w->futures->memory;
    Dwarf_Die poll, self;
    struct rust_value pinned = {.address = address};
    if (!futures_function(w->futures, go_word(memory, go_word(memory, address + 8) + 24), &poll))
        return false;

    /* The parameter of an async function's body has no name. */
    return child_find(&poll, DW_TAG_formal_parameter, NULL, &self) && rust_type_of(&self, &pinned.type) &&
           text_starts(name_of(&pinned.type), "Pin<") && value_walk(w, pinned, distance);
}

static bool slice_walk(struct walk *w, struct rust_value slice, struct distance distance)
{
    struct rust_value data = slice, length = slice, element;
    if (!rust_field(&data, "data_ptr") || !rust_field(&length, "length") || !rust_type_of(&data.type, &element.type))
        return false;

    element.address = go_word(w->futures->memory, data.address);
    const uint64_t count = go_word(w->futures->memory, length.address);
    for (uint64_t i = 0; i < count && i < ELEMENTS_MOST;
         i++, element.address += (uint64_t)dwarf_bytesize(&element.type))
        if (value_walk(w, element, distance))
            return true;
    return false;
}

/* A future owns or borrows mutably what it polls. Shared references and raw pointers lead elsewhere. */
static bool is_exclusive(const char *pointer)
{
    return text_starts(pointer, "&mut ") || text_starts(pointer, "alloc::boxed::Box<");
}

static bool pointer_walk(struct walk *w, struct rust_value value, struct distance distance)
{
    const char *name = name_of(&value.type);
    if (distance.pointers++ == POINTERS_MOST)
        return false;
    if (dwarf_tag(&value.type) != DW_TAG_pointer_type) {
        const char *target = name + strcspn(name, *name == '&' ? " " : "<") + 1;
        if (*target == '[')
            return slice_walk(w, value, distance);
        return strstr(name, "dyn core::future::future::Future<") && dynamic_walk(w, value.address, distance);
    }

    struct rust_value target = {.address = go_word(w->futures->memory, value.address)};
    return target.address && rust_type_of(&value.type, &target.type) && value_walk(w, target, distance);
}

/* The closure of tokio::select! captures a mask of its disabled branches. */
static bool is_select(Dwarf_Die *type)
{
    Dwarf_Die member;
    return text_starts(name_of(type), "{closure_env#") && child_find(type, DW_TAG_member, "_ref__disabled", &member);
}

/* True if it has found what the value waits for. */
static bool value_walk(struct walk *w, struct rust_value value, struct distance distance)
{
    const char *name = name_of(&value.type);
    const int tag = dwarf_tag(&value.type);
    if (distance.depth++ == DEPTH_MOST || w->visits++ > VISITS_MOST)
        return false;
    if (is_exclusive(name))
        return pointer_walk(w, value, distance);
    if (tag != DW_TAG_structure_type && tag != DW_TAG_union_type)
        return false;

    Dwarf_Die child, member;
    struct rust_value inner;
    const bool is_enum = child_find(&value.type, DW_TAG_variant_part, NULL, &child);
    if (is_async_function(name))
        return is_enum && async_function_walk(w, value, &child);
    if (is_enum)
        return variant_find(w, &child, value.address, &member) && member_value(&member, value.address, &inner) &&
               value_walk(w, inner, distance);

    if (is_select(&value.type)) {
        w->out->kind = WAIT_SELECT;
        return w->has_leaf = true;
    }
    if (text_starts(name, "Timeout<") && rust_field(&value, "value")) {
        w->out->is_timed = true;
        return value_walk(w, value, distance);
    }
    kind_note(w, name);
    if (w->has_leaf || tag == DW_TAG_union_type) /* A union, such as MaybeUninit, may have no value. */
        return w->has_leaf;

    for (int end = dwarf_child(&value.type, &member); !end; end = dwarf_siblingof(&member, &member))
        if (member_value(&member, value.address, &inner) && value_walk(w, inner, distance))
            return true;
    return false;
}

bool future_read(struct futures *f, struct rust_value value, struct future_stack *out)
{
    struct walk w = {.futures = f, .out = out};
    out->frames = 0;
    out->kind = WAIT_OTHER;
    out->is_timed = false;
    value_walk(&w, value, (struct distance){0});
    return out->frames > 0;
}
