/* Opens the code of a process, and reads its source. */
#include <stdlib.h>

#include "code/internal.h"
#include "source/files.h"
#include "store/mask.h"
#include "syntax/code_lines.h"
#include "store/redact.h"
#include "util/alloc.h"
#include "util/secret.h"
#include "util/text.h"
#include "util/textfile.h"

const char *code_intern(struct code *c, const char *text, size_t length)
{
    const uint64_t key = map_key(text, length);
    if (!map_get(&c->texts, key))
        map_put(&c->texts, key, xstrndup(text, length));
    return map_get(&c->texts, key);
}

/* An interpreter may have debug information, but its lines are not those of the user's program. */
static const char *interpreted_language(const struct code *c)
{
    if (map_get(&c->exports, map_text_key("JLI_Launch")))
        return "Java";
    if (map_get(&c->exports, map_text_key("napi_module_register")))
        return "JavaScript";
    return c->images && text_starts(text_base_name(c->image->path), "python") ? "Python" : NULL;
}

static bool code_prepare(struct code *c, struct drd_error *e)
{
    if (interpreted_language(c))
        return error_set(e, DRD_EXIT_CANNOT, "drd why reads Go, C, C++ and Rust; for %s, DRD shows only stacks",
                         interpreted_language(c));

    c->program = program_open(c->file, c->files);
    followed_prepare(c);
    return code_followed_after(c, 0) ||
           error_set(e, DRD_EXIT_CANNOT,
                     "%s has no debug information for its own code; build it with -g, or install its debug symbols",
                     c->images ? text_base_name(c->image->path) : "the program");
}

struct code *code_open(const struct run *run, uint32_t process, const char *also, struct drd_error *e)
{
    struct code *c = xmalloc(sizeof *c);
    *c = (struct code){.store = run->store, .process = process};
    c->also = also ? code_intern(c, also, strlen(also)) : NULL;
    if (images_find(c, run, e) && code_prepare(c, e))
        return c;
    code_close(c);
    return NULL;
}

bool code_can_follow(const struct run *run, uint32_t process)
{
    if (!store_has(run->store, STORE_STREAMS))
        return false;
    struct code *c = code_open(run, process, NULL, &(struct drd_error){0});
    const bool is_open = c != NULL;
    code_close(c);
    return is_open;
}

const char *code_interpreted_language(const struct run *run, uint32_t process)
{
    struct code *c = xmemdup(&(struct code){.store = run->store, .process = process}, sizeof *c);
    const char *language = images_find(c, run, &(struct drd_error){0}) ? interpreted_language(c) : NULL;
    code_close(c);
    return language;
}

void code_close(struct code *c)
{
    if (!c)
        return;
    program_close(c->program);
    images_close(c);
    map_fini(&c->names);
    map_fini(&c->enums);
    map_free(&c->exports);
    map_free(&c->texts);
    map_free(&c->files_seen);
    map_free(&c->places);
    map_free(&c->sources);
    map_free(&c->extra_functions);
    free(c->package);
    free(c);
}

struct program *code_program(struct code *c)
{
    return c->program;
}

/* A trimmed path of Go may match any file of that name. The functions must begin where the program says. */
static bool fits_program(const struct code *c, const char *file, const struct code_lines *s)
{
    const struct pclntab *table = c->program->go && *file != '/' ? &c->program->go->table : NULL;
    struct pclntab_function f;
    size_t functions = 0, fitting = 0;
    for (uint64_t i = 0; table && pclntab_function_at(table, i, &f); i++) {
        unsigned line;
        const char *path = pclntab_line(table, &f, f.entry, &line);
        if (!path || !line || !text_is(path, file))
            continue;
        functions++;
        fitting += line <= s->count && strstr(s->line[line - 1], "func");
    }
    return 3 * fitting >= functions; /* The wrappers of `go` and `defer` begin at other lines. */
}

static struct code_lines *source_read(struct code *c, const char *file)
{
    char path[PATH_MAX];
    const struct replay_frame place = replay_frame_at("", file, 1);
    char *text = source_find(c->store, c->process, &place, path) ? textfile_read(path, DRD_EXIT_CANNOT, NULL) : NULL;
    if (!text)
        return xcalloc(1, sizeof(struct code_lines));

    mask_text(c->store, text);
    secret_hide(text, strlen(text));
    struct code_lines *s = code_lines_read(syntax_language_of(file), text);
    if (!fits_program(c, file, s))
        s->count = 0;
    free(text);
    return s;
}

static const struct code_lines *source_of(struct code *c, const char *file)
{
    struct code_lines *s = map_get(&c->sources, map_text_key(file));
    if (!s) {
        s = source_read(c, file);
        map_put(&c->sources, map_text_key(file), s);
    }
    return s;
}

const char *code_text(struct code *c, const struct code_line *line)
{
    const struct code_lines *s = line && line->line ? source_of(c, line->file) : NULL;
    return s && line->line <= s->count ? s->line[line->line - 1] : "";
}

bool code_has_source(struct code *c, const struct code_line *line)
{
    return line->line <= source_of(c, line->file)->count;
}

const char *code_text_next(struct code *c, struct code_line *line)
{
    const struct code_lines *s = source_of(c, line->file);
    while (line->line < s->count && !*s->line[line->line])
        line->line++;
    line->line++;
    return code_text(c, line);
}

unsigned code_distance(struct code *c, const struct code_line *line, unsigned number)
{
    unsigned distance = 0;
    for (struct code_line at = *line; at.line < number; distance++)
        code_text_next(c, &at);
    return number < line->line ? UINT_MAX : distance;
}
