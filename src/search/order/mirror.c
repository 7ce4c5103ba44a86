#include "order/mirror.h"

#include <dirent.h>
#include <fcntl.h>
#include <fts.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "util/alloc.h"
#include "util/file.h"
#include "util/temporary.h"
#include "util/text.h"

#define ENTRIES_MOST 3000
#define BYTES_MOST (64 << 20)
#define LINKED_PARENTS 5

/* The time tells later whether a run has changed the file. */
static bool timed_copy(const char *from, const char *to, const struct stat *st)
{
    const int in = open(from, O_RDONLY | O_CLOEXEC);
    const int out = open(to, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, st->st_mode & 0777);
    const bool is_copied = file_copy(in, out) && !futimens(out, (struct timespec[]){st->st_atim, st->st_mtim});
    close(in);
    close(out);
    return is_copied;
}

/* Hidden folders, caches of builds and virtual environments are large, and are only linked. */
static bool is_of_tools(const char *directory)
{
    char *tag = xasprintf("%s/CACHEDIR.TAG", directory);
    char *environment = xasprintf("%s/pyvenv.cfg", directory);
    const bool is = *text_base_name(directory) == '.' || !access(tag, F_OK) || !access(environment, F_OK);
    free(tag);
    free(environment);
    return is;
}

/* Copies the file or directory of this name, such as "/testdata", or "" for all. */
static bool tree_copy(struct mirror *m, const char *name, bool is_first)
{
    char *top = xasprintf("%s%s", m->original, name);
    FTS *tree = fts_open((char *[]){top, NULL}, FTS_PHYSICAL | FTS_NOCHDIR, NULL);
    bool is_good = tree != NULL;
    for (FTSENT *f; is_good && (f = fts_read(tree));) {
        const char *entry = f->fts_path + strlen(m->original);
        if (f->fts_info == FTS_DP || f->fts_info == FTS_NS)
            continue;
        char *to = xasprintf("%s%s", m->copy, entry);
        if (f->fts_info == FTS_D && (!*entry || !is_of_tools(f->fts_path)))
            is_good = !mkdir(to, 0700);
        else if (f->fts_info == FTS_F)
            is_good = f->fts_statp->st_size < BYTES_MOST && timed_copy(f->fts_path, to, f->fts_statp);
        else
            is_good = !symlink(f->fts_path, to) && !fts_set(tree, f, FTS_SKIP);
        free(to);
        if (!is_first)
            continue;
        words_add(&m->entry, entry);
        m->bytes += (size_t)f->fts_statp->st_size;
        is_good = is_good && m->entry.count < ENTRIES_MOST && m->bytes < BYTES_MOST;
    }
    if (tree)
        fts_close(tree);
    free(top);
    return is_good;
}

static void entries_link(const char *directory, const char *root, const char *except)
{
    DIR *list = opendir(directory);
    size_t links = 0;
    for (const struct dirent *d; list && links < ENTRIES_MOST && (d = readdir(list));) {
        char *from = xasprintf("%s/%s", directory, d->d_name);
        char *to = xasprintf("%s%s", root, from);
        if (!text_is(d->d_name, except))
            links += !symlink(from, to);
        free(from);
        free(to);
    }
    if (list)
        closedir(list);
}

static void parents_make(const char *original, const char *root)
{
    size_t depth = 0;
    for (const char *at = original; *at; at++)
        depth += *at == '/';
    mkdir(root, 0700);
    for (const char *slash = original; (slash = strchr(slash + 1, '/'));) {
        char *parent = xstrndup(original, (size_t)(slash - original));
        char *child = xstrndup(slash + 1, strcspn(slash + 1, "/"));
        char *copy = xasprintf("%s%s", root, parent);
        if (!mkdir(copy, 0700) && --depth <= LINKED_PARENTS)
            entries_link(parent, root, child);
        free(parent);
        free(child);
        free(copy);
    }
}

bool mirror_make(struct mirror *m, const char *original, const char *root)
{
    *m = (struct mirror){.original = original};
    snprintf(m->copy, sizeof m->copy, "%.2000s%.2000s", root, original);
    const bool contains_root = text_starts(root, original) && strchr("/", root[strlen(original)]);
    if (!contains_root && original[1]) {
        parents_make(original, root);
        if (tree_copy(m, "", true))
            return true;
    }
    temporary_tree_remove(root);
    words_fini(&m->entry);
    *m->copy = '\0';
    return false;
}

static bool is_changed(const struct mirror *m, const FTSENT *f)
{
    struct stat st;
    const struct stat *now = f->fts_statp;
    char *original = xasprintf("%s%s", m->original, f->fts_path + strlen(m->copy));
    const bool is_new = lstat(original, &st) != 0;
    free(original);
    if (is_new || f->fts_info != FTS_F)
        return is_new;
    return st.st_size != now->st_size || memcmp(&st.st_mtim, &now->st_mtim, sizeof st.st_mtim) != 0;
}

void mirror_changes_list(const struct mirror *m, struct words *paths)
{
    if (!*m->copy)
        return;
    FTS *tree = fts_open((char *[]){(char *)m->copy, NULL}, FTS_PHYSICAL | FTS_NOCHDIR, NULL);
    for (FTSENT *f; tree && (f = fts_read(tree));) {
        if (f->fts_info == FTS_DP || !is_changed(m, f))
            continue;
        words_add(paths, f->fts_path);
        fts_set(tree, f, FTS_SKIP); /* A new directory is one change. */
    }
    if (tree)
        fts_close(tree);

    for (size_t i = 0; i < m->entry.count; i++) {
        struct stat st;
        char *path = xasprintf("%s%s", m->copy, m->entry.word[i]);
        if (lstat(path, &st))
            words_add(paths, path);
        free(path);
    }
}

void mirror_undo(struct mirror *m, const char *path)
{
    if (remove(path))
        temporary_tree_remove(path);
    tree_copy(m, path + strlen(m->copy), false);
}
