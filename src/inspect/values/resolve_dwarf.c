/* Places and variables from DWARF. */
#include <dwarf.h>
#include <fnmatch.h>
#include <stdlib.h>
#include <string.h>

#include "program/scopes.h"
#include "util/alloc.h"
#include "util/text.h"
#include "values/expr.h"
#include "values/go_line.h"
#include "values/resolve.h"

#define SCOPES_MOST 64
#define DEPTH_MOST 64

static bool unit_next(const struct debug_object *o, Dwarf_CU **cu, Dwarf_Die *unit)
{
    return !dwarf_get_units(o->dwarf, *cu, cu, NULL, NULL, unit, NULL);
}

static bool has_variable(const struct site *site, size_t first, const char *name)
{
    for (size_t i = first; i < site->variables; i++) {
        if (!strcmp(site->variable[i].name, name))
            return true;
    }
    return false;
}

static struct variable *variable_add(struct program *p, struct site *site, Dwarf_Die *die, const char *name)
{
    const bool is_escaped = *name == '&';
    struct variable *v = site_variable_add(site, name + is_escaped, strlen(name), type_of_dwarf(&p->types, die));
    v->where = BY_DWARF;
    v->is_escaped = is_escaped;
    v->die = *die;
    return v;
}

/* An optimized copy of a scope may leave out variables that its origin has. */
static void scope_add(struct program *p, struct site *site, Dwarf_Die *scope, uint64_t pc, int depth)
{
    Dwarf_Die child, origin;
    Dwarf_Attribute attribute;
    const size_t first = site->variables;
    const bool has_origin = dwarf_formref_die(dwarf_attr(scope, DW_AT_abstract_origin, &attribute), &origin);
    for (int copy = 0; copy <= has_origin; copy++) {
        for (int end = dwarf_child(copy ? &origin : scope, &child); !end; end = dwarf_siblingof(&child, &child)) {
            const int tag = dwarf_tag(&child);
            const char *name = tag == DW_TAG_variable || tag == DW_TAG_formal_parameter ? dwarf_diename(&child) : NULL;
            /* "_" is the first parameter without a name: the value that Rust drops, or the future that it polls. */
            const bool is_unnamed = !name && !copy && tag == DW_TAG_formal_parameter;
            if (is_unnamed && !has_variable(site, first, "_"))
                name = "_";
            if (name && (!copy || !has_variable(site, first, name)))
                variable_add(p, site, &child, name);
        }
    }
    for (int end = dwarf_child(scope, &child); !end && depth < DEPTH_MOST; end = dwarf_siblingof(&child, &child)) {
        if (dwarf_tag(&child) == DW_TAG_lexical_block && dwarf_haspc(&child, pc) > 0)
            scope_add(p, site, &child, pc, depth + 1);
    }
}

static bool frame_find(Dwarf_CFI *cfi, uint64_t pc, struct site *site)
{
    Dwarf_Frame *frame;
    Dwarf_Op *op;
    size_t count;
    if (!cfi || dwarf_cfi_addrframe(cfi, pc, &frame))
        return false;
    const bool is_plain =
        !dwarf_frame_cfa(frame, &op, &count) && count == 1 && op->atom == DW_OP_bregx && op->number < REPLAY_REGISTERS;
    if (is_plain) {
        site->base_register = (unsigned)op->number;
        site->base_offset = (int64_t)op->number2;
    }
    free(frame);
    return is_plain;
}

/* `scope` holds the functions around the address, the innermost first. */
static struct site *site_make(struct program *p, const struct debug_object *o, uint64_t pc, Dwarf_Die *scope,
                              size_t scopes, struct sites *out)
{
    struct site *site = site_add(out, pc + o->base);
    site->object = o;
    site->function = scope[scopes - 1];
    if (!frame_find(dwarf_getcfi(o->dwarf), pc, site) && !frame_find(o->unwind, pc, site))
        site->base_register = REPLAY_REGISTERS;
    while (scopes) {
        site->first_own = site->variables;
        scope_add(p, site, &scope[--scopes], pc, 0);
        for (size_t i = site->first_own; i < site->variables; i++)
            site->variable[i].function = dwarf_diename(&scope[scopes]);
    }
    return site;
}

/* ---- lines ---- */

static bool is_file(const char *path, const char *file)
{
    return path && text_ends_path(path, file);
}

static bool unit_has_file(Dwarf_Die *unit, const char *file)
{
    Dwarf_Files *files;
    size_t count;
    for (size_t i = 0; !dwarf_getsrcfiles(unit, &files, &count) && i < count; i++) {
        if (is_file(dwarf_filesrc(files, i, NULL, NULL), file))
            return true;
    }
    return false;
}

struct line_start {
    void *owner; /* the function, or its inlined copy */
    uint64_t pc;
    int gap; /* to the line before it in the code */
};

static void start_offer(struct line_start **start, size_t *count, struct line_start found)
{
    size_t i = 0;
    while (i < *count && (*start)[i].owner != found.owner)
        i++;
    if (i == *count)
        *ARRAY_ADD(*start, *count) = found;
    else if (found.gap < (*start)[i].gap)
        (*start)[i] = found;
}

/* The lowest address of a line may belong to its middle, or to a rare path. So the start is the statement that follows
 * the nearest line above it. */
static void unit_lines(struct program *p, const struct debug_object *o, Dwarf_Die *unit, const char *file, int line,
                       struct sites *out)
{
    struct line_start *start = NULL;
    Dwarf_Die scope[SCOPES_MOST];
    Dwarf_Lines *lines;
    size_t rows, starts = 0;
    int previous = 0;
    for (size_t i = 0; !dwarf_getsrclines(unit, &lines, &rows) && i < rows; i++) {
        Dwarf_Line *row = dwarf_onesrcline(lines, i);
        Dwarf_Addr pc;
        bool is_statement;
        int number;
        if (dwarf_linebeginstatement(row, &is_statement) || !is_statement || dwarf_lineno(row, &number) ||
            dwarf_lineaddr(row, &pc) || !is_file(dwarf_linesrc(row, NULL, NULL), file))
            continue;
        if (number == line && scopes_find(unit, pc, scope, SCOPES_MOST))
            start_offer(&start, &starts,
                        (struct line_start){scope->addr, pc, previous < line ? line - previous : INT32_MAX});
        previous = number;
    }
    for (size_t i = 0; i < starts; i++) {
        const uint64_t pc = go_line_start(p->go, start[i].pc + o->base) - o->base;
        go_locations_check(p->go, site_make(p, o, pc, scope, scopes_find(unit, start[i].pc, scope, SCOPES_MOST), out));
    }
    free(start);
}

void resolve_dwarf_line(struct program *p, const char *file, unsigned line, struct sites *out)
{
    Dwarf_Die unit;
    for (size_t i = 0; i < p->objects; i++) {
        for (Dwarf_CU *cu = NULL; unit_next(&p->object[i], &cu, &unit);) {
            if (unit_has_file(&unit, file))
                unit_lines(p, &p->object[i], &unit, file, (int)line, out);
        }
    }
}

void resolve_dwarf_address(struct program *p, uint64_t address, struct sites *out)
{
    Dwarf_Die unit, scope[SCOPES_MOST];
    for (const struct debug_object *o = p->object; o < p->object + p->objects; o++) {
        for (Dwarf_CU *cu = NULL; unit_next(o, &cu, &unit);) {
            const uint64_t pc = address - o->base;
            const size_t scopes = dwarf_haspc(&unit, pc) > 0 ? scopes_find(&unit, pc, scope, SCOPES_MOST) : 0;
            if (scopes) {
                go_locations_check(p->go, site_make(p, o, pc, scope, scopes, out));
                return;
            }
        }
    }
}

void resolve_dwarf_near(struct program *p, const struct site *near, uint64_t address, struct sites *out)
{
    Dwarf_Die function = near->function, scope[SCOPES_MOST];
    const uint64_t pc = address - near->object->base;
    const size_t inlined = scopes_find(&function, pc, scope, SCOPES_MOST - 1);
    scope[inlined] = function;
    go_locations_check(p->go, site_make(p, near->object, pc, scope, inlined + 1, out));
}

/* ---- functions and globals ---- */

struct static_variable {
    struct value value; /* without a type if there is none */
    const Dwarf_CU *unit;
    Dwarf_Word constant; /* of an enumerator */
};

struct search {
    struct program *program;
    const struct debug_object *object;
    Dwarf_Die unit;
    const char *wanted;
    void (*see)(struct search *s, Dwarf_Die *die, const char *name);
    bool enters_functions; /* to see the calls that were inlined there */
    bool sees_enumerations;
    struct sites *out;
    struct site *site;
    struct static_variable *variable; /* Its unit is the preferred one. */
    const char ***names;
    size_t *count;
};

static void enumerator_find(Dwarf_Die *type, const char *name, struct static_variable *found)
{
    Dwarf_Die child;
    Dwarf_Attribute attribute;
    for (int end = dwarf_child(type, &child); !end && !found->value.type; end = dwarf_siblingof(&child, &child)) {
        if (!text_is(dwarf_diename(&child) ?: "", name))
            continue;
        if (!dwarf_formudata(dwarf_attr(&child, DW_AT_const_value, &attribute), &found->constant))
            found->value = (struct value){&type_int, .bytes = (const uint8_t *)&found->constant};
    }
}

static void search_below(struct search *s, Dwarf_Die *parent, int depth)
{
    Dwarf_Die child;
    for (int end = dwarf_child(parent, &child); !end && depth < DEPTH_MOST; end = dwarf_siblingof(&child, &child)) {
        const int tag = dwarf_tag(&child);
        const bool is_inlined = tag == DW_TAG_inlined_subroutine;
        const char *name =
            tag == DW_TAG_subprogram || tag == DW_TAG_variable || is_inlined ? dwarf_diename(&child) : NULL;
        if (name)
            s->see(s, &child, name);
        if (tag == DW_TAG_enumeration_type && s->sees_enumerations)
            s->see(s, &child, "");
        const bool has_code = tag == DW_TAG_subprogram || tag == DW_TAG_lexical_block || is_inlined;
        if (tag == DW_TAG_namespace || (has_code && s->enters_functions))
            search_below(s, &child, depth + 1);
    }
}

static void search_all(struct search *s)
{
    Dwarf_Die body;
    for (size_t i = 0; i < s->program->objects; i++) {
        s->object = &s->program->object[i];
        for (Dwarf_CU *cu = NULL; unit_next(s->object, &cu, &s->unit);) {
            if (scopes_body(&s->unit, &body))
                search_below(s, &body, 0);
        }
    }
}

static void global_add(struct search *s, Dwarf_Die *die, const char *name)
{
    const char *dot = strrchr(name, '.');
    struct program *p = s->program;
    *ARRAY_ADD(p->global, p->globals) = (struct dwarf_global){map_text_key(dot ? dot + 1 : name), s->object, die->addr};
}

static void see_any_global(struct search *s, Dwarf_Die *die, const char *name)
{
    Dwarf_Die child;
    if (dwarf_tag(die) == DW_TAG_variable)
        global_add(s, die, name);
    if (dwarf_tag(die) != DW_TAG_enumeration_type)
        return;
    for (int end = dwarf_child(die, &child); !end; end = dwarf_siblingof(&child, &child))
        global_add(s, die, dwarf_diename(&child) ?: "");
}

/* Sees the globals that may have the wanted name. A pass over all DWARF takes a second in a large program, and the dry
 * run of each process asks for dozens of names. */
static void search_globals(struct search *s)
{
    struct program *p = s->program;
    if (!p->has_listed_globals)
        search_all(&(struct search){.program = p, .see = see_any_global, .sees_enumerations = true});
    p->has_listed_globals = true;

    const uint64_t key = map_text_key(s->wanted);
    for (const struct dwarf_global *g = p->global; g < p->global + p->globals; g++) {
        Dwarf_Die die;
        s->object = g->object;
        if (g->key == key && dwarf_die_addr_die(g->object->dwarf, g->address, &die))
            s->see(s, &die, dwarf_diename(&die) ?: "");
    }
}

/* What follows the last "::" outside a template's arguments. */
static const char *own_name(const char *pattern)
{
    const char *own = pattern;
    int depth = 0;
    for (const char *at = pattern; *at; at++) {
        depth += (*at == '<') - (*at == '>');
        own = *at == ':' && !depth ? at + 1 : own;
    }
    return own;
}

/* "Node::vote" matches a function `vote` whose mangled name has "4Node4vote" in it. */
static bool is_named(Dwarf_Die *function, const char *name, const char *pattern)
{
    const char *own = own_name(pattern), *last = own > pattern ? own - 1 : NULL;
    if (name[strcspn(name, ".<")] == '.')
        return go_name_matches(name, pattern, NULL);
    char *plain = xstrndup(name, strcspn(name, "<")); /* A template's name has its arguments. */
    const bool fits = !fnmatch(own, name, 0) || !fnmatch(own, plain, 0);
    free(plain);
    if (!fits)
        return false;
    Dwarf_Attribute attribute;
    const char *mangled = last ? dwarf_formstring(dwarf_attr_integrate(function, DW_AT_linkage_name, &attribute)) : "";
    return mangled && (!last || symbol_has_path(mangled, pattern, (size_t)(last - pattern)));
}

bool dwarf_is_in_frame(Dwarf_Die *parameter)
{
    Dwarf_Attribute attribute;
    Dwarf_Op *op;
    size_t count;
    return dwarf_attr(parameter, DW_AT_location, &attribute) && !dwarf_getlocation(&attribute, &op, &count) && count &&
           op->atom == DW_OP_fbreg;
}

static bool is_located_later(Dwarf_Die *parameter, uint64_t entry)
{
    Dwarf_Attribute attribute;
    Dwarf_Op *op;
    size_t count;
    return dwarf_attr(parameter, DW_AT_location, &attribute) &&
           !dwarf_getlocation_addr(&attribute, entry, &op, &count, 1);
}

/* Unoptimized code keeps the arguments in its frame, which is valid only after the prologue. Rust passes a large value
 * by its address, and also describes that only from there on. */
static bool needs_prologue(Dwarf_Die *function, uint64_t entry)
{
    Dwarf_Die child;
    size_t parameters = 0;
    for (int end = dwarf_child(function, &child); !end; end = dwarf_siblingof(&child, &child)) {
        if (dwarf_tag(&child) != DW_TAG_formal_parameter)
            continue;
        if (dwarf_is_in_frame(&child) || (!parameters && is_located_later(&child, entry)))
            return true;
        parameters++;
    }
    return false;
}

/* If no row marks the end, it is the first one with a line. The loop that touches a large frame's pages has none. */
static uint64_t prologue_end(Dwarf_Die *unit, Dwarf_Die *function, uint64_t entry)
{
    Dwarf_Lines *lines;
    size_t rows;
    uint64_t second = 0;
    for (size_t i = 0; !dwarf_getsrclines(unit, &lines, &rows) && i < rows; i++) {
        Dwarf_Line *row = dwarf_onesrcline(lines, i);
        Dwarf_Addr pc;
        bool is_end = false;
        int line;
        if (dwarf_lineaddr(row, &pc) || pc <= entry)
            continue;
        if (dwarf_haspc(function, pc) <= 0)
            break;
        if (!dwarf_lineprologueend(row, &is_end) && is_end)
            return pc;
        if (!second && !dwarf_lineno(row, &line) && line)
            second = pc;
    }
    return second ? second : entry;
}

static void function_add(struct search *s, Dwarf_Die *die)
{
    Dwarf_Die scope[SCOPES_MOST];
    Dwarf_Addr pc = 0, base, end;
    const bool is_inlined = dwarf_tag(die) == DW_TAG_inlined_subroutine;
    if ((dwarf_entrypc(die, &pc) && dwarf_ranges(die, 0, &base, &pc, &end) <= 0) || !pc)
        return;
    if (!is_inlined && (s->program->go || needs_prologue(die, pc)))
        pc = prologue_end(&s->unit, die, pc);

    size_t scopes = is_inlined ? scopes_find(&s->unit, pc, scope, SCOPES_MOST) : 0, own = 0;
    while (own < scopes && scope[own].addr != die->addr)
        own++;
    if (own == scopes) { /* It has its own frame, or the entry of its copy lies outside its ranges. */
        own = 0;
        scope[1] = scope[scopes ? scopes - 1 : 0];
        scope[0] = *die;
        scopes = scopes ? 2 : 1;
    }
    struct site *site = site_make(s->program, s->object, pc, scope + own, scopes - own, s->out);
    struct type *result = type_ready(type_of_dwarf(&s->program->types, die));
    if (is_inlined)
        site->inlined = *die;
    site->can_return = !is_inlined && site->base_register < REPLAY_REGISTERS;
    if (result->size <= 8 && result->kind != TYPE_OPAQUE && result->kind <= TYPE_POINTER) {
        struct variable *v = site_variable_add(site, "result", 6, result);
        v->is_result = true;
        v->piece[v->pieces++] =
            (struct variable_piece){result->kind == TYPE_FLOAT ? XMM0 : RAX, (uint8_t)result->size, 0};
    }
}

void resolve_dwarf_die(struct program *p, const struct debug_object *o, Dwarf_Die function, struct sites *out)
{
    struct search s = {.program = p, .object = o, .out = out};
    if (dwarf_diecu(&function, &s.unit, NULL, NULL))
        function_add(&s, &function);
}

static void see_function(struct search *s, Dwarf_Die *die, const char *name)
{
    struct program *p = s->program;
    if (dwarf_tag(die) != DW_TAG_variable && (dwarf_hasattr(die, DW_AT_low_pc) || dwarf_hasattr(die, DW_AT_ranges)))
        *ARRAY_ADD(p->function, p->functions) = (struct dwarf_function){name, s->object, die->addr};
}

/* A pass over the DWARF of a large program takes seconds, and a probe file has dozens of places. */
static void functions_add(struct program *p, const char *pattern, struct sites *out)
{
    struct search s = {.program = p, .out = out};
    const char *own = own_name(pattern);
    const size_t literal = strcspn(own, "*?[\\");
    for (size_t i = 0, count = dwarf_functions_list(p); i < count; i++) {
        const struct dwarf_function *f = &p->function[i];
        Dwarf_Die die;
        const bool may_be_of_go = strchr(f->name, '.') != NULL;
        if (!may_be_of_go && strncmp(own, f->name, literal) != 0)
            continue;
        s.object = f->object;
        if (dwarf_die_addr_die(f->object->dwarf, f->address, &die) && is_named(&die, f->name, pattern) &&
            dwarf_diecu(&die, &s.unit, NULL, NULL))
            function_add(&s, &die);
    }
}

/* Rust 1.100 drops a value with drop_glue. Its drop_in_place is a wrapper that only explicit calls go through. */
void resolve_dwarf_function(struct program *p, const char *pattern, struct sites *out)
{
    const size_t before = out->count;
    const char *drop = strstr(pattern, "drop_in_place");
    if (drop) {
        char *glue = xasprintf("%.*sdrop_glue%s", (int)(drop - pattern), pattern, drop + strlen("drop_in_place"));
        functions_add(p, glue, out);
        free(glue);
    }
    if (out->count == before)
        functions_add(p, pattern, out);
}

/* The copy may lack parameters, or list them in another order than its origin does. */
void dwarf_parameters_rename(struct site *site, const char *signature)
{
    Dwarf_Attribute attribute;
    Dwarf_Die origin = site->function, child;
    if (site->inlined.addr &&
        !dwarf_formref_die(dwarf_attr(&site->inlined, DW_AT_abstract_origin, &attribute), &origin))
        return;

    const size_t first_renamed = site->variables;
    for (int end = dwarf_child(&origin, &child); !end && *signature && *signature != ')';
         end = dwarf_siblingof(&child, &child)) {
        const char *name = dwarf_tag(&child) == DW_TAG_formal_parameter ? dwarf_diename(&child) : NULL;
        if (!name)
            continue;
        signature += 1 + strspn(signature + 1, " ");
        for (size_t i = site->first_own; i < first_renamed; i++) {
            struct variable copy = site->variable[i];
            if (strcmp(copy.name, name) != 0 || copy.is_result)
                continue;
            copy.name = xstrndup(signature, expr_name_length(signature));
            *ARRAY_ADD(site->variable, site->variables) = copy;
        }
        for (int depth = 0; *signature && (depth || (*signature != ',' && *signature != ')')); signature++)
            depth += (*signature == '(') - (*signature == ')');
    }
    if (site->variables > first_renamed)
        site->first_own = first_renamed;
}

bool dwarf_sites_cover(const struct sites *s, uint64_t address)
{
    for (size_t i = 0; i < s->count; i++) {
        Dwarf_Die function = s->site[i].inlined.addr ? s->site[i].inlined : s->site[i].function;
        if (s->site[i].object && dwarf_haspc(&function, address - s->site[i].object->base) > 0)
            return true;
    }
    return false;
}

bool dwarf_site_is_rust(const struct site *site)
{
    Dwarf_Die function = site->function;
    Dwarf_Die unit;
    return site->object && dwarf_diecu(&function, &unit, NULL, NULL) && dwarf_srclang(&unit) == DW_LANG_Rust;
}

static bool is_static(Dwarf_Die *variable)
{
    Dwarf_Attribute attribute;
    Dwarf_Op *op;
    size_t count;
    return location_attribute(variable, DW_AT_location, &attribute) && !dwarf_getlocation(&attribute, &op, &count) &&
           count == 1 && (op->atom == DW_OP_addr || op->atom == DW_OP_addrx);
}

static void see_static(struct search *s, Dwarf_Die *die, const char *name)
{
    const char *dot = strrchr(name, '.');
    if (dwarf_tag(die) == DW_TAG_variable && is_static(die))
        variable_add(s->program, s->site + (s->object - s->program->object), die, dot ? dot + 1 : name)->is_global =
            true;
}

void resolve_dwarf_globals(struct program *p, struct sites *out)
{
    for (size_t i = 0; i < p->objects; i++)
        site_add(out, p->object[i].base)->object = &p->object[i];
    if (p->objects)
        search_all(&(struct search){.program = p, .see = see_static, .site = out->site + out->count - p->objects});
}

static void see_named_static(struct search *s, Dwarf_Die *die, const char *name)
{
    struct static_variable *found = s->variable;
    if (dwarf_tag(die) == DW_TAG_enumeration_type)
        enumerator_find(die, s->wanted, found);
    if (dwarf_tag(die) != DW_TAG_variable || !text_is(name, s->wanted) || !is_static(die))
        return;
    if (found->value.address && die->cu != found->unit)
        return;

    const struct site site = {s->object->base, .object = s->object};
    const struct variable v = {.type = type_defined(type_of_dwarf(&s->program->types, die)), BY_DWARF, .die = *die};
    struct variable_home home[VARIABLE_PIECES];
    if (variable_homes(&site, &v, home) != 1)
        return;
    found->value = value_at(v.type, (uint64_t)home->offset);
    found->unit = found->unit ?: die->cu;
}

static const struct static_variable *static_find(struct program *p, const char *name, const Dwarf_CU *unit)
{
    const uint64_t key = map_pair_key((uintptr_t)unit, map_text_key(name));
    struct static_variable *v = map_get(&p->statics, key);
    if (v)
        return v;

    v = xmemdup(&(struct static_variable){.unit = unit}, sizeof *v);
    map_put(&p->statics, key, v);
    program_read_dwarf(p);
    search_globals(&(struct search){.program = p, .wanted = name, .see = see_named_static, .variable = v});
    return v;
}

bool dwarf_static_find(struct program *p, const char *name, const char *beside, struct value *out)
{
    *out = static_find(p, name, static_find(p, beside, NULL)->unit)->value;
    return out->type != NULL;
}

static void see_name(struct search *s, Dwarf_Die *die, const char *name)
{
    if (dwarf_tag(die) == DW_TAG_subprogram && !dwarf_hasattr(die, DW_AT_declaration))
        *ARRAY_ADD(*s->names, *s->count) = name;
}

void dwarf_function_names(struct program *p, const char ***names, size_t *count)
{
    search_all(&(struct search){.program = p, .see = see_name, .names = names, .count = count});
}

/* Go names a global with its package, which must be the function's. Of C's statics, the unit's own wins. */
static void see_global(struct search *s, Dwarf_Die *die, const char *name)
{
    const char *dot = strrchr(name, '.');
    if (dwarf_tag(die) != DW_TAG_variable || s->object != s->site->object || strcmp(dot ? dot + 1 : name, s->wanted) ||
        !dwarf_hasattr(die, DW_AT_location))
        return;
    const char *function = dwarf_diename(&s->site->function);
    if (dot && (!function || strncmp(function, name, (size_t)(dot - name) + 1) != 0))
        return;
    if (!has_variable(s->site, 0, s->wanted) || die->cu == s->site->function.cu)
        variable_add(s->program, s->site, die, s->wanted)->is_global = true;
}

bool dwarf_global_find(struct program *p, struct site *site, const char *name)
{
    /* The first search takes a second in a large program. Rust writes the names of statics in capitals. */
    const bool may_be_global = !dwarf_site_is_rust(site) || !strpbrk(name, "abcdefghijklmnopqrstuvwxyz");
    if (site->object && may_be_global)
        search_globals(&(struct search){.program = p, .wanted = name, .see = see_global, .site = site});
    return has_variable(site, 0, name);
}

bool dwarf_go_signature(struct program *p, uint64_t entry, struct site *site)
{
    const struct debug_object *o = p->objects ? &p->object[0] : NULL;
    Dwarf_Die unit, child, scope[SCOPES_MOST];
    Dwarf_Attribute attribute;
    size_t scopes = 0;
    for (Dwarf_CU *cu = NULL; o && !scopes && unit_next(o, &cu, &unit);)
        scopes = dwarf_haspc(&unit, entry - o->base) > 0 ? scopes_find(&unit, entry - o->base, scope, SCOPES_MOST) : 0;
    if (!scopes)
        return false;

    site->object = o;
    site->function = scope[scopes - 1];
    const char *previous = "";
    for (int end = dwarf_child(&site->function, &child); !end; end = dwarf_siblingof(&child, &child)) {
        const char *name = dwarf_diename(&child) ? dwarf_diename(&child) : "_";
        bool is_result = false;
        if (dwarf_tag(&child) != DW_TAG_formal_parameter)
            continue;
        dwarf_formflag(dwarf_attr_integrate(&child, DW_AT_variable_parameter, &attribute), &is_result);
        if (*name == '~' && !strcmp(name, previous)) /* In a function with `defer`, Go lists a result twice. */
            continue;
        previous = name;
        name = *name == '~' && is_result && !has_variable(site, 0, "result") ? "result" : name;
        struct type *type = type_ready(type_of_dwarf(&p->types, &child));
        site_variable_add(site, name, strlen(name), type)->is_result = is_result;
    }
    return true;
}

struct type *dwarf_first_parameter(struct program *p, Dwarf_Die *function)
{
    Dwarf_Die child;
    for (int end = dwarf_child(function, &child); !end; end = dwarf_siblingof(&child, &child)) {
        if (dwarf_tag(&child) == DW_TAG_formal_parameter)
            return type_of_dwarf(&p->types, &child);
    }
    return NULL;
}

size_t dwarf_functions_list(struct program *p)
{
    if (!p->functions)
        search_all(&(struct search){.program = p, .see = see_function, .enters_functions = true});
    return p->functions;
}
