#include "native/symptom_source.h"

#include <ctype.h>
#include <dirent.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "util/alloc.h"
#include "util/text.h"

#define SOURCE_MOST (8 << 20)
#define PIECE_MOST 256
#define MESSAGE_CUT 1500 /* A message of this length may lack its end. */

/* ---- Go ---- */

static size_t string_end(const char *text, size_t at)
{
    const char quote = text[at++];
    while (text[at] && text[at] != quote && (quote == '`' || text[at] != '\n'))
        at += quote != '`' && text[at] == '\\' && text[at + 1] ? 2 : 1;
    return at;
}

static void blank(char *code, size_t from, size_t to)
{
    for (; from < to; from++)
        code[from] = code[from] == '\n' ? '\n' : ' ';
}

static void code_make(struct source_file *f)
{
    f->code = xstrdup(f->text);
    for (size_t at = 0, end; (at += strcspn(f->text + at, "\"'`/")) < f->size; at = end + (end < f->size)) {
        end = at;
        if (f->text[at] != '/') {
            end = string_end(f->text, at);
            blank(f->code, at + 1, end);
        } else if (f->text[at + 1] == '/' || f->text[at + 1] == '*') {
            const char *closing = strstr(f->text + at + 2, f->text[at + 1] == '/' ? "\n" : "*/");
            end = closing ? (size_t)(closing - f->text) + (*closing == '*') : f->size;
            blank(f->code, at, end + (end < f->size));
        }
    }
}

size_t source_closing(const struct source_file *f, size_t opening)
{
    size_t depth = 0;
    size_t at = opening;
    for (; (at += strcspn(f->code + at, "([{}])")) < f->size; at++) {
        if (strchr("([{", f->code[at]))
            depth++;
        else if (depth-- <= 1)
            break;
    }
    return at;
}

static size_t identifier_length(const char *text)
{
    size_t length = 0;
    while (isalnum((unsigned char)text[length]) || text[length] == '_')
        length++;
    return length;
}

/* The offset of the brace that follows a signature, or 0. A type such as interface{} has no blank before its brace. */
static size_t body_find(const struct source_file *f, size_t at)
{
    for (; at < f->size && f->code[at] != '\n'; at++) {
        if (f->code[at] == '{' && f->code[at - 1] == ' ')
            return at;
        if (strchr("([{", f->code[at]))
            at = source_closing(f, at);
    }
    return 0;
}

/* "func name(", "func (r *T) name(" or "name := func(", with `at` at "func". Returns the name, or NULL. */
static const char *name_find(const struct source_file *f, size_t at, bool is_closure)
{
    const char *name = f->code + at + strlen("func ");
    if (!is_closure && *name == '(')
        name = f->code + source_closing(f, (size_t)(name - f->code));
    if (!is_closure)
        return name + strspn(name, ") ");

    name = f->code + at;
    if (at < 3 || memcmp(name - 2, "= ", 2) != 0)
        return NULL;
    while (name > f->code && strchr(" :=", name[-1]))
        name--;
    while (name > f->code && identifier_length(name - 1))
        name--;
    return name;
}

static void functions_list(struct source_file *f)
{
    for (const char *word = f->code; (word = strstr(word, "func")); word++) {
        const size_t at = (size_t)(word - f->code);
        const bool is_closure = at && word[-1] != '\n';
        const char *name = word[4] == (is_closure ? '(' : ' ') ? name_find(f, at, is_closure) : NULL;
        const size_t body = name && identifier_length(name) ? body_find(f, at) : 0;
        if (!body)
            continue;

        const size_t end = source_closing(f, body);
        const char *helper = memmem(f->code + body, end - body, ".Helper()", strlen(".Helper()"));
        *ARRAY_ADD(f->function, f->functions) = (struct source_function){
            .name = name,
            .length = identifier_length(name),
            .start = body,
            .end = end,
            .is_closure = is_closure,
            .is_helper = helper && !memmem(f->code + body, (size_t)(helper - f->code) - body, "func(", 5)};
    }
}

struct source_function *source_function_at(const struct source_file *f, size_t offset)
{
    struct source_function *found = NULL;
    for (size_t i = 0; i < f->functions && f->function[i].start <= offset; i++)
        found = offset <= f->function[i].end ? &f->function[i] : found;
    return found;
}

/* ---- files ---- */

static char *file_read(const char *directory, const char *name)
{
    struct stat st;
    char *path = xasprintf("%s/%s", directory, name);
    FILE *in = !stat(path, &st) && S_ISREG(st.st_mode) && st.st_size <= SOURCE_MOST ? fopen(path, "re") : NULL;
    free(path);
    if (!in)
        return NULL;
    char *text = xmalloc((size_t)st.st_size + 1);
    text[fread(text, 1, (size_t)st.st_size, in)] = '\0';
    fclose(in);
    return text;
}

static struct source_file *file_add(struct sources *s, const char *name, const char *package, char *text)
{
    struct source_file *f = xcalloc(1, sizeof *f);
    *f = (struct source_file){.name = xstrdup(name), .package = package, .text = text, .size = text ? strlen(text) : 0};
    s->file = array_add(s->file, s->files, sizeof(struct source_file *));
    s->file[s->files++] = f;
    if (text && text_ends(name, ".go")) {
        code_make(f);
        functions_list(f);
    }
    return text ? f : NULL;
}

struct source_file *sources_open(struct sources *s, const char *path)
{
    for (size_t i = 0; i < s->files; i++)
        if (text_is(s->file[i]->name, path) && !*s->file[i]->package)
            return s->file[i]->text ? s->file[i] : NULL;

    char *text = NULL;
    for (const char *end = path; s->directory && *end && !text; end += strcspn(end, "/")) {
        end += strspn(end, "/");
        text = strstr(end, "../") ? NULL : file_read(s->directory, end);
    }
    return file_add(s, path, "", text);
}

/* Of the test's own package, only files with "test" in their names have helpers. */
static void folder_open(struct sources *s, const char *folder, const char *package)
{
    DIR *all = opendir(folder);
    for (const struct dirent *entry; all && (entry = readdir(all));) {
        const char *name = entry->d_name;
        if (!text_ends(name, ".go"))
            continue;
        if (!*package && strstr(name, "test"))
            sources_open(s, name);
        char *text = *package && !text_ends(name, "_test.go") ? file_read(folder, name) : NULL;
        if (text && strstr(text, "\"testing\""))
            file_add(s, name, package, text);
        else
            free(text);
    }
    if (all)
        closedir(all);
}

void sources_open_go_tests(struct sources *s)
{
    if (s->directory && !s->has_all_tests)
        folder_open(s, s->directory, "");
    s->has_all_tests = true;
}

/* The path in `name "path"` or in `"folder/name"`, before the first function. To be freed; NULL: there is none. */
static char *import_find(const struct source_file *f, const char *name, size_t length)
{
    const size_t end = f->functions ? f->function->start : f->size;
    for (size_t at = 0; (at += strcspn(f->code + at, "\"")) < end;) {
        const size_t closing = string_end(f->text, at);
        const bool is_alias = at > length + 1 && !memcmp(f->text + at - length - 1, name, length) &&
                              isspace((unsigned char)f->text[at - length - 2]);
        const bool is_last_part = closing > at + length + 1 && !memcmp(f->text + closing - length, name, length) &&
                                  f->text[closing - length - 1] == '/';
        if (is_alias || is_last_part)
            return xstrndup(f->text + at + 1, closing - at - 1);
        at = closing + (closing < f->size);
    }
    return NULL;
}

static void package_open(struct sources *s, const char *package)
{
    char *root = xstrdup(s->directory);
    char *manifest = NULL;
    for (char *slash; !(manifest = file_read(root, "go.mod")) && (slash = strrchr(root, '/'));)
        *slash = '\0';

    const char *line = !manifest || text_starts(manifest, "module ") ? manifest : strstr(manifest, "\nmodule ");
    const char *module = line ? strchr(line, ' ') + 1 : "";
    const size_t length = strcspn(module, " \r\n");
    if (length && !strncmp(package, module, length) && strchr("/", package[length]) && !strstr(package, "..")) {
        char *folder = xasprintf("%s%s", root, package + length);
        folder_open(s, folder, package);
        free(folder);
    }
    free(manifest);
    free(root);
}

const char *sources_open_go_import(struct sources *s, const struct source_file *f, const char *name, size_t length)
{
    char *package = length ? import_find(f, name, length) : NULL;
    for (size_t i = 0; package && i < s->packages.count; i++) {
        if (text_is(s->packages.word[i], package)) {
            free(package);
            return s->packages.word[i];
        }
    }
    if (package) {
        words_take(&s->packages, package);
        package_open(s, package);
    }
    return package;
}

void sources_fini(struct sources *s)
{
    for (size_t i = 0; i < s->files; i++) {
        free(s->file[i]->name);
        free(s->file[i]->text);
        free(s->file[i]->code);
        free(s->file[i]->function);
        free(s->file[i]);
    }
    free(s->file);
    words_fini(&s->packages);
    *s = (struct sources){0};
}

const char *source_line(const struct source_file *f, unsigned line)
{
    const char *at = line ? f->text : NULL;
    for (unsigned i = 1; at && i < line; i++)
        if ((at = strchr(at, '\n')))
            at++;
    return at;
}

/* ---- formats ---- */

/* The length of "%-5.2f" or "{name:?}" at `at`, or 0. */
static size_t placeholder_length(const char *at)
{
    const size_t flags = *at == '%' ? 1 + strspn(at + 1, "+-#0123456789.*[]") : 0;
    if (flags)
        return isalpha((unsigned char)at[flags]) ? flags + 1 : 0;
    const size_t inner = *at == '{' ? 1 + strcspn(at + 1, "} \"\n") : 0;
    return inner && at[inner] == '}' ? inner + 1 : 0;
}

/* Copies the text up to the next placeholder, with single blanks and none around it. Returns the rest. */
static const char *piece_read(const char *at, const char *end, bool has_escapes, char piece[PIECE_MOST])
{
    size_t length = 0;
    for (; at < end && !placeholder_length(at) && length + 1 < PIECE_MOST; at++) {
        const bool is_escape = (has_escapes && *at == '\\') || (*at == '%' && at[1] == '%');
        at += is_escape;
        const bool is_blank = is_escape ? strchr("ntr", *at) != NULL : isspace((unsigned char)*at) != 0;
        if (!is_blank)
            piece[length++] = *at;
        else if (length && piece[length - 1] != ' ')
            piece[length++] = ' ';
    }
    length -= length && piece[length - 1] == ' ';
    piece[length] = '\0';
    return at < end ? at + placeholder_length(at) : end;
}

int source_literal_score(const char *quote, const char *message, bool is_at_start)
{
    const char *end = quote + string_end(quote, 0);
    const char *rest = message;
    int score = 0;
    for (const char *at = quote + 1; at < end; is_at_start = false) {
        char piece[PIECE_MOST];
        at = piece_read(at, end, *quote != '`', piece);
        const char *found = strstr(rest, piece);
        if (!found || (is_at_start && found != rest))
            return score && strlen(message) >= MESSAGE_CUT ? score : -1;
        rest = found + strlen(piece);
        for (const char *c = piece; *c; c++)
            score += isalpha((unsigned char)*c) != 0;
    }
    return score;
}

/* ---- standings ---- */

struct candidates candidates_begin(struct site *site)
{
    site->now = 0;
    return (struct candidates){.site = site, .best = -1, .own = -1};
}

static unsigned distance(unsigned a, unsigned b)
{
    return a > b ? a - b : b - a;
}

void candidates_add(struct candidates *c, unsigned line, int score)
{
    struct site *site = c->site;
    if (line == site->line && score > c->own)
        c->own = score;
    if (score < 0 || score < c->best || (score == c->best && line == c->last))
        return;

    c->count = score > c->best ? 1 : c->count + 1;
    if (c->count == 1 || distance(line, site->line) < distance(site->now, site->line))
        site->now = line;
    c->best = score;
    c->last = line;
}

/* A line that could print anything yields to a line that has the words of the message. */
void candidates_end(const struct candidates *c)
{
    const bool is_current = c->own > 0 || (c->own == 0 && c->best == 0);
    c->site->standing = is_current ? STANDING_CURRENT : c->count == 1 ? STANDING_MOVED : STANDING_UNKNOWN;
    if (is_current)
        c->site->now = c->site->line;
}

static bool is_in_function(const struct source_file *f, size_t offset, const char *name)
{
    for (size_t i = 0; i < f->functions; i++) {
        const struct source_function *g = &f->function[i];
        if (g->start <= offset && offset <= g->end && words_listed(name, g->name, g->length))
            return true;
    }
    return false;
}

void source_site_find(const struct source_file *f, const char *needle, struct site *site)
{
    struct candidates c = candidates_begin(site);
    const char *text = f->code ? f->code : f->text;
    const char *counted = text;
    unsigned line = 1;
    for (const char *at = text; *needle && (at = strstr(at, needle)); at++) {
        for (; counted < at; counted++)
            line += *counted == '\n';
        const bool is_part = at > text && identifier_length(at - 1) > 1;
        if (!is_part && (!f->code || !*site->function || is_in_function(f, (size_t)(at - text), site->function)))
            candidates_add(&c, line, 1);
    }
    candidates_end(&c);
}
