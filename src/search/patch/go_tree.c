#include "patch/go_tree.h"

#include <stdlib.h>
#include <unistd.h>

#include "util/alloc.h"
#include "util/json.h"
#include "util/text.h"
#include "util/textfile.h"

#define COPY "_drd" /* The pattern "./..." skips a name with this first character. */
#define MODULE_FORMAT "{{with .Module}}{{.Main}}\t{{.Path}}\t{{.Version}}\t{{.Dir}}\t{{.GoMod}}{{end}}"

/* Only the value of a flag is quoted: -run='^TestA$'. It empties the list. */
static void words_print(struct words *w, const char *after, FILE *out)
{
    for (size_t i = 0; i < w->count; i++) {
        const char *word = w->word[i];
        const size_t name = *word == '-' ? strspn(word, "-=Cabcdefghijklmnopqrstuvwxyz") : 0;
        const char *sign = memchr(word, '=', name);
        const size_t plain = !word[name] ? name : sign ? (size_t)(sign + 1 - word) : 0;
        fprintf(out, "%s%.*s", i ? " " : "", (int)plain, word);
        if (!plain || word[plain])
            text_shell(word + plain, out);
    }
    fputs(after, out);
    words_fini(w);
}

static void scratch_path(const struct go_tree *t, const char *name, char out[PATH_MAX])
{
    snprintf(out, PATH_MAX, "%.3800s/%.255s", t->scratch, name);
}

static bool has_entry(const char *directory, const char *name)
{
    char *path = xasprintf("%s/%s", directory, name);
    const bool is_there = !access(path, F_OK);
    free(path);
    return is_there;
}

/* The nearest directory above a file that has this entry. */
static bool ancestor_find(const char *file, const char *entry, char out[PATH_MAX])
{
    text_copy(file, out, PATH_MAX);
    for (char *slash; (slash = strrchr(out, '/')) && slash > out;) {
        *slash = '\0';
        if (has_entry(out, entry))
            return true;
    }
    return false;
}

/* `git apply` also works without a repository. */
static void root_find(struct go_tree *t, const char *file)
{
    if (!ancestor_find(file, ".git", t->root) && !ancestor_find(file, "go.mod", t->root))
        ancestor_find(file, ".", t->root);
}

/* The bytes as they are, since a patch must have the file's line ends. */
static bool text_read(struct go_tree *t, struct drd_error *e)
{
    size_t size = 0;
    FILE *in = fopen(t->file, "re");
    const bool is_read = in && getdelim(&t->text, &size, '\0', in) > 0;
    if (!is_read)
        error_set_errno(e, DRD_EXIT_CANNOT, "cannot read %.200s", t->file);
    if (in)
        fclose(in);
    return is_read;
}

/* ---- a module of the cache ---- */

bool go_tree_is_cached(const char *file)
{
    const char *version = strstr(file, "@v");
    return version && version[2] >= '0' && version[2] <= '9' && strchr(version, '/');
}

/* Go lists the tested package last, so the last main module is the test's. */
static void module_see(struct go_tree *t, const char *file, char *line)
{
    enum { MAIN, PATH, VERSION, DIRECTORY, GO_MOD, FIELDS };
    char *field[FIELDS];
    for (size_t i = 0; i < FIELDS; i++)
        if (!(field[i] = strsep(&line, "\t")))
            return;
    if (text_is(field[MAIN], "true")) {
        char *go_mod = xasprintf("%s/%s", *field[GO_MOD] == '/' ? "" : t->recipe->directory, field[GO_MOD]);
        if (!realpath(go_mod, t->go_mod))
            *t->go_mod = '\0';
        free(go_mod);
        return;
    }

    char *prefix = *file == '/' ? xasprintf("%s/", field[DIRECTORY]) : xasprintf("%s@%s/", field[PATH], field[VERSION]);
    if (!t->module && *field[DIRECTORY] && text_starts(file, prefix) && go_tree_is_cached(prefix)) {
        t->module = xstrdup(field[PATH]);
        t->original = xstrdup(field[DIRECTORY]);
        t->name = xasprintf(COPY "/%s", file + strlen(prefix));
        t->lacks_go_mod = !has_entry(t->original, "go.mod");
    }
    free(prefix);
}

static bool module_find(struct go_tree *t, const char *file, struct drd_error *e)
{
    struct words command = {0};
    char *output = NULL;
    go_recipe_words(t->recipe, (char *[]){"list", "-json=false", "-deps", "-test", "-f", MODULE_FORMAT, NULL},
                    &command);
    const bool is_listed = go_recipe_run(t->recipe, command.word, &output, e);
    for (char *rest = output, *line; (line = strsep(&rest, "\n"));)
        module_see(t, file, line);
    words_fini(&command);
    free(output);
    return is_listed;
}

/* Writes the shell commands that copy the module, and make the file `go_mod` use the copy as `replacement`. `source` is
 * shell text. */
static void copying_print(const struct go_tree *t, const char *source, const char *copy, const char *replacement,
                          const char *go_mod, FILE *out)
{
    char *target = words_shell((char *[]){(char *)copy, NULL});
    fprintf(out, "cp -R %s %s && chmod -R u+w %s && ", source, target, target);
    if (t->lacks_go_mod)
        fprintf(out, "echo module %s >%s/go.mod && ", t->module, target);
    free(target);

    struct words edit = {0};
    words_add_all(&edit, t->recipe->go.word);
    words_add_all(&edit, (char *[]){"mod", "edit", NULL});
    words_take(&edit, xasprintf("-replace=%s=%s", t->module, replacement));
    if (!text_is(go_mod, "go.mod"))
        words_add(&edit, go_mod);
    words_print(&edit, "", out);
}

static bool module_copy(struct go_tree *t, struct drd_error *e)
{
    char copy[PATH_MAX];
    char go_mod[PATH_MAX];
    char *script = NULL;
    size_t size;
    if (!*t->go_mod)
        return error_set(e, DRD_EXIT_CANNOT, "the line is in the module %.150s, and no go.mod can replace that module",
                         t->module);

    root_find(t, t->go_mod);
    snprintf(t->file, sizeof t->file, "%.3000s/%.1000s", t->scratch, t->name);
    scratch_path(t, COPY, copy);
    scratch_path(t, "go.mod", go_mod);
    FILE *out = xopen_memstream(&script, &size);
    fputs("cat \"$2\" >\"$3\" && ", out);
    copying_print(t, "\"$1\"", copy, copy, go_mod, out);
    fclose(out);
    const bool is_copied =
        go_recipe_run(t->recipe, (char *[]){"sh", "-c", script, "sh", t->original, t->go_mod, go_mod, NULL}, NULL, e);
    free(script);
    return is_copied;
}

/* ---- building ---- */

bool go_tree_open(struct go_tree *t, const struct go_recipe *r, const char *file, const char *scratch,
                  struct drd_error *e)
{
    char real[PATH_MAX];
    *t = (struct go_tree){.recipe = r, .scratch = scratch};
    if (go_tree_is_cached(file) && !module_find(t, file, e))
        return false;
    if (t->module)
        return module_copy(t, e) && text_read(t, e);

    if (!realpath(file, real))
        return error_set_errno(e, DRD_EXIT_CANNOT, "cannot read %.200s", file);
    text_copy(file, t->file, sizeof t->file);
    root_find(t, real);
    t->name = path_from(t->root, real);
    return text_read(t, e);
}

void go_tree_fini(struct go_tree *t)
{
    free(t->text);
    free(t->name);
    free(t->module);
    free(t->original);
    *t = (struct go_tree){0};
}

/* Go compares paths as text, and takes that of its directory from $PWD, which may have a symbolic link. */
static void replacement_put(const char *file, const char *by, struct json_writer *j)
{
    char real[PATH_MAX];
    jw_put_string(j, file, by);
    if (realpath(file, real) && !text_is(real, file))
        jw_put_string(j, real, by);
}

static bool overlay_write(const struct go_tree *t, const char *text, const char *overlay)
{
    char source[PATH_MAX];
    char go_mod[PATH_MAX];
    scratch_path(t, text_base_name(t->file), source);
    scratch_path(t, "go.mod", go_mod);
    FILE *out = textfile_write(source, text) ? fopen(overlay, "we") : NULL;
    if (!out)
        return false;

    struct json_writer j;
    jw_init(&j, out);
    jw_object(&j);
    jw_put_object(&j, "Replace");
    replacement_put(t->file, source, &j);
    if (t->module)
        replacement_put(t->go_mod, go_mod, &j);
    jw_end(&j);
    jw_end(&j);
    return !fclose(out);
}

bool go_tree_build(const struct go_tree *t, const char *text, const char *program, struct drd_error *e)
{
    char overlay[PATH_MAX];
    scratch_path(t, "overlay.json", overlay);
    if (!overlay_write(t, text, overlay))
        return error_set_errno(e, DRD_EXIT_CANNOT, "cannot write to %.200s", t->scratch);

    struct words command = {0};
    go_recipe_words(
        t->recipe,
        (char *[]){"test", "-c", "-json=false", "-vet=off", "-o", (char *)program, "-overlay", overlay, NULL},
        &command);
    const bool is_built = go_recipe_run(t->recipe, command.word, NULL, e);
    words_fini(&command);
    return is_built;
}

/* ---- the user's command ---- */

/* Shell text for the module's directory, since another machine has its cache elsewhere. To be freed. */
static char *original_word(const struct go_tree *t)
{
    struct words list = {0};
    char *text = NULL;
    size_t size;
    const char *go_mod = t->recipe->flags.count ? words_value(t->recipe->flags.word, "-modfile") : NULL;
    words_add_all(&list, t->recipe->go.word);
    words_add(&list, "list");
    if (go_mod)
        words_take(&list, xasprintf("-modfile=%s", go_mod));
    words_add_all(&list, (char *[]){"-m", "-f", "{{.Dir}}", t->module, NULL});

    FILE *out = xopen_memstream(&text, &size);
    fputs("\"$(", out);
    words_print(&list, ")\"", out);
    fclose(out);
    return text;
}

static void user_copying_print(const struct go_tree *t, FILE *out)
{
    char module_directory[PATH_MAX];
    ancestor_find(t->go_mod, ".", module_directory);
    char *source = original_word(t);
    char *absolute = xasprintf("%s/" COPY, t->root);
    char *copy = path_from(t->recipe->directory, absolute);
    char *from_module = path_from(module_directory, absolute);
    char *replacement = xasprintf("%s%s", *from_module == '.' ? "" : "./", from_module);
    char *go_mod = path_from(t->recipe->directory, t->go_mod);
    copying_print(t, source, copy, replacement, go_mod, out);
    fputs(" && ", out);
    char *all[] = {source, absolute, copy, from_module, replacement, go_mod};
    for (size_t i = 0; i < sizeof all / sizeof(char *); i++)
        free(all[i]);
}

/* In a subdirectory, `git apply` silently skips the files outside it. So it runs in the root. */
static void applying_words(const struct go_tree *t, const char *patch, struct words *out)
{
    char *root = path_from(t->recipe->directory, t->root);
    char *relative = path_from(t->root, patch);
    words_add(out, "git");
    if (!text_is(root, "."))
        words_add_all(out, (char *[]){"-C", root, NULL});
    words_add(out, "apply");
    if (strstr(t->text, "\r\n"))
        words_add(out, "--whitespace=nowarn");
    words_add(out, text_starts(relative, "../") ? patch : relative);
    free(root);
    free(relative);
}

char *go_tree_command(const struct go_tree *t, const struct runner_test *test, const char *patch)
{
    char here[PATH_MAX];
    char *text = NULL;
    size_t size;
    struct words step = {0};
    FILE *out = xopen_memstream(&text, &size);
    if (realpath(".", here) && !text_is(here, t->recipe->directory)) {
        words_add(&step, "cd");
        words_take(&step, path_from(here, t->recipe->directory));
        words_print(&step, " && ", out);
    }
    if (t->module)
        user_copying_print(t, out);
    applying_words(t, patch, &step);
    words_print(&step, " && ", out);
    go_recipe_test_words(t->recipe, test, &step);
    words_print(&step, "", out);
    fclose(out);
    return text;
}
