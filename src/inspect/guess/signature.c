#include "guess/signature.h"

#include <ctype.h>
#include <regex.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "util/alloc.h"
#include "util/text.h"
#include "values/expr.h"
#include "values/resolve.h"

#define BLANKS " \t\n"
#define EMBEDDED_MOST 3

/* Reads "a, b int, c *T" or "int, error" up to the closing parenthesis. Returns NULL if there are too many. */
static const char *list_read(const char *at, struct parameter *out, size_t *count)
{
    bool is_bare[SIGNATURE_MOST], has_names = false;
    for (*count = 0; *(at += strspn(at, BLANKS ",")) && *at != ')'; at += go_item_length(at)) {
        if (*count == SIGNATURE_MOST)
            return NULL;
        size_t length = go_item_length(at);
        while (strchr(BLANKS, at[length - 1]))
            length--;
        const size_t word = strcspn(at, BLANKS);
        const size_t skipped = word < length ? word + strspn(at + word, BLANKS) : 0;
        is_bare[*count] = !skipped;
        has_names |= skipped != 0;
        snprintf(out[(*count)++].text, sizeof out->text, "%.*s", (int)(length - skipped), at + skipped);
    }
    for (size_t i = *count; has_names && i-- > 1;) {
        if (is_bare[i - 1])
            out[i - 1] = out[i];
    }
    return at + (*at == ')');
}

/* A file may import a package under another name, as in `pb.Message`. The text then gets the type's own name. */
static void parameter_resolve(struct program *p, const struct pclntab_function *f, const char *package,
                              struct parameter *out)
{
    const char *alias = out->text + (*out->text == '*');
    const size_t length = expr_name_length(alias);
    out->type = type_of_go_name(&p->types, out->text, package);
    if (alias[length] != '.' || struct_of(out->type))
        return;

    unsigned line;
    const char *file = pclntab_line(&p->go->table, f, f->entry, &line);
    char *source = file ? go_source_text(file) : NULL;
    char *import = xasprintf("%.*s \"", (int)length, alias);
    char *path = source ? strstr(source, import) : NULL;
    if (path) {
        path += strlen(import);
        path[strcspn(path, "\"")] = 0;
    }
    struct type *t = path ? struct_of(type_of_go_name(&p->types, alias + length + 1, path)) : NULL;
    if (t) {
        out->type = alias == out->text ? t : type_pointer_to(&p->types, t);
        snprintf(out->text, sizeof out->text, "%s%s", alias == out->text ? "" : "*", t->name);
    }
    free(import);
    free(source);
}

static bool signature_read(struct program *p, const struct pclntab_function *f, const char *text, const char *package,
                           struct method *m)
{
    const char *at = list_read(text + 1 + go_item_length(text + 1), m->argument, &m->arguments);
    if (!at || !list_read(at + strspn(at, " ("), m->result, &m->results))
        return false;
    for (size_t i = 0; i < m->arguments; i++)
        parameter_resolve(p, f, package, &m->argument[i]);
    for (size_t i = 0; i < m->results; i++)
        parameter_resolve(p, f, package, &m->result[i]);
    return true;
}

bool method_next(struct program *p, struct type *receiver, const char *only, uint64_t *i, struct method *out)
{
    char package[GO_NAME];
    const char *dot = strchr(receiver->name, '.');
    if (!dot || !type_go_package(&p->types, receiver->address, package))
        return false;

    char *prefix = xasprintf("%s.(*%s).", package, dot + 1);
    struct pclntab_function f;
    bool is_found = false;
    while (!is_found && pclntab_function_at(&p->go->table, (*i)++, &f)) {
        const char *name = pclntab_name(&p->go->table, &f);
        if (!text_starts(name, prefix))
            continue;
        out->name = name + strlen(prefix);
        const bool is_wanted = only ? text_is(out->name, only) : !strpbrk(out->name, ".-"); /* no closure */
        char *text = is_wanted ? go_signature_of_source(p, &f) : NULL;
        is_found = text && signature_read(p, &f, text, package, out);
        free(text);
    }
    free(prefix);
    return is_found;
}

struct type *struct_of(struct type *t)
{
    t = type_ready(t);
    t = t->kind == TYPE_POINTER ? type_ready(t->element) : t;
    return t->kind == TYPE_STRUCT ? t : NULL;
}

bool name_matches(const char *name, const char *pattern)
{
    char simple[GO_NAME];
    size_t length = 0;
    for (; *name && length + 1 < sizeof simple; name++) {
        if (*name != '_')
            simple[length++] = (char)tolower((unsigned char)*name);
    }
    simple[length] = 0;

    regex_t compiled;
    if (regcomp(&compiled, pattern, REG_EXTENDED | REG_NOSUB))
        return false;
    const bool is_match = !regexec(&compiled, simple, 0, NULL, 0);
    regfree(&compiled);
    return is_match;
}

/* A field is wanted by its pattern, or else by its sayings. */
struct wanted {
    const char *pattern;
    uint32_t sayings;
    type_test fits;
    const struct type_field *best;
};

static enum grade grade_of(const struct wanted *w, const struct type_field *f)
{
    if (!f || !w->fits(type_ready(f->type)))
        return GRADE_NEVER;
    if (w->pattern)
        return name_matches(f->name, w->pattern) ? GRADE_USUAL : GRADE_NEVER;
    return name_says(f->name, w->sayings);
}

static const struct type_field *field_search(struct type *t, struct wanted *w, int depth)
{
    for (const struct type_field *f = t->field; f < t->field + t->fields; f++)
        w->best = grade_of(w, f) < grade_of(w, w->best) ? f : w->best;
    for (size_t i = 0; i < t->fields && depth < EMBEDDED_MOST; i++) {
        struct type *inner = type_ready(t->field[i].type);
        if (t->field[i].is_embedded && inner->kind == TYPE_STRUCT)
            field_search(inner, w, depth + 1);
    }
    return w->best;
}

const struct type_field *field_matching(struct type *t, const char *pattern, type_test fits)
{
    return field_search(t, &(struct wanted){.pattern = pattern, .fits = fits}, 0);
}

const struct type_field *field_saying(struct type *t, uint32_t sayings, type_test fits)
{
    return field_search(t, &(struct wanted){.sayings = sayings, .fits = fits}, 0);
}

bool type_is_number(struct type *t)
{
    return t->kind == TYPE_INT || t->kind == TYPE_UINT;
}

bool type_is_flag(struct type *t)
{
    return t->kind == TYPE_BOOL;
}

bool type_is_string(struct type *t)
{
    return t->kind == TYPE_SEQUENCE && t->element == &type_byte;
}

const char *field_name(struct type *t, uint32_t sayings, type_test fits)
{
    const struct type_field *f = field_saying(t, sayings, fits);
    return f ? f->name : NULL;
}

bool type_is_struct_list(struct type *t)
{
    return t->kind == TYPE_SEQUENCE && struct_of(t->element);
}
