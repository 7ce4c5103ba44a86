/* Sources: git-ls-tree(1), "Raw output format" in git-diff-tree(1), and "The porcelain format" in git-blame(1). With
 * -z, git quotes no path. */
#include "changes/repository.h"

#include <assert.h>
#include <stdlib.h>

#include "syntax/scan.h"
#include "util/alloc.h"
#include "util/text.h"
#include "util/textfile.h"

#define SUBMODULE_MODE "160000"
#define GIT(r, size, ...) git_output((r)->top, (const char *[]){__VA_ARGS__, NULL}, size)

/* ---- the files ---- */

static const char *field_next(const char *field)
{
    return field + strlen(field) + 1;
}

static bool commit_resolve(struct repository *r, enum commit_side side, const char *name)
{
    char *object = xasprintf("%s^{commit}", name);
    char *hash = git_is_hash(name) ? GIT(r, NULL, "rev-parse", "--verify", "--quiet", object) : NULL;
    const bool is_found = hash && sscanf(hash, "%64[0-9a-f]", r->commit[side]) == 1;
    free(hash);
    free(object);
    return is_found;
}

static bool files_list(struct repository *r)
{
    size_t size;
    char *all = GIT(r, &size, "ls-tree", "-r", "-z", r->commit[COMMIT_BAD]);
    if (!all)
        return false;

    for (const char *entry = all, *tab; entry < all + size && (tab = strchr(entry, '\t')); entry = field_next(entry)) {
        if (text_starts(entry, SUBMODULE_MODE))
            *ARRAY_ADD(r->submodule, r->submodules) = (struct submodule){.path = xstrdup(tab + 1)};
        else
            *ARRAY_ADD(r->file, r->files) = (struct tracked_file){.path = xstrdup(tab + 1)};
    }
    for (struct tracked_file *f = r->file; f < r->file + r->files; f++)
        map_put(&r->by_path, map_text_key(f->path), f);
    free(all);
    return true;
}

static bool changes_list(struct repository *r)
{
    size_t size;
    char *all = GIT(r, &size, "diff-tree", "-r", "-z", "-M", "--ignore-submodules=none", r->commit[COMMIT_GOOD],
                    r->commit[COMMIT_BAD]);
    if (!all)
        return false;

    char blob[COMMIT_SIDES][GIT_HASH_SIZE];
    char status;
    for (const char *entry = all;
         entry < all + size && sscanf(entry, ":%*s %*s %64s %64s %c", blob[0], blob[1], &status) == 3;) {
        const char *old_path = field_next(entry);
        const char *path = status == 'R' ? field_next(old_path) : old_path;
        entry = field_next(path);
        for (struct submodule *m = r->submodule; m < r->submodule + r->submodules; m++)
            m->has_changed |= text_is(m->path, path);

        struct tracked_file *f = map_get(&r->by_path, map_text_key(path));
        if (!f || text_is(blob[COMMIT_GOOD], blob[COMMIT_BAD]))
            continue;
        if (status == 'A')
            *blob[COMMIT_GOOD] = '\0';
        f->old_path = xstrdup(old_path);
        memcpy(f->blob, blob, sizeof blob);
    }
    free(all);
    return true;
}

/* Most files can then be read from the work tree, without one git process for each. */
static void checkout_compare(struct repository *r, enum commit_side side)
{
    size_t size;
    char *all = GIT(r, &size, "diff-index", "--name-only", "-z", "--ignore-submodules", r->commit[side], "--");
    r->knows_checkout[side] = all != NULL;
    for (const char *path = all; all && path < all + size; path = field_next(path))
        map_put(&r->unlike_checkout[side], map_text_key(path), r);
    free(all);
}

enum repository_state repository_read(struct repository *r, const char *directory, const char *good, const char *bad)
{
    *r = (struct repository){0};
    char *top = git_output(directory, (const char *[]){"rev-parse", "--show-toplevel", NULL}, NULL);
    if (top)
        snprintf(r->top, sizeof r->top, "%.*s", (int)strcspn(top, "\n"), top);
    free(top);
    if (!*r->top)
        return REPOSITORY_MISSING;
    if (!commit_resolve(r, COMMIT_BAD, bad) || !files_list(r))
        return REPOSITORY_LACKS_BAD;
    if (!commit_resolve(r, COMMIT_GOOD, good) || !changes_list(r))
        return REPOSITORY_LACKS_GOOD;

    checkout_compare(r, COMMIT_GOOD);
    checkout_compare(r, COMMIT_BAD);
    return REPOSITORY_READ;
}

void repository_fini(struct repository *r)
{
    for (struct tracked_file *f = r->file; f < r->file + r->files; f++) {
        free(f->path);
        free(f->old_path);
        free(f->text);
        free(f->hunk);
    }
    for (size_t i = 0; i < r->submodules; i++)
        free(r->submodule[i].path);
    free(r->file);
    free(r->submodule);
    map_fini(&r->by_path);
    map_fini(&r->unlike_checkout[COMMIT_GOOD]);
    map_fini(&r->unlike_checkout[COMMIT_BAD]);
}

struct tracked_file *repository_find(const struct repository *r, const char *name)
{
    for (const char *end = name; *(end += strspn(end, "/")); end += strcspn(end, "/")) {
        struct tracked_file *f = map_get(&r->by_path, map_text_key(end));
        if (f)
            return f;
        for (size_t i = 0; i < r->submodules; i++) {
            if (text_is_below(end, r->submodule[i].path))
                return NULL;
        }
    }
    return NULL;
}

char *repository_text(const struct repository *r, const struct tracked_file *f, enum commit_side side)
{
    if (f->old_path)
        return *f->blob[side] ? git_object_text(r->top, "blob", f->blob[side]) : xstrdup("");

    const bool is_checked_out = r->knows_checkout[side] && !map_get(&r->unlike_checkout[side], map_text_key(f->path));
    char *name = is_checked_out ? xasprintf("%s/%s", r->top, f->path) : xasprintf("%s:%s", r->commit[1], f->path);
    char *text = is_checked_out ? textfile_read(name, DRD_EXIT_CANNOT, NULL) : git_object_text(r->top, "blob", name);
    free(name);
    return text;
}

/* ---- the lines ---- */

/* A position in a text whose comments are blank. */
struct cursor {
    const char *at;
    unsigned line;
};

static const char *cursor_move(struct cursor *c, unsigned line)
{
    for (; c->line < line && *c->at; c->line++) {
        c->at = strchrnul(c->at, '\n');
        c->at += *c->at != '\0';
    }
    return c->at;
}

static const char *token_next(enum syntax_language language, const char *at, const char *end, size_t *length)
{
    struct syntax_token token = {0};
    while (at < end && (token = syntax_token_at(language, at)).kind == SYNTAX_BLANK && token.length)
        at += token.length;
    *length = at < end ? token.length : 0;
    return at;
}

static bool hunk_changes_code(const struct hunk *h, enum syntax_language language, struct cursor cursor[COMMIT_SIDES])
{
    const char *at[COMMIT_SIDES];
    const char *end[COMMIT_SIDES];
    for (size_t i = 0; i < COMMIT_SIDES; i++) {
        at[i] = cursor_move(&cursor[i], h->side[i].first);
        end[i] = cursor_move(&cursor[i], h->side[i].first + h->side[i].count);
    }
    for (;;) {
        size_t length[COMMIT_SIDES];
        for (size_t i = 0; i < COMMIT_SIDES; i++)
            at[i] = token_next(language, at[i], end[i], &length[i]);
        if (length[0] != length[1] || memcmp(at[0], at[1], length[0]) != 0)
            return true;
        if (!length[0])
            return false;
        at[0] += length[0];
        at[1] += length[1];
    }
}

/* Reads "-12,3" or "+12". */
static const char *range_parse(const char *text, struct line_range *out)
{
    char *end;
    out->first = (unsigned)strtoul(text + 1, &end, 10);
    out->count = *end == ',' ? (unsigned)strtoul(end + 1, &end, 10) : 1;
    out->first += !out->count;
    return end + (*end == ' ');
}

static void hunks_parse(struct tracked_file *f, const char *patch, char *old_text)
{
    const enum syntax_language language = syntax_language_of(f->path);
    char *text = xstrdup(f->text);
    struct cursor cursor[] = {{syntax_blank_comments(language, old_text), 1},
                              {syntax_blank_comments(language, text), 1}};
    for (const char *head = patch; (head = strstr(head, "\n@@ -"));) {
        struct hunk h = {0};
        head = range_parse(range_parse(head + strlen("\n@@ "), &h.side[COMMIT_GOOD]), &h.side[COMMIT_BAD]);
        if (hunk_changes_code(&h, language, cursor))
            *ARRAY_ADD(f->hunk, f->hunks) = h;
    }
    free(text);
}

static char *patch_read(const struct repository *r, const struct tracked_file *f)
{
    if (*f->blob[COMMIT_GOOD])
        return GIT(r, NULL, "diff", "--no-ext-diff", "--no-textconv", "--no-color", "--text", "--unified=0",
                   "--inter-hunk-context=0", "--histogram", "--ignore-space-change", f->blob[0], f->blob[1]);

    struct cursor end = {f->text, 0};
    cursor_move(&end, UINT_MAX);
    return xasprintf("\n@@ -0,0 +1,%u @@", end.line);
}

bool repository_hunks_read(const struct repository *r, struct tracked_file *f)
{
    assert(f->old_path);
    if (f->text)
        return true;

    f->text = repository_text(r, f, COMMIT_BAD);
    char *old_text = f->text ? repository_text(r, f, COMMIT_GOOD) : NULL;
    char *patch = old_text ? patch_read(r, f) : NULL;
    if (patch) {
        hunks_parse(f, patch, old_text);
    } else {
        free(f->text);
        f->text = NULL;
    }
    free(patch);
    free(old_text);
    return f->text != NULL;
}

/* With --reverse, git names the last commit that had the line, and calls the next commit "previous". */
void repository_blame(const struct repository *r, const struct tracked_file *f, enum commit_side side, unsigned line,
                      char out[GIT_HASH_SIZE])
{
    char *lines = xasprintf("-L%u,%u", line, line);
    char *range = xasprintf("%s..%s", r->commit[COMMIT_GOOD], r->commit[COMMIT_BAD]);
    char *text = side == COMMIT_BAD
                     ? GIT(r, NULL, "blame", "--porcelain", "-w", lines, range, "--", f->path)
                     : GIT(r, NULL, "blame", "--porcelain", "-w", "--reverse", lines, range, "--", f->old_path);
    const char *next = text ? strstr(text, "\nprevious ") : NULL;
    *out = '\0';
    if (side == COMMIT_GOOD && next)
        sscanf(next, " previous %64[0-9a-f]", out);
    else if (side == COMMIT_BAD && text && !strstr(text, "\nboundary\n"))
        sscanf(text, "%64[0-9a-f]", out);
    free(text);
    free(range);
    free(lines);
}
