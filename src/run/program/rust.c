/* Sources: "v0 Symbol Format" in the rustc book, and default_print_impl_path in rustc_middle/src/ty/print/mod.rs. */
#include "program/rust.h"

#include <assert.h>
#include <ctype.h>
#include <libiberty/demangle.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "util/text.h"

#define NAME_MOST 1024

/* ---- demangled names ---- */

/* Returns the first `mark` outside angle brackets, or the end of the text. */
static char *outside_find(char *text, const char *mark)
{
    char *at = text;
    for (int depth = 0; *at && (depth || !text_starts(at, mark)); at++) {
        if (text_starts(at, "->"))
            at++;
        else
            depth += (*at == '<') - (*at == '>');
    }
    return at;
}

static bool is_name_letter(char c)
{
    return isalnum((unsigned char)c) || c == '_' || (unsigned char)c >= 0x80;
}

/* Drops the type arguments and the numbers of closures. "{{closure}}" is never longer than "{closure#0}". */
static void instance_drop(char *name)
{
    char *to = name;
    for (char *from = name; *from;) {
        const bool is_of_type = *from == '<' && to > name && is_name_letter(to[-1]);
        const bool is_of_function = text_starts(from, "::<") && !text_starts(from, "::<impl ");
        if (is_of_type || is_of_function) {
            from = outside_find(strchr(from, '<') + 1, ">");
            from += *from != '\0';
        } else if (text_starts(from, "{closure#") && isdigit((unsigned char)from[strlen("{closure#")]) &&
                   strchr(from, '}')) {
            from = strchr(from, '}') + 1;
            to = mempcpy(to, "{{closure}}", strlen("{{closure}}"));
        } else {
            *to++ = *from++;
        }
        assert(to <= from);
    }
    *to = '\0';
}

/* "<TYPE as TRAIT>REST", or "<TYPE>REST" */
struct method {
    const char *type;
    const char *trait; /* NULL: there is none */
    const char *rest;
};

/* Cuts `name` into its parts. If it is no method, it stays whole. */
static bool method_split(char *name, struct method *out)
{
    char *end = *name == '<' ? outside_find(name + 1, ">") : NULL;
    if (!end || !text_starts(end, ">::"))
        return false;

    *end = '\0';
    char *as = outside_find(name + 1, " as ");
    *out = (struct method){name + 1, *as ? as + strlen(" as ") : NULL, end + 1};
    *as = '\0';
    return true;
}

/* A slice, a reference and a `dyn` keep their brackets. So do u32 and str. */
static void method_write(const struct method *m, char *out, size_t size)
{
    const bool is_path = is_name_letter(*m->type) && strstr(m->type, "::") && !strchr(m->type, ' ');
    if (m->trait)
        snprintf(out, size, "<%s as %s>%s", m->type, m->trait, m->rest);
    else
        snprintf(out, size, is_path ? "%s%s" : "<%s>%s", m->type, m->rest);
}

void rust_name_plain(const char *name, char *out, size_t size)
{
    struct method m;
    char plain[NAME_MOST];
    text_copy(name, plain, sizeof plain);
    instance_drop(plain);
    if (method_split(plain, &m))
        method_write(&m, out, size);
    else
        text_copy(plain, out, size);
}

/* ---- v0 symbols ---- */

/* A path begins with a tag for each of its components, the last one first. Returns the tag of the first component. */
static const char *root_of(const char *path)
{
    while (*path == 'I' || (*path == 'N' && path[1]))
        path += *path == 'I' ? 1 : 2;
    return path;
}

static const char *disambiguator_skip(const char *at)
{
    return *at == 's' && strchr(at, '_') ? strchr(at, '_') + 1 : at;
}

/* Reads the module that holds an `impl` block. The demangler leaves it out. False: the block is inside of a method. */
static bool module_read(const char *impl, char out[NAME_MOST])
{
    const char *path = disambiguator_skip(impl + 1);
    const char *at = root_of(path);
    if (*path == 'I' || *at++ != 'C')
        return false;

    size_t used = 0;
    for (ptrdiff_t components = 1 + (at - 1 - path) / 2; components; components--) {
        char *name;
        const size_t length = strtoul(disambiguator_skip(at), &name, 10);
        name += *name == '_';
        if (!length || length > strlen(name) || used + strlen("::") + length >= NAME_MOST)
            return false;
        used += (size_t)snprintf(out + used, NAME_MOST - used, "%s%.*s", used ? "::" : "", (int)length, name);
        at = name + length;
    }
    return true;
}

/* Whether the module declares this trait or type, or the type behind this reference, slice or `dyn`. */
static bool is_declared_in(const char *module, const char *item)
{
    const char *path = item ? strstr(item, module) : NULL;
    if (!path || (path > item && (is_name_letter(path[-1]) || path[-1] == ':')))
        return false;

    const char *name = path + strlen(module);
    return text_starts(name, "::") && name[2 + strcspn(name + 2, ":,; ")] != ':';
}

/* Legacy names give a trait's default method to the trait. They begin with the module of an `impl` block, unless that
 * module declares the type or the trait. */
static void v0_write(const char *symbol, char *name, char *out, size_t size)
{
    struct method m;
    char module[NAME_MOST];
    const char *root = root_of(symbol + strlen("_R"));
    instance_drop(name);
    if (!method_split(name, &m))
        text_copy(name, out, size);
    else if (*root == 'Y' && m.trait)
        snprintf(out, size, "%s%s", m.trait, m.rest);
    else if (!module_read(root, module) || is_declared_in(module, m.type) || is_declared_in(module, m.trait))
        method_write(&m, out, size);
    else
        snprintf(out, size, "%s::<impl %s%s%s>%s", module, m.trait ?: "", m.trait ? " for " : "", m.type, m.rest);
}

bool rust_name(const char *symbol, char *out, size_t size)
{
    const bool is_v0 = text_starts(symbol, "_R");
    const bool is_legacy = text_starts(symbol, "_ZN") && strstr(symbol, "17h");
    char *name = is_v0 || is_legacy ? rust_demangle(symbol, DMGL_RUST) : NULL;
    if (!name)
        return false;

    if (is_v0)
        v0_write(symbol, name, out, size);
    else
        text_copy(name, out, size);
    free(name);
    return true;
}

bool rust_is_start(const char *function)
{
    return strstr(function, "__rust_begin_short_backtrace") != NULL;
}
