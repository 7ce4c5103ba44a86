#include "order/sandbox.h"

#include <fcntl.h>
#include <fts.h>
#include <mntent.h>
#include <sched.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <unistd.h>

#include "util/alloc.h"
#include "util/namespaces.h"
#include "util/temporary.h"
#include "util/text.h"

#define CHANGES_MOST 4096

static bool is_below(const char *path, const char *directory)
{
    return text_is(path, directory) || text_is_below(path, directory);
}

static void layer_path(const struct sandbox *s, const char *part, size_t layer, char out[PATH_MAX])
{
    snprintf(out, PATH_MAX, "%.4000s/layers/%s%zu", s->scratch, part, layer);
}

/* ---- overlays ---- */

/* An overlay would hide the file systems that are mounted inside its directory. */
static bool has_inner_mount(const char *directory)
{
    bool has = false;
    FILE *table = setmntent("/proc/self/mounts", "re");
    for (const struct mntent *m; table && !has && (m = getmntent(table));)
        has = text_is_below(m->mnt_dir, directory);
    if (table)
        endmntent(table);
    return has || !table;
}

static void cover_add(struct sandbox *s, const char *directory)
{
    char real[PATH_MAX];
    if (!directory || !realpath(directory, real) || !strcmp(real, "/") || has_inner_mount(real))
        return;
    for (size_t i = s->covered.count; i-- > 0;) {
        if (is_below(real, s->covered.word[i]))
            return;
        if (is_below(s->covered.word[i], real))
            words_remove(&s->covered, i);
    }
    words_add(&s->covered, real);
}

/* Tests also write to other folders of their repository or module. */
static void project_cover(struct sandbox *s, const char *test_directory)
{
    char *directory = xstrdup(test_directory);
    cover_add(s, directory);
    for (char *slash; (slash = strrchr(directory, '/')); *slash = '\0') {
        static const char *const marks[] = {".git", "go.mod", "Cargo.toml", "pyproject.toml"};
        for (size_t i = 0; i < sizeof marks / sizeof *marks; i++) {
            char *mark = xasprintf("%s/%s", directory, marks[i]);
            if (!access(mark, F_OK))
                cover_add(s, directory);
            free(mark);
        }
    }
    free(directory);
}

/* The options name descriptors, because a path may have a comma or a colon. */
static bool overlay_mount(const struct sandbox *s, size_t layer)
{
    char upper[PATH_MAX];
    char work[PATH_MAX];
    struct stat st;
    const char *lower = s->covered.word[layer];
    layer_path(s, "upper", layer, upper);
    layer_path(s, "work", layer, work);
    mkdir(upper, 0700);
    mkdir(work, 0700);
    if (stat(lower, &st) || chmod(upper, st.st_mode & 07777))
        return false;

    const int flags = O_PATH | O_CLOEXEC;
    const int fd[] = {open(lower, flags), open(upper, flags), open(work, flags)};
    char *options = xasprintf("lowerdir=/proc/self/fd/%d,upperdir=/proc/self/fd/%d,workdir=/proc/self/fd/%d,userxattr",
                              fd[0], fd[1], fd[2]);
    bool is_mounted = !mount("overlay", lower, "overlay", 0, options);
    *strrchr(options, ',') = '\0'; /* Linux has that option since 5.11. */
    is_mounted = is_mounted || !mount("overlay", lower, "overlay", 0, options);
    free(options);
    for (size_t i = 0; i < sizeof fd / sizeof *fd; i++)
        close(fd[i]);
    return is_mounted;
}

static bool scratch_expose(const struct sandbox *s, int scratch)
{
    char source[64];
    snprintf(source, sizeof source, "/proc/self/fd/%d", scratch);
    return !mount(source, s->scratch, NULL, MS_BIND | MS_REC, NULL);
}

void sandbox_enter(struct sandbox *s)
{
    const int scratch = open(s->scratch, O_PATH | O_CLOEXEC);
    while (s->mounted < s->covered.count) {
        const char *directory = s->covered.word[s->mounted];
        const bool is_mounted = overlay_mount(s, s->mounted);
        if (is_mounted && (!is_below(s->scratch, directory) || scratch_expose(s, scratch))) {
            s->mounted++;
            continue;
        }
        if (is_mounted)
            umount2(directory, MNT_DETACH);
        words_remove(&s->covered, s->mounted);
    }
    close(scratch);
}

void sandbox_leave(struct sandbox *s)
{
    while (s->mounted)
        umount2(s->covered.word[--s->mounted], MNT_DETACH);
}

bool sandbox_is_closed(const struct sandbox *s)
{
    for (size_t i = 0; i < s->covered.count; i++)
        if (is_below(s->directory, s->covered.word[i]))
            return true;
    return *s->mirror.copy;
}

void sandbox_open(struct sandbox *s)
{
    s->directory = *s->mirror.copy ? s->mirror.original : s->directory;
    s->covered = (struct words){0};
    s->mirror = (struct mirror){0};
}

void sandbox_init(struct sandbox *s, const char *scratch, const char *test_directory)
{
    char layers[PATH_MAX];
    *s = (struct sandbox){.scratch = scratch, .directory = test_directory};
    snprintf(s->temporary, sizeof s->temporary, "%.4000s/t", scratch);
    snprintf(layers, sizeof layers, "%.4000s/layers", scratch);
    project_cover(s, test_directory);
    cover_add(s, "/tmp");
    cover_add(s, getenv("HOME"));
    /* The scratch directory may be on an overlay itself, which cannot hold the layers of another. */
    const bool is_private = namespaces_enter(CLONE_NEWNS) && !mount(NULL, "/", NULL, MS_REC | MS_PRIVATE, NULL);
    if (!is_private || mkdir(layers, 0700) || mount("tmpfs", layers, "tmpfs", 0, NULL))
        words_fini(&s->covered);
    sandbox_enter(s); /* This drops the directories that refuse an overlay. */
    sandbox_leave(s);

    char *root = xasprintf("%s/copy", scratch);
    if (!sandbox_is_closed(s) && mirror_make(&s->mirror, test_directory, root))
        s->directory = s->mirror.copy;
    free(root);
}

/* ---- changes ---- */

static void tree_list(char *root, const char *shown_root, struct words *paths)
{
    FTS *tree = fts_open((char *[]){root, NULL}, FTS_PHYSICAL | FTS_NOCHDIR, NULL);
    int previous = 0;
    for (FTSENT *f; tree && paths->count < CHANGES_MOST && (f = fts_read(tree)); previous = f->fts_info) {
        const bool is_empty_directory = f->fts_info == FTS_DP && previous == FTS_D;
        const bool is_file = f->fts_info != FTS_D && f->fts_info != FTS_DP;
        if (f->fts_level && (is_file || is_empty_directory))
            words_take(paths, xasprintf("%s%s", shown_root, f->fts_path + strlen(root)));
    }
    if (tree)
        fts_close(tree);
}

void sandbox_changes_list(const struct sandbox *s, struct words *paths)
{
    char root[PATH_MAX];
    for (size_t i = 0; i < s->covered.count; i++) {
        layer_path(s, "upper", i, root);
        tree_list(root, s->covered.word[i], paths);
    }
    mirror_changes_list(&s->mirror, paths);
    text_copy(s->temporary, root, sizeof root);
    tree_list(root, root, paths);
}

void sandbox_undo(struct sandbox *s, const char *path)
{
    if (is_below(path, s->temporary)) {
        remove(path);
        return;
    }
    if (*s->mirror.copy && is_below(path, s->mirror.copy)) {
        mirror_undo(&s->mirror, path);
        return;
    }
    for (size_t i = 0; i < s->covered.count; i++) {
        if (!is_below(path, s->covered.word[i]))
            continue;
        char upper[PATH_MAX];
        layer_path(s, "upper", i, upper);
        char *copy = xasprintf("%s%s", upper, path + strlen(s->covered.word[i]));
        remove(copy);
        free(copy);
    }
}

void sandbox_undo_all(struct sandbox *s)
{
    char path[PATH_MAX];
    for (size_t i = 0; i < s->covered.count; i++) {
        layer_path(s, "upper", i, path);
        temporary_tree_remove(path);
    }
    struct words changed = {0};
    mirror_changes_list(&s->mirror, &changed);
    for (size_t i = 0; i < changed.count; i++)
        mirror_undo(&s->mirror, changed.word[i]);
    words_fini(&changed);
    temporary_tree_remove(s->temporary);
    mkdir(s->temporary, 0700);
}

char *sandbox_path_shown(const struct sandbox *s, const char *path)
{
    if (is_below(path, s->temporary))
        return xasprintf("$TMPDIR%s", path + strlen(s->temporary));
    if (*s->mirror.copy && is_below(path, s->mirror.copy))
        return xasprintf("%s%s", s->mirror.original, path + strlen(s->mirror.copy));
    return xstrdup(path);
}
