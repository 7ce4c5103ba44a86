#include "failure/test_source.h"

#include <ctype.h>
#include <dirent.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "store/source_digests.h"
#include "syntax/scan.h"
#include "util/alloc.h"
#include "util/basis.h"
#include "util/search.h"
#include "util/text.h"
#include "util/textfile.h"

#define PIECE_MOST 256
#define MESSAGE_CUT 1500 /* A message of this length may lack its end. */

/* ---- Go ---- */

/* A call in a closure marks only that closure. */
static bool calls_helper(const char *code, const struct go_definition *d)
{
    static const char call[] = ".Helper()";
    size_t at = d->start;
    for (const char *found; at < d->end && (found = memmem(code + at, d->end - at, call, strlen(call)));) {
        const char *closure = memmem(code + at, (size_t)(found - code) - at, "func(", strlen("func("));
        if (!closure)
            return true;
        at = syntax_closing(code, (size_t)(closure - code) + strlen("func"));
        at += strcspn(code + at, "{\n");
        at = code[at] == '{' ? syntax_closing(code, at) : at;
    }
    return false;
}

static void functions_list(struct source_file *f)
{
    f->code = syntax_blank_prose(SYNTAX_GO, xstrdup(f->text));
    for (struct go_definition d = {0}; go_definition_next(f->code, &d);)
        *ARRAY_ADD(f->function, f->functions) = (struct source_function){d, .is_helper = calls_helper(f->code, &d)};
}

struct source_function *source_function_at(const struct source_file *f, size_t offset)
{
    struct source_function *found = NULL;
    for (size_t i = 0; i < f->functions && f->function[i].is.start <= offset; i++)
        found = offset <= f->function[i].is.end ? &f->function[i] : found;
    return found;
}

/* ---- files ---- */

/* A line is checked against its message, and is not shown. So a file that is newer than its program counts too. */
static bool is_as_in_run(struct store *run, const char *path)
{
    char *text = store_fact(run, SOURCE_DIGESTS_FACT, NULL, 0) ? textfile_read(path, DRD_EXIT_CANNOT, NULL) : NULL;
    const enum digest_match match = text ? source_digest_match(run, path, text) : DIGEST_NONE;
    free(text);
    return match == DIGEST_NONE ? source_predates_run(run, path, false) : match != DIGEST_DIFFERS;
}

char *sources_text(const struct sources *s, const char *directory, const char *name)
{
    struct stat st;
    char *path = xasprintf("%s/%s", directory, name);
    basis_file(path);
    const bool is_file = !stat(path, &st) && S_ISREG(st.st_mode) && st.st_size <= SOURCE_MOST;
    FILE *in = is_file && (!s->run || is_as_in_run(s->run, path)) ? fopen(path, "re") : NULL;
    const struct source_copy *copy = s->copies ? map_get(s->copies, map_text_key(path)) : NULL;
    free(path);
    if (!in)
        return copy ? xstrdup(copy->text) : NULL;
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
    const enum syntax_language language = syntax_language_of(name);
    if (text)
        syntax_blank_comments(language, text);
    if (text && language == SYNTAX_GO)
        functions_list(f);
    return text ? f : NULL;
}

static struct source_file *file_find(const struct sources *s, const char *name, const char *package)
{
    for (size_t i = 0; i < s->files; i++)
        if (text_is(s->file[i]->name, name) && text_is(s->file[i]->package, package))
            return s->file[i];
    return NULL;
}

struct source_file *sources_open(struct sources *s, const char *path)
{
    struct source_file *known = file_find(s, path, "");
    if (known)
        return known->text ? known : NULL;

    char *text = NULL;
    for (const char *end = path; s->directory && *end && !text; end += strcspn(end, "/")) {
        end += strspn(end, "/");
        text = strstr(end, "../") ? NULL : sources_text(s, s->directory, end);
    }
    return file_add(s, path, "", text);
}

static void helpers_open(struct sources *s, const char *folder, const char *package, const char *name)
{
    if (!text_ends(name, ".go") || (*package && text_ends(name, "_test.go")) || file_find(s, name, package))
        return;
    char *text = sources_text(s, folder, name);
    if (text && (strstr(text, "\"testing\"") || strstr(text, ".Helper()")))
        file_add(s, name, package, text);
    else
        free(text);
}

static void folder_open(struct sources *s, const char *folder, const char *package)
{
    basis_folder(folder, ".go");
    DIR *all = opendir(folder);
    for (const struct dirent *entry; all && (entry = readdir(all));)
        helpers_open(s, folder, package, entry->d_name);
    if (all)
        closedir(all);
    for (size_t i = 0; s->copies && i < s->copies->capacity; i++) {
        const struct source_copy *copy = s->copies->slot[i].value;
        if (copy && text_is_below(copy->path, folder))
            helpers_open(s, folder, package, text_base_name(copy->path));
    }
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
    const size_t end = f->functions ? f->function->is.start : f->size;
    for (size_t at = 0; (at += strcspn(f->code + at, "\"")) < end;) {
        const size_t closing = at + syntax_token_at(SYNTAX_GO, f->text + at).to;
        const bool is_alias = at > length + 1 && !memcmp(f->text + at - length - 1, name, length) &&
                              isspace((unsigned char)f->text[at - length - 2]);
        const bool is_last_part = closing > at + length && !memcmp(f->text + closing - length, name, length) &&
                                  strchr("/\"", f->text[closing - length - 1]);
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
    for (char *slash; !(manifest = sources_text(s, root, "go.mod")) && (slash = strrchr(root, '/'));)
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

const char *source_line(const char *text, unsigned line)
{
    const char *at = line ? text : NULL;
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

int source_literal_score(const char *quote, const char *message, unsigned fit)
{
    const char *end = quote + syntax_token_at(SYNTAX_GO, quote).to;
    const char *newline = *quote == '`' ? "\n" : "\\n";
    if (fit & FIT_FIRST_LINE)
        end = memmem(quote, (size_t)(end - quote), newline, strlen(newline)) ?: end;
    bool is_at_start = fit & FIT_AT_START;
    const char *rest = message;
    int score = 0;
    for (const char *at = quote + 1; at < end; is_at_start = false) {
        char piece[PIECE_MOST];
        at = piece_read(at, end, *quote != '`', piece);
        const char *found = strstr(rest, piece);
        if (!found && !is_at_start && (fit & FIT_CUT))
            return score;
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

void candidates_add(struct candidates *c, unsigned line, int score)
{
    struct site *site = c->site;
    if (line == site->line && score > c->own)
        c->own = score;
    if (score < 0 || score < c->best || (score == c->best && line == c->last))
        return;

    c->count = score > c->best ? 1 : c->count + 1;
    if (c->count == 1 || number_distance(line, site->line) < number_distance(site->now, site->line))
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
        if (g->is.start <= offset && offset <= g->is.end && words_listed(name, g->is.name, g->is.length))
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
        const bool is_part = at > text && syntax_word_length(at - 1) > 1;
        if (!is_part && (!f->code || !*site->function || is_in_function(f, (size_t)(at - text), site->function)))
            candidates_add(&c, line, 1);
    }
    candidates_end(&c);
}
