#include "patch/go_edit.h"

#include <stdlib.h>
#include <string.h>

#include "util/alloc.h"

#define VARIABLE "DRD_PATCH_VARIANT"
#define CALL_MAX 48

/* The file may lack these imports, or use their names for something else. */
#define IMPORTS "drdatomic \"sync/atomic\"; drdtime \"time\""
#define OPEN_IMPORTS IMPORTS "; drdfmt \"fmt\"; drdos \"os\""

static const char builtins[] = "clear close copy delete panic print println recover";

struct editor {
    const struct go_sites *sites;
    unsigned kinds;
    bool is_open;
    FILE *out;
};

static void tokens_print(const struct editor *e, size_t first, size_t end)
{
    const struct go_token *token = e->sites->tokens.token;
    fwrite(e->sites->tokens.text + token[first].at, 1, token[end - 1].at + token[end - 1].length - token[first].at,
           e->out);
}

static bool is(const struct editor *e, size_t index, const char *list)
{
    return go_token_is(&e->sites->tokens, index, list);
}

/* The names have the line's number, so that one package can have two such patches. */
static const char *call_of(const struct editor *e, enum go_site_kind kind, char out[CALL_MAX])
{
    snprintf(out, CALL_MAX, e->is_open ? "drdPause%u(%u)" : "drdPause%u()", e->sites->line, SITE_BIT(kind));
    return out;
}

/* ---- go f(x) ---- */

static size_t operand_end(const struct editor *e, size_t first, size_t limit)
{
    while (first < limit && !is(e, first, ", ..."))
        first = e->sites->tokens.token[first].last + 1;
    return first;
}

/* A variable would give these another type, or cannot hold them. */
static bool is_constant(const struct editor *e, size_t first, size_t end)
{
    for (size_t i = first; i < end; i++)
        if (e->sites->tokens.token[i].kind == GO_WORD && !is(e, i, "nil true false"))
            return false;
    return true;
}

/* Prints "drd0 := f; " for one operand, or its use. */
static void operand_print(const struct editor *e, size_t first, size_t end, size_t number, bool declares)
{
    const bool stays = number ? is_constant(e, first, end) : end == first + 1 && is(e, first, builtins);
    if (!stays)
        fprintf(e->out, declares ? "drd%zu := " : "drd%zu", number);
    if (stays != declares)
        tokens_print(e, first, end);
    if (!stays && declares)
        fputs("; ", e->out);
}

static void operands_print(const struct editor *e, const struct go_site *site, bool declares)
{
    size_t open = site->first;
    while (e->sites->tokens.token[open].last != site->last)
        open++;
    operand_print(e, site->first + 1, open, 0, declares);
    fputs(declares ? "" : "(", e->out);
    for (size_t i = open + 1, number = 1; i < site->last; number++) {
        const size_t end = operand_end(e, i, site->last);
        operand_print(e, i, end, number, declares);
        fputs(declares || end == site->last ? "" : is(e, end, ",") ? ", " : "...", e->out);
        i = end + 1 + (is(e, end, "...") && is(e, end + 1, ","));
    }
    fputs(declares ? "" : ")", e->out);
}

/* The statement evaluates the function and its arguments at once. A mere closure would read them after the sleep, and
 * so add a bug. */
static void start_print(const struct editor *e, const struct go_site *site)
{
    char call[CALL_MAX];
    fputs("{ ", e->out);
    operands_print(e, site, true);
    fprintf(e->out, "go func() { %s; ", call_of(e, SITE_STARTED, call));
    operands_print(e, site, false);
    fputs(" }() }", e->out);
}

/* ---- the file ---- */

static bool begins(const struct editor *e, enum go_site_kind kind, size_t index)
{
    return e->kinds & SITE_BIT(kind) && e->sites->site[kind].first == index;
}

static bool ends(const struct editor *e, enum go_site_kind kind, size_t index)
{
    return e->kinds & SITE_BIT(kind) && e->sites->site[kind].last == index;
}

static void prefix_print(const struct editor *e, size_t index)
{
    char call[CALL_MAX];
    const char *separator = index && e->sites->tokens.token[index - 1].kind != GO_END ? "; " : "";
    if (begins(e, SITE_BEFORE, index))
        fprintf(e->out, "%s; ", call_of(e, SITE_BEFORE, call));
    if (begins(e, SITE_RETURN, index))
        fprintf(e->out, "defer %s; ", call_of(e, SITE_RETURN, call));
    if (begins(e, SITE_ELSE_IF, index))
        fprintf(e->out, "{ %s; ", call_of(e, SITE_ELSE_IF, call));
    for (enum go_site_kind kind = SITE_ROUND; kind <= SITE_EXIT; kind++)
        if (begins(e, kind, index))
            fprintf(e->out, "%s%s; ", separator, call_of(e, kind, call));
}

static void suffix_print(const struct editor *e, size_t index)
{
    char call[CALL_MAX];
    if (index == 1) /* the package's name */
        fprintf(e->out, "; import (%s)", e->is_open ? OPEN_IMPORTS : IMPORTS);
    if (begins(e, SITE_ENTRY, index))
        fprintf(e->out, " %s;", call_of(e, SITE_ENTRY, call));
    if (begins(e, SITE_BODY, index))
        fprintf(e->out, " %s;", call_of(e, SITE_BODY, call));
    if (ends(e, SITE_DEFERRED, index))
        fprintf(e->out, "; defer %s", call_of(e, SITE_DEFERRED, call));
    if (ends(e, SITE_AFTER, index))
        fprintf(e->out, "; %s", call_of(e, SITE_AFTER, call));
    if (ends(e, SITE_ELSE_IF, index))
        fputs(" }", e->out);
}

/* `function` is added at the end, with the line ends of the file. */
static char *file_edit(struct editor e, char *function)
{
    const struct go_tokens *t = &e.sites->tokens;
    char *text = NULL;
    size_t size;
    size_t done = 0;
    e.out = xopen_memstream(&text, &size);
    for (size_t i = 0; i < t->count; i++) {
        fwrite(t->text + done, 1, t->token[i].at - done, e.out);
        prefix_print(&e, i);
        if (begins(&e, SITE_STARTED, i)) {
            start_print(&e, &e.sites->site[SITE_STARTED]);
            i = e.sites->site[SITE_STARTED].last;
        } else {
            tokens_print(&e, i, i + 1);
        }
        suffix_print(&e, i);
        done = t->token[i].at + t->token[i].length;
    }

    const char *newline = strstr(t->text, "\r\n") ? "\r\n" : "\n";
    fputs(t->text[done - 1] == '\n' ? "" : newline, e.out);
    for (char *rest = function, *line; (line = strsep(&rest, "\n"));)
        fprintf(e.out, "%s%s", line, newline);
    fclose(e.out);
    free(function);
    return text;
}

char *go_edit_exact(const struct go_sites *s, const struct variant *v)
{
    char visits[64];
    if (v->first == v->last)
        snprintf(visits, sizeof visits, "visit == %u", v->first);
    else
        snprintf(visits, sizeof visits, "visit >= %u && visit <= %u", v->first, v->last);
    return file_edit((struct editor){.sites = s, .kinds = v->kinds},
                     xasprintf("\nvar drdVisits%u uint32\n\n"
                               "// This sleep reproduces a test failure. Do not commit it.\n"
                               "func drdPause%u() {\n"
                               "\tif visit := drdatomic.AddUint32(&drdVisits%u, 1); %s {\n"
                               "\t\tdrdtime.Sleep(%u * drdtime.Millisecond)\n"
                               "\t}\n"
                               "}",
                               s->line, s->line, s->line, visits, v->ms));
}

char *go_edit_open(const struct go_sites *s, unsigned kinds)
{
    return file_edit((struct editor){.sites = s, .kinds = kinds, .is_open = true},
                     xasprintf("var drdOpen = func() (v struct{ kinds, first, last, ms, visits uint32 }) {\n"
                               "\tdrdfmt.Sscan(drdos.Getenv(\"" VARIABLE "\"), &v.kinds, &v.first, &v.last, &v.ms)\n"
                               "\treturn\n"
                               "}()\n"
                               "func drdPause%u(kind uint32) {\n"
                               "\tif drdOpen.kinds&kind == 0 {\n"
                               "\t\treturn\n"
                               "\t}\n"
                               "\tif n := drdatomic.AddUint32(&drdOpen.visits, 1); n >= drdOpen.first && "
                               "n <= drdOpen.last {\n"
                               "\t\tdrdtime.Sleep(drdtime.Duration(drdOpen.ms) * drdtime.Millisecond)\n"
                               "\t}\n"
                               "}",
                               s->line));
}

char *go_edit_setting(const struct variant *v)
{
    return xasprintf(VARIABLE "=%u %u %u %u", v->kinds, v->first, v->last, v->ms);
}
