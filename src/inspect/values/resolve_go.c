/* Places in a Go program, from its function table and its machine code. Neither needs DWARF. */
#include <stdlib.h>
#include <string.h>

#include "trace/slow.h"
#include "util/alloc.h"
#include "util/bytes.h"
#include "util/text.h"
#include "values/resolve.h"

#define CALL 0xe8
#define JUMP 0xe9
#define CALL_SIZE 5
#define ARGUMENT_SIZE_AT 4   /* in a function's record */
#define FIRST_CAPTURED_AT 8  /* in a closure */
#define UNLOCK_WINDOW 16     /* bytes from `lock xadd` to the test of its result */
#define ALLOCATION_WINDOW 32 /* bytes from loading a type to the call that allocates it */

/* A star is a wildcard, except in "(*". */
static bool glob(const char *pattern, const char *name, char previous)
{
    for (; *pattern != '*' || previous == '('; previous = *pattern++, name++) {
        if (*name == '[' && *pattern != '[' && strchr(name, ']')) /* the type arguments of a generic */
            name = strrchr(name, ']') + 1;
        if (*pattern != *name)
            return false;
        if (!*name)
            return true;
    }
    do {
        const bool may_go_on = *name == pattern[1] || *name == '[' || pattern[1] == '*';
        if (may_go_on && glob(pattern + 1, name, '*'))
            return true;
    } while (*name++);
    return false;
}

/* The last bytes of a name, as far as they follow its type arguments. */
struct ending {
    uint32_t bytes, mask;
};

struct go_name {
    const char *text;
    const char *wrapped; /* see wrapped_name */
    struct ending ending, wrapped_ending;
};

static struct ending ending_of(const char *text)
{
    const size_t length = strlen(text);
    struct ending e = {0};
    for (size_t i = 0; i < sizeof e.bytes && i < length && text[length - 1 - i] != ']'; i++) {
        e.bytes |= (uint32_t)(uint8_t)text[length - 1 - i] << 8 * i;
        e.mask |= (uint32_t)UINT8_MAX << 8 * i;
    }
    return e;
}

static struct ending pattern_ending(const char *pattern)
{
    const char *star = strrchr(pattern, '*');
    return ending_of(star ? star + 1 : pattern);
}

static bool ignores_endings; /* by DRD_SLOW; names_list sets it */

/* Most names end differently. A large program has half a million of them, and each place looks at all. */
static bool may_end_alike(struct ending a, struct ending b)
{
    return ignores_endings || !((a.bytes ^ b.bytes) & a.mask & b.mask);
}

bool go_name_matches(const char *name, const char *pattern, const char *package)
{
    if (!may_end_alike(ending_of(name), pattern_ending(pattern)))
        return false;
    if (glob(pattern, name, 0))
        return true;
    if (package) {
        const size_t length = strlen(package);
        return !strncmp(name, package, length) && name[length] == '.' && glob(pattern, name + length + 1, 0);
    }
    for (const char *at = name; (at = strpbrk(at, "./")) != NULL;) {
        if (glob(pattern, ++at, 0))
            return true;
    }
    return false;
}

static char *package_of(const char *function)
{
    const char *start = function;
    for (const char *at = function; *at && *at != '(' && *at != '['; at++)
        start = *at == '/' ? at : start;
    return xstrndup(function, (size_t)(start - function) + strcspn(start, "."));
}

static bool size_fits(const struct program *p, const struct pclntab_function *f, uint64_t size)
{
    const struct pclntab *t = &p->go->table;
    return f->record + ARGUMENT_SIZE_AT + 4 <= t->size && le32(t->bytes + f->record + ARGUMENT_SIZE_AT) == size;
}

static void variables_drop(struct site *site)
{
    while (site->variables)
        free(site->variable[--site->variables].name);
}

static void site_drop_last(struct sites *s)
{
    struct site *site = &s->site[--s->count];
    variables_drop(site);
    free(site->variable);
}

/* The signature is the user's, or DWARF's, or the source file's. The size of the arguments must confirm it. */
static bool variables_find(struct program *p, const struct pclntab_function *f, const char *signature,
                           const char *package, struct site *site)
{
    bool is_open = false;
    if (signature) {
        bool is_read = go_signature_read(p, signature, package, site, &is_open);
        const bool is_generic = strchr(pclntab_name(&p->go->table, f), '[') != NULL; /* It has a hidden argument. */
        return is_read && (size_fits(p, f, go_abi_assign(site)) || (is_open && !is_generic));
    }
    program_read_dwarf(p);
    if (dwarf_go_signature(p, f->entry, site) && size_fits(p, f, go_abi_assign(site)))
        return true;
    variables_drop(site);
    if (p->objects)
        return false;

    char *written = go_signature_of_source(p, f);
    const bool is_whole = written && go_signature_read(p, written, package, site, &is_open);
    if (!size_fits(p, f, go_abi_assign(site)) && is_whole)
        variables_drop(site);
    site->is_opaque = !is_whole || !site->variables;
    free(written);
    return true;
}

void resolve_go_entry(struct program *p, const struct pclntab_function *f, struct site *site)
{
    char *package = package_of(pclntab_name(&p->go->table, f));
    variables_find(p, f, NULL, package, site);
    free(package);
}

static void site_place(struct program *p, const struct pclntab_function *f, uint64_t call, const char *signature,
                       const char *package, struct sites *out)
{
    char *own = package ? NULL : package_of(pclntab_name(&p->go->table, f));
    struct site *site = site_add(out, call ? call : pclntab_body(&p->go->table, f));
    site->is_call = call != 0;
    site->can_return = true;
    site->base_offset = call ? 0 : pclntab_frame(&p->go->table, f, site->address) + 8;
    if (!variables_find(p, f, signature, package ? package : own, site))
        site_drop_last(out);
    free(own);
}

/* Finds a call or jump to the very start of a function. Other bytes are most unlikely to look like one. */
static bool callee_at(const struct program *p, const uint8_t *code, uint64_t address, struct pclntab_function *callee)
{
    if (*code != CALL && *code != JUMP)
        return false;
    const uint64_t target = address + CALL_SIZE + (uint64_t)(int64_t)(int32_t)le32(code + 1);
    return pclntab_find(&p->go->table, target, callee) && callee->entry == target;
}

/* Since Go 1.22 the call of a `go` or `defer` statement can be inlined into the wrapper that the compiler makes for the
 * statement. Returns the name of that function, or NULL. */
static const char *wrapped_name(const struct program *p, const struct pclntab_function *f)
{
    const struct pclntab *table = &p->go->table;
    const char *last = strrchr(pclntab_name(table, f), '.');
    if (!last || (strncmp(last, ".gowrap", 7) != 0 && strncmp(last, ".deferwrap", 10) != 0))
        return NULL;

    uint64_t call;
    const uint64_t tree = pclntab_tree(table, f, p->go->trees);
    const uint8_t *outermost = tree ? go_bytes(p->go, tree, PCLNTAB_CALL) : NULL;
    return outermost ? pclntab_called(table, f, outermost, &call) : NULL;
}

/* The wrapper is a closure, and the receiver is its first captured variable. Other arguments are captured only if they
 * are not constant, so a signature that names them does not fit. */
static void wrapper_site_place(struct program *p, const struct pclntab_function *f, const char *signature,
                               const char *package, struct sites *out)
{
    const char *method = wrapped_name(p, f);
    char *own = package_of(method);
    struct site *site = site_add(out, pclntab_body(&p->go->table, f));
    bool is_open;
    const bool is_read = go_signature_read(p, signature, package ? package : own, site, &is_open);
    free(own);
    if (!is_read || site->variables != 1 || site->variable->is_result || !strstr(method, ".(*")) {
        site_drop_last(out);
        return;
    }

    struct variable *receiver = site->variable;
    receiver->type = type_pointer_to(&p->types, receiver->type);
    receiver->is_escaped = true;
    receiver->piece[receiver->pieces++] = (struct variable_piece){RDX, 8, 0};
    receiver->offset = FIRST_CAPTURED_AT;
    site->can_return = true;
    site->base_offset = pclntab_frame(&p->go->table, f, site->address) + 8;
}

static const struct go_name *names_list(struct program *p)
{
    const struct pclntab *table = &p->go->table;
    if (p->go_name)
        return p->go_name;

    ignores_endings = slow_is_chosen(getenv(SLOW_VARIABLE), "names");
    p->go_name = xcalloc(table->functions + 1, sizeof *p->go_name);
    struct pclntab_function f;
    for (uint64_t i = 0; pclntab_function_at(table, i, &f); i++) {
        const char *text = pclntab_name(table, &f);
        const char *wrapped = wrapped_name(p, &f);
        p->go_name[i] = (struct go_name){text, wrapped, ending_of(text), ending_of(wrapped ? wrapped : "")};
    }
    return p->go_name;
}

static bool is_match_inside(const char *name, const char *pattern, const char *package, size_t package_length)
{
    if (package && (*name != *package || strncmp(name, package, package_length) != 0 || name[package_length] != '.'))
        return false;
    return go_name_matches(name, pattern, package);
}

/* The code of the next function from *i on that matches; NULL after the last. */
static const uint8_t *function_next(struct program *p, uint64_t *i, const char *pattern, const char *package,
                                    struct pclntab_function *f)
{
    const struct ending ending = pattern_ending(pattern);
    const size_t length = package ? strlen(package) : 0;
    for (const struct go_name *name = names_list(p) + *i; name->text; name++) {
        ++*i;
        const bool is_match =
            (may_end_alike(name->ending, ending) && is_match_inside(name->text, pattern, package, length)) ||
            (name->wrapped && is_match_inside(name->wrapped, pattern, package, length));
        if (!is_match || !pclntab_function_at(&p->go->table, *i - 1, f))
            continue;
        const uint8_t *code = go_bytes(p->go, f->entry, f->end - f->entry);
        if (code)
            return code;
    }
    return NULL;
}

static bool is_wrapper(const struct program *p, const struct pclntab_function *f)
{
    unsigned line;
    const char *file = pclntab_line(&p->go->table, f, f->entry, &line);
    return file && !strcmp(file, "<autogenerated>");
}

/* A wildcard for methods does not mean their closures and method values, which have other arguments. */
static bool is_closure_of(const char *name, const char *pattern)
{
    const size_t length = strlen(pattern);
    const char *method = strstr(name, ").");
    return method && length > 3 && !strcmp(pattern + length - 3, ").*") && strpbrk(method + 2, ".-");
}

void resolve_go_function(struct program *p, const char *name, const char *signature, const char *package,
                         const char *caller, struct sites *out)
{
    const struct pclntab *table = &p->go->table;
    struct pclntab_function f, callee;
    const uint8_t *code;
    const struct go_name *all = names_list(p);
    const struct ending ending = pattern_ending(name);
    for (uint64_t i = 0; !caller && all[i].text; i++) {
        const char *own = all[i].text, *wrapped = signature ? all[i].wrapped : NULL;
        const bool is_own_match = may_end_alike(all[i].ending, ending) && go_name_matches(own, name, package);
        const bool is_wrapped_match =
            wrapped && may_end_alike(all[i].wrapped_ending, ending) && go_name_matches(wrapped, name, package);
        if ((!is_own_match && !is_wrapped_match) || !pclntab_function_at(table, i, &f))
            continue;

        /* A probe file may mean a wrapper: it is the method that an interface calls. */
        if (is_own_match && (package || !is_wrapper(p, &f)) && !(signature && is_closure_of(own, name)))
            site_place(p, &f, 0, signature, package, out);
        if (is_wrapped_match && !is_closure_of(wrapped, name))
            wrapper_site_place(p, &f, signature, package, out);
    }
    for (uint64_t i = 0; caller && (code = function_next(p, &i, caller, package, &f)) != NULL;) {
        for (uint64_t at = 0; at + CALL_SIZE <= f.end - f.entry; at++) {
            if (code[at] == CALL && callee_at(p, code + at, f.entry + at, &callee) &&
                go_name_matches(pclntab_name(table, &callee), name, package))
                site_place(p, &callee, f.entry + at, signature, package, out);
        }
    }
}

void resolve_go_inlined(struct program *p, const char *name, struct sites *out)
{
    const struct pclntab *table = &p->go->table;
    struct pclntab_function f;
    for (uint64_t i = 0; pclntab_function_at(table, i, &f); i++) {
        const uint64_t tree = pclntab_tree(table, &f, p->go->trees);
        const uint32_t calls = tree && !is_wrapper(p, &f) ? pclntab_calls(table, &f) : 0;
        const bool has_wrapper_site = calls && wrapped_name(p, &f) && sites_have(out, pclntab_body(table, &f));
        for (uint32_t n = has_wrapper_site; n < calls; n++) {
            uint64_t call;
            const uint8_t *record = go_bytes(p->go, pclntab_call_number(table, tree, n), PCLNTAB_CALL);
            if (!record)
                break;
            if (go_name_matches(pclntab_called(table, &f, record, &call), name, NULL) && call < f.end)
                site_add(out, call)->is_opaque = true;
        }
    }
}

static void pointer_site_add(struct sites *out, uint64_t address, const char *name, struct type *type, unsigned reg,
                             int64_t offset)
{
    struct variable *v = site_variable_add(site_add(out, address), name, strlen(name), type);
    v->piece[v->pieces++] = (struct variable_piece){(uint8_t)reg, 8, 0};
    v->offset = offset;
}

/* Other packages have mutexes too, such as those that detect deadlocks. */
static bool is_unlock(const char *name)
{
    return glob("*.(*Mutex).Unlock", name, 0) || glob("*.(*RWMutex).Unlock", name, 0);
}

/* The line table may give the instruction to the caller, and only the next ones to Unlock. */
static bool is_in_unlock(const struct program *p, uint64_t address)
{
    struct go_scope scope;
    for (uint64_t at = address; at < address + UNLOCK_WINDOW; at += 2) {
        if (go_scope(p->go, at, &scope) && is_unlock(scope.function))
            return true;
    }
    return false;
}

/* Mutex.Unlock is mostly inlined. What remains is `lock xadd`, whose operand is the mutex. */
static void inlined_unlock_add(struct program *p, const uint8_t *code, uint64_t address, struct sites *out)
{
    static const uint8_t by_encoding[16] = {RAX, RCX, RDX, RBX, RSP, RBP, RSI, RDI, 8, 9, 10, 11, 12, 13, 14, 15};
    const bool has_rex = (code[1] & 0xf8) == 0x40;
    const uint8_t *op = code + 1 + has_rex;
    if (op[0] != 0x0f || op[1] != 0xc1 || !is_in_unlock(p, address))
        return;

    const unsigned mode = op[2] >> 6, low = op[2] & 7;
    const uint8_t *displacement = op + 3 + (low == 4);
    const bool is_global = mode == 0 && low == 5;
    if (is_global || (low == 4 && op[3] != 0x24))
        return;
    int64_t offset = mode == 2 ? (int32_t)le32(displacement) : 0;
    if (mode == 1)
        offset = (int8_t)*displacement;
    pointer_site_add(out, address, "lock", &type_uint, by_encoding[low + (has_rex && code[1] & 1 ? 8 : 0)], offset);
}

/* A sync.Cond unlocks through an interface, in Wait and as `cond.L.Unlock()`. Only the method itself sees that. */
static void indirect_unlocks_add(struct program *p, struct sites *out)
{
    static const char *const methods[] = {"sync.(*Mutex).Unlock", "sync.(*RWMutex).Unlock"};
    struct pclntab_function f;
    for (size_t m = 0; m < sizeof methods / sizeof *methods; m++) {
        for (uint64_t i = 0; function_next(p, &i, methods[m], NULL, &f);) {
            if (text_is(pclntab_name(&p->go->table, &f), methods[m]))
                pointer_site_add(out, f.entry, "lock", &type_uint, RAX, 0);
        }
    }
}

void resolve_go_unlocks(struct program *p, const char *package, const char *caller, struct sites *out)
{
    struct pclntab_function f, callee;
    const uint8_t *code;
    bool has_condition = false;
    for (uint64_t i = 0; (code = function_next(p, &i, caller ? caller : "*", package, &f)) != NULL;) {
        for (uint64_t at = 0, size = f.end - f.entry; at + CALL_SIZE <= size; at++) {
            const bool is_call = callee_at(p, code + at, f.entry + at, &callee);
            const char *name = is_call ? pclntab_name(&p->go->table, &callee) : NULL;
            has_condition |= name && text_starts(name, "sync.(*Cond).");
            if (name && is_unlock(name))
                pointer_site_add(out, f.entry + at, "lock", &type_uint, RAX, 0);
            else if (code[at] == 0xf0 && at + 10 <= size)
                inlined_unlock_add(p, code + at, f.entry + at, out);
        }
    }
    if (has_condition && package && !caller)
        indirect_unlocks_add(p, out);
}

static bool is_allocator(const char *name)
{
    return !strcmp(name, "runtime.newobject") || !strncmp(name, "runtime.mallocgc", 16);
}

/* Another function may go on to run the node, and never return. */
static bool is_constructor(const char *function)
{
    const char *name = strrchr(function, '.');
    return name &&
           (!strncasecmp(name, ".new", 4) || !strncasecmp(name, ".make", 5) || !strncasecmp(name, ".create", 7));
}

static void allocation_add(struct program *p, const struct pclntab_function *f, uint64_t address, struct type *type,
                           const char *name, struct sites *out)
{
    pointer_site_add(out, address, name, type_pointer_to(&p->types, type), RAX, 0);
    struct site *site = &out->site[out->count - 1];
    site->can_return = is_constructor(pclntab_name(&p->go->table, f));
    site->base_offset = pclntab_frame(&p->go->table, f, address) + 8;
}

void resolve_go_allocations(struct program *p, const char *package, struct type *type, const char *name,
                            struct sites *out)
{
    struct pclntab_function f, callee;
    const uint8_t *code;
    for (uint64_t i = 0; (code = function_next(p, &i, "*", package, &f)) != NULL;) {
        const uint8_t *end = code + (f.end - f.entry);
        for (const uint8_t *lea = code; (lea = memmem(lea, (size_t)(end - lea), "\x48\x8d", 2)) && end - lea >= 7;
             lea++) {
            uint64_t at = (uint64_t)(lea - code) + 7;
            if ((lea[2] & 0xc7) != 5 || f.entry + at + (uint64_t)(int64_t)(int32_t)le32(lea + 3) != type->address)
                continue;
            const uint64_t until = at + ALLOCATION_WINDOW;
            bool is_call = false;
            for (; !is_call && at < until && code + at + CALL_SIZE <= end; at++)
                is_call = callee_at(p, code + at, f.entry + at, &callee);
            if (is_call && is_allocator(pclntab_name(&p->go->table, &callee)))
                allocation_add(p, &f, f.entry + at - 1 + CALL_SIZE, type, name, out);
        }
    }
}

void resolve_go_body(struct program *p, const struct pclntab_function *f, struct sites *out)
{
    site_place(p, f, 0, NULL, NULL, out);
}
