/* Go signatures, and where the register ABI puts their arguments. Source: Go's src/cmd/compile/abi-internal.md. */
#include <stdlib.h>
#include <string.h>

#include "util/alloc.h"
#include "util/basis.h"
#include "util/textfile.h"
#include "values/expr.h"
#include "values/resolve.h"

#define FLOAT_REGISTERS 15
#define DEPTH_MOST 16

static const uint8_t integer_registers[] = {RAX, RBX, RCX, RDI, RSI, 8, 9, 10, 11};

/* ---- signatures ---- */

size_t go_item_length(const char *text)
{
    size_t n = 0;
    for (int depth = 0; text[n] && (depth || (text[n] != ',' && text[n] != ')')); n++)
        depth += (strchr("([{", text[n]) != NULL) - (strchr(")]}", text[n]) != NULL);
    return n;
}

static struct type *type_read(struct program *p, const char *text, size_t length, const char *package)
{
    while (length && strchr(" \t\n", text[length - 1]))
        length--;
    char *written = xstrndup(text, length);
    struct type *t = type_of_go_name(&p->types, written, package);
    if (!t)
        t = type_of_go_any(&p->types, written, package);
    free(written);
    return t;
}

/* Reads "(a, b int)". A name without a type has the type of the next one. */
static bool list_read(struct program *p, const char **text, const char *package, bool is_result, struct site *site,
                      bool *is_open)
{
    size_t untyped = site->variables;
    const char *at = *text + 1;
    for (; *(at += strspn(at, " \t\n,")) && *at != ')'; at += go_item_length(at)) {
        const size_t length = go_item_length(at), name = expr_name_length(at);
        const char *type = at + name + strspn(at + name, " \t");
        if (length == 3 && !strncmp(at, "...", 3)) {
            *is_open = true;
            continue;
        }
        site_variable_add(site, at, name, NULL)->is_result = is_result;
        struct type *t = name && type > at + name ? type_read(p, type, length - (size_t)(type - at), package) : NULL;
        if (!t && type < at + length)
            break;
        while (t && untyped < site->variables)
            site->variable[untyped++].type = t;
    }
    const bool is_whole = untyped == site->variables && *at == ')';
    while (site->variables > untyped)
        free(site->variable[--site->variables].name);
    *text = at + is_whole;
    return is_whole;
}

/* Reads "(int, error)". */
static bool unnamed_results_read(struct program *p, const char *at, const char *package, struct site *site)
{
    for (const char *name = "result"; *(at += strspn(at, " \t\n,")) && *at != ')';
         at += go_item_length(at), name = "_") {
        struct type *t = type_read(p, at, go_item_length(at), package);
        if (!t)
            return false;
        site_variable_add(site, name, strlen(name), t)->is_result = true;
    }
    return true;
}

bool go_signature_read(struct program *p, const char *signature, const char *package, struct site *site, bool *is_open)
{
    if (!list_read(p, &signature, package, false, site, is_open))
        return false;
    signature += strspn(signature, " ");
    const char *results = signature + (*signature == '(');
    const size_t arguments = site->variables;
    if (*signature == '(' && list_read(p, &signature, package, true, site, is_open))
        return true;
    return site->variables == arguments && unnamed_results_read(p, results, package, site);
}

/* "func (r *T) f(a int) error {" becomes "(r *T, a int) error". */
static char *signature_of_declaration(const char *at, const char *name)
{
    if (!expr_word(&at, "func"))
        return NULL;
    const char *receiver = *at == '(' ? at + 1 : "";
    const size_t length = go_item_length(receiver);
    at = length && receiver[length] ? receiver + length + 1 : at;
    if (!expr_word(&at, name) || *at != '(')
        return NULL;
    const char *end = strstr(at, " {");
    return end ? xasprintf("(%.*s,%.*s", (int)length, receiver, (int)(end - at - 1), at + 1) : NULL;
}

/* Types have their package's own name, so "pb.Entry" becomes "raftpb.Entry". It frees `signature`. */
static char *aliases_replace(char *signature, const char *source)
{
    for (size_t at = 0, length; signature[at]; at += length + !length) {
        char name[GO_NAME];
        length = expr_name_length(signature + at);
        snprintf(name, sizeof name, "%.*s \"", (int)length, signature + at);
        const char *import = length && signature[at + length] == '.' ? strstr(source, name) : NULL;
        if (!import || import == source || !strchr(" \t", import[-1]) ||
            memmem(source, (size_t)(import - source), "\nfunc ", 6))
            continue;
        char *path = xstrndup(import + length + 2, strcspn(import + length + 2, "\""));
        go_package_name(path, name);
        char *replaced = xasprintf("%.*s%s%s", (int)at, signature, name, signature + at + length);
        free(path);
        free(signature);
        signature = replaced;
        length = strlen(name);
    }
    return signature;
}

char *go_source_text(const char *file)
{
    char *text = textfile_read(file, DRD_EXIT_CANNOT, NULL);
    basis_aid((struct aid){AID_FILE, text != NULL, file});
    return text;
}

char *go_signature_of_source(const struct program *p, const struct pclntab_function *f)
{
    unsigned line;
    const char *file = pclntab_line(&p->go->table, f, f->entry, &line);
    const char *name = strrchr(pclntab_name(&p->go->table, f), '.');
    const char *ending = file ? strrchr(file, '.') : NULL;
    char *text = name && ending && !strcmp(ending, ".go") ? go_source_text(file) : NULL;
    char *signature = NULL;
    /* A function without a stack check begins at its first statement, so the declaration may be further up. */
    for (const char *at = text; at && line--; at = strchr(at, '\n') ? strchr(at, '\n') + 1 : NULL) {
        if (strncmp(at, "func ", 5) != 0)
            continue;
        free(signature);
        signature = signature_of_declaration(at, name + 1);
    }
    if (signature)
        signature = aliases_replace(signature, text);
    free(text);
    return signature;
}

/* ---- registers ---- */

struct registers_used {
    unsigned integers, floats;
};

static bool pieces_assign(struct variable *v, struct type *t, uint64_t at, struct registers_used *used, int depth)
{
    t = type_ready(t);
    if (depth == DEPTH_MOST || (t->kind == TYPE_ARRAY && t->count > 1))
        return false;
    if (t->kind == TYPE_ARRAY)
        return !t->count || pieces_assign(v, t->element, at, used, depth + 1);
    for (size_t i = 0; t->kind == TYPE_STRUCT && i < t->fields; i++) {
        if (!pieces_assign(v, t->field[i].type, at + t->field[i].offset, used, depth + 1))
            return false;
    }
    for (uint64_t done = 0; t->kind != TYPE_STRUCT && done < t->size; done += 8) {
        const bool is_float = t->kind == TYPE_FLOAT;
        const uint8_t size = t->size - done < 8 ? (uint8_t)(t->size - done) : 8;
        if (is_float ? used->floats == FLOAT_REGISTERS : used->integers == sizeof integer_registers)
            return false;
        if (at + done + size > v->type->size)
            return false;
        const unsigned reg = is_float ? XMM0 + used->floats++ : integer_registers[used->integers++];
        v->piece[v->pieces++] = (struct variable_piece){(uint8_t)reg, size, (uint16_t)(at + done)};
    }
    return true;
}

static uint64_t aligned(uint64_t n, uint64_t unit)
{
    return (n + unit - 1) / unit * unit;
}

static uint64_t list_assign(struct site *site, bool is_result, uint64_t stack)
{
    struct registers_used used = {0};
    for (struct variable *v = site->variable; v < site->variable + site->variables; v++) {
        struct registers_used after = used;
        if (v->is_result != is_result)
            continue;
        v->pieces = 0;
        v->where = pieces_assign(v, v->type, 0, &after, 0) ? IN_REGISTERS : ON_STACK;
        if (v->where == IN_REGISTERS) {
            used = after;
            continue;
        }
        stack = aligned(stack, type_alignment(v->type));
        v->offset = (int64_t)stack;
        stack += v->type->size;
    }
    return aligned(stack, 8);
}

uint64_t go_abi_assign(struct site *site)
{
    if (!site->variables)
        return 0;
    uint64_t size = list_assign(site, true, list_assign(site, false, 0));
    for (struct variable *v = site->variable; v < site->variable + site->variables; v++) {
        if (v->is_result || v->where != IN_REGISTERS)
            continue;
        v->spill = (int64_t)aligned(size, type_alignment(v->type));
        size = (uint64_t)v->spill + v->type->size;
    }
    return aligned(size, 8);
}
