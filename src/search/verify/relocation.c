#include "verify/relocation.h"

#include <assert.h>
#include <ctype.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "diff/noise.h"
#include "runner/typed.h"
#include "simulate/environment.h"
#include "store/pack.h"
#include "util/alloc.h"
#include "util/temporary.h"
#include "util/text.h"
#include "verify/inputs.h"
#include "verify/programs.h"

static bool is_within(const char *path, const char *directory)
{
    return text_is(path, directory) || text_is_below(path, directory);
}

static bool has_git(const char *directory)
{
    char git[PATH_MAX + sizeof "/.git"];
    snprintf(git, sizeof git, "%s/.git", directory);
    return !access(git, F_OK);
}

bool checkout_top_find(const char *directory, char top[PATH_MAX])
{
    text_copy(directory, top, PATH_MAX);
    for (char *slash; (slash = strrchr(top, '/')); *slash = '\0')
        if (has_git(top))
            return true;
    text_copy(directory, top, PATH_MAX);
    return false;
}

/* ---- which folder is the run's? ---- */

/* The parents with equal names move too, since a test may use ../bin. */
static struct relocation relocation_make(const char *old, const char *new)
{
    struct relocation r;
    text_copy(old, r.from, sizeof r.from);
    text_copy(new, r.to, sizeof r.to);
    for (;;) {
        char *from_name = strrchr(r.from, '/');
        char *to_name = strrchr(r.to, '/');
        assert(from_name && to_name);
        if (from_name == r.from || to_name == r.to || !text_is(from_name, to_name) || has_git(r.to))
            return r;
        *from_name = *to_name = '\0';
    }
}

/* The files by which a checkout is recognized. A compiled test may have read none, but it has a source file. */
static void landmarks_list(struct words *out, const struct shrink_origin *o)
{
    struct inputs inputs;
    const char *source = text_base_name(o->result.place);
    inputs_read(&inputs, o->path, 0, &(struct drd_error){0});
    for (size_t i = 0; i < inputs.count; i++) {
        const struct input *file = inputs.item[i];
        if ((file->was_found || file->execs) && !inputs_is_output(&inputs, file->path))
            words_add(out, file->path);
    }
    inputs_fini(&inputs);

    struct programs programs;
    programs_read(&programs, o->path);
    for (size_t i = 0; i < programs.count; i++)
        words_add(out, programs.file[i].path);
    programs_fini(&programs);
    words_add(out, o->directory);
    if (*source)
        words_take(out, xasprintf("%s/%.*s", o->directory, (int)strcspn(source, ":"), source));
}

/* The run's directory and its parents would count for any folder. */
static size_t landmarks_count(const struct words *landmarks, const struct relocation *r, const char *directory)
{
    size_t count = 0;
    for (size_t i = 0; i < landmarks->count; i++) {
        const char *path = landmarks->word[i];
        if (!text_is_below(path, r->from) || is_within(directory, path))
            continue;
        char *moved = relocation_text(r, path);
        count += !access(moved, F_OK);
        free(moved);
    }
    return count;
}

/* A run does not say where its repository began. So this tries each end of its directory below `top`, and the current
 * directory. Names alone would mislead: GitHub runs a job in raft/raft, and the project may have a folder raft. */
static bool best_find(struct relocation *best, const struct shrink_origin *o, const char *directory, const char *top,
                      const char *here)
{
    struct words landmarks = {0};
    struct words candidates = {0};
    size_t most = 0;
    landmarks_list(&landmarks, o);
    for (const char *end = directory; end; end = strchr(end + 1, '/'))
        words_take(&candidates, xasprintf("%s%s", top, end));
    words_add(&candidates, here);
    words_add(&candidates, top);
    for (size_t i = 0; i < candidates.count; i++) {
        const struct relocation r = relocation_make(directory, candidates.word[i]);
        const size_t count = access(candidates.word[i], X_OK) ? 0 : landmarks_count(&landmarks, &r, directory);
        if (count > most) {
            most = count;
            *best = r;
        }
    }
    words_fini(&candidates);
    words_fini(&landmarks);
    return most > 0;
}

static void typed_directory_read(const struct shrink_origin *o, char directory[PATH_MAX])
{
    struct typed_command typed = {0};
    struct store *run = store_open(o->path, STORE_READ, NULL);
    text_copy(run && typed_read(&typed, run) ? typed.directory : o->directory, directory, PATH_MAX);
    typed_fini(&typed);
    store_close(run);
}

void relocation_find(struct relocation *r, const struct shrink_origin *o)
{
    char directory[PATH_MAX];
    char here[PATH_MAX];
    char top[PATH_MAX];
    struct stat old;
    *r = (struct relocation){0};
    typed_directory_read(o, directory);
    if (!pack_path_good(directory) || !pack_path_good(o->directory) || !getcwd(here, sizeof here))
        return;

    const bool is_in_git = checkout_top_find(here, top);
    const bool exists = !access(directory, X_OK) && !stat(directory, &old);
    const bool is_own = exists && old.st_uid == geteuid();
    if (exists && (is_within(directory, top) || is_within(here, directory)))
        return;
    /* Outside a repository, another folder with a test.sh is more likely another test than another checkout. */
    if (is_own && !o->is_foreign && !is_in_git)
        return;
    if (!best_find(r, o, directory, top, here) && !is_own)
        *r = relocation_make(directory, here);
}

/* ---- paths ---- */

static bool is_of_name(char c)
{
    return isalnum((unsigned char)c) || (c && strchr("._-+", c)) || c & 0x80;
}

char *relocation_text(const struct relocation *r, const char *text)
{
    char *moved = NULL;
    size_t size;
    const size_t length = strlen(r->from);
    FILE *out = xopen_memstream(&moved, &size);
    for (const char *at = text; *at;) {
        const bool begins_path = at == text || !is_of_name(at[-1]);
        if (length && begins_path && text_starts(at, r->from) && !is_of_name(at[length])) {
            fputs(r->to, out);
            at += length;
        } else {
            fputc(*at++, out);
        }
    }
    fclose(out);
    return moved;
}

void relocation_directory(const struct relocation *r, char directory[PATH_MAX])
{
    char *moved = relocation_text(r, directory);
    text_copy(moved, directory, PATH_MAX);
    free(moved);
}

static void first_program_name(const struct relocation *r, const char *run, char **word)
{
    struct programs programs;
    programs_read(&programs, run);
    const char *path = programs.count ? programs.file->path : "";
    if (text_is_below(path, r->from) && text_is(text_base_name(path), *word)) {
        free(*word);
        *word = xstrdup(path);
    }
    programs_fini(&programs);
}

void relocation_command(const struct relocation *r, const char *run, char **command)
{
    if (!*r->from)
        return;
    if (!strchr(*command, '/'))
        first_program_name(r, run, command);
    for (char **word = command; *word; word++) {
        char *moved = relocation_text(r, *word);
        free(*word);
        *word = moved;
    }
}

void relocation_link(const struct relocation *r, const char *overlay)
{
    if (*r->from && !is_within(r->to, r->from)) /* Otherwise the link would lead into itself. */
        programs_link(overlay, r->from, r->to);
}

/* ---- variables ---- */

/* The entries of a search path that are in the project come before the user's. NULL: there are none. */
static char *search_path_join(const struct relocation *r, const char *list, const char *own)
{
    struct words entries = {0};
    char *copy = xstrdup(list);
    for (char *rest = copy, *entry; (entry = strsep(&rest, ":"));)
        if (*r->from && is_within(entry, r->to))
            words_add(&entries, entry);
    words_add(&entries, own);
    char *joined = entries.count > 1 ? words_join(entries.word, ":") : NULL;
    words_fini(&entries);
    free(copy);
    return joined;
}

/* NULL: the variable stays as the user has it. */
static char *value_choose(const struct relocation *r, const struct inputs *inputs, const char *name, const char *old)
{
    char *value = relocation_text(r, old);
    const char *own = getenv(name);
    const bool is_missing_place = *old == '/' && text_is(value, old) && access(old, F_OK);
    if (!own && !is_missing_place)
        return value;

    /* A place on the job's machine, such as its JAVA_HOME, means nothing here. But a test needs its scratch folder. */
    char *chosen = NULL;
    if (own && text_ends(name, "PATH"))
        chosen = search_path_join(r, value, own);
    else if (!own && inputs_has_output_below(inputs, old))
        chosen = xstrdup(temporary_directory());
    free(value);
    return chosen;
}

void relocation_variables(const struct relocation *r, const char *run, struct words *out)
{
    struct inputs inputs;
    char **environment = environment_of(run, &(struct drd_error){0});
    inputs_read(&inputs, run, 0, &(struct drd_error){0});
    for (char **entry = environment; entry && *entry; entry++) {
        char *given = noise_variable_as_given(*entry);
        char *old = given;
        const char *name = strsep(&old, "=");
        char *value = old ? value_choose(r, &inputs, name, old) : NULL;
        if (value)
            words_take(out, xasprintf("%s=%s", name, value));
        free(value);
        free(given);
    }
    inputs_fini(&inputs);
    words_free(environment);
}
