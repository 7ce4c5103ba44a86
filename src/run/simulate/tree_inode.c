/* Inodes and directories: the host's as they are, read only, and over them what the run makes and changes, in memory. Inode numbers count
 * up in the order in which files are made, those of the host follow from their names. Sources: stat(2), path_resolution(7). */
#include "simulate/clock.h"
#include "simulate/interfaces.h"
#include "simulate/jvm.h"
#include "simulate/tree_internal.h"

#include <dirent.h>
#include <fcntl.h>
#include <linux/magic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <unistd.h>

#include "util/alloc.h"
#include "util/file.h"
#include "util/search.h"
#include "util/text.h"
#include "util/textfile.h"

struct timespec tree_time(const struct machine *m)
{
    return clock_span(m->box ? m->box->now + m->box->epoch : 0);
}

struct inode *inode_create(struct machine *m, uint32_t mode)
{
    struct inode *i = xcalloc(1, sizeof *i);
    i->number = ++m->next_inode;
    i->mode = mode;
    i->owner = i->group = m->user;
    i->held_by_all = &m->memory.files;
    i->links = S_ISDIR(mode) ? 2 : 1;
    i->access = i->change = i->modified = tree_time(m);
    i->loaded = true;
    return i;
}

void inode_free(struct inode *i)
{
    durable_done(i);
    if (i->held)
        content_hold(i, 0);
    for (size_t k = 0; k < i->entries; k++) {
        free(i->entry[k].name);
        if (i->entry[k].inode && (S_ISDIR(i->entry[k].inode->mode) || !--i->entry[k].inode->links))
            inode_free(i->entry[k].inode);
    }
    free(i->entry);
    free(i->host);
    if (i->shared) {
        munmap(i->data, i->capacity);
        close(i->shared);
    } else {
        free(i->data);
    }
    free(i->space.hole);
    free(i->target);
    free(i->proc);
    free(i);
}

void tree_hold(struct inode *i)
{
    i->opened++;
}

void tree_let_go(struct machine *m, struct inode *i)
{
    (void)m;
    if (!--i->opened && !i->links)
        inode_free(i);
}

void inode_unlink(struct inode *i)
{
    if (i->links)
        i->links--;
    if (!i->links && !i->opened)
        inode_free(i);
}

/* It stays until the world ends: processes may stand in it, and files that are open name it as their parent. */
void directory_remove(struct machine *m, struct inode *d)
{
    d->links = 0;
    if (d->removed) /* before a loss of power brought it back */
        return;
    d->removed = true;
    d->before = m->removed;
    m->removed = d;
    tree_hold(d);
}

static void removed_free(struct machine *m)
{
    struct inode *gone = NULL;
    for (struct inode *d = m->removed, *before; d; d = before) {
        before = d->before;
        if (d->links) /* it is in the tree again */
            continue;
        d->before = gone;
        gone = d;
    }
    for (struct inode *before; gone; gone = before) {
        before = gone->before;
        inode_free(gone);
    }
    m->removed = NULL;
}

struct inode *inode_find(struct inode *below, uint64_t number)
{
    struct inode *found = below->number == number ? below : NULL;
    for (size_t k = 0; k < below->entries && !found; k++)
        if (below->entry[k].inode)
            found = inode_find(below->entry[k].inode, number);
    return found;
}

/* Of a file of the host: by its name, so that what else is there does not count. FNV-1a, above all numbers of this world's. */
uint64_t host_number(const char *path)
{
    uint64_t hash = 0xcbf29ce484222325ull;
    for (; *path; path++)
        hash = (hash ^ (uint8_t)*path) * 0x100000001b3ull;
    return 1ull << 40 | (hash & ((1ull << 40) - 1));
}

/* Programs look up their own host's name. */
static void own_name_add(struct inode *hosts)
{
    char *text = textfile_read(hosts->host, DRD_EXIT_FATAL, NULL);
    char *both = xasprintf("%s\n127.0.0.1 " SIMULATED_HOST_NAME "\n", text ? text : "");
    hosts->data = (uint8_t *)both;
    hosts->size = hosts->capacity = hosts->written = strlen(both);
    hosts->loaded = true;
    free(text);
}

/* overlayfs copies an old file or directory when something is written there, and the copy looks new. A directory that
 * has old parts has one link, and any file in it may be such a copy. */
static bool may_be_copy(const char *path, bool is_directory)
{
    char directory[PATH_MAX];
    struct stat st;
    struct statfs system;
    const int length = is_directory ? (int)strlen(path) : (int)(text_base_name(path) - path);
    snprintf(directory, sizeof directory, "%.*s", length, path);
    return !statfs(directory, &system) && system.f_type == OVERLAYFS_SUPER_MAGIC && !stat(directory, &st) &&
           st.st_nlink == 1;
}

static bool is_too_new(const struct machine *m, const char *path)
{
    struct statx st;
    const uint64_t newest = m->options.newest_file;
    if (!newest || statx(AT_FDCWD, path, AT_SYMLINK_NOFOLLOW, STATX_TYPE | STATX_BTIME, &st))
        return false;
    if (!(st.stx_mask & STATX_BTIME) || (uint64_t)st.stx_btime.tv_sec * SECOND + st.stx_btime.tv_nsec <= newest)
        return false;
    return !may_be_copy(path, S_ISDIR(st.stx_mode));
}

/* Whether the overlay has something that takes the place of this path. A directory only adds its names to a real one
 * that can be entered. A link to a directory stays a link. */
static bool is_replaced(const struct machine *m, const char *path, char replacement[PATH_MAX], struct stat *st)
{
    struct stat real;
    if (!m->options.overlay || snprintf(replacement, PATH_MAX, "%s%s", m->options.overlay, path) >= PATH_MAX ||
        stat(replacement, st))
        return false;
    if (!S_ISDIR(st->st_mode) || lstat(replacement, st) || S_ISLNK(st->st_mode))
        return true;
    return stat(path, &real) || !S_ISDIR(real.st_mode) || access(path, X_OK);
}

static struct inode *host_inode(struct machine *m, const char *path)
{
    struct stat st;
    char target[PATH_MAX], replacement[PATH_MAX];
    const uint64_t number = host_number(path);
    const bool is_in_overlay = is_replaced(m, path, replacement, &st);
    if (!is_in_overlay && lstat(path, &st))
        return NULL;
    if (is_in_overlay && !S_ISDIR(st.st_mode))
        path = replacement;
    if (!(S_ISREG(st.st_mode) || S_ISDIR(st.st_mode) || S_ISLNK(st.st_mode)) || is_too_new(m, path))
        return NULL;
    struct inode *i = inode_create(m, st.st_mode);
    i->host = xstrdup(path);
    i->number = number;
    m->next_inode--;
    i->loaded = false;
    permissions_own(m, i, &st);
    i->size = i->space.end = (uint64_t)st.st_size;
    i->modified = i->change = i->access = st.st_mtim;
    if (S_ISDIR(st.st_mode)) /* others make files there meanwhile */
        i->modified = i->change = i->access = (struct timespec){(time_t)(m->box->epoch / SECOND), 0};
    if (S_ISLNK(st.st_mode) && file_link_read(path, target, sizeof target))
        i->target = xstrdup(target);
    if (S_ISREG(st.st_mode) && !strcmp(path, "/etc/hosts"))
        own_name_add(i);
    return i;
}

static size_t entry_place(const struct inode *d, const char *name, bool *there)
{
    const size_t place = COUNT_BEFORE(i, d->entries, strcmp(d->entry[i].name, name) < 0);
    *there = place < d->entries && !strcmp(d->entry[place].name, name);
    return place;
}

void entry_set(struct inode *d, const char *name, struct inode *i)
{
    bool there;
    size_t at = entry_place(d, name, &there);
    if (!there) {
        d->entry = xrealloc(d->entry, (d->entries + 1) * sizeof *d->entry);
        memmove(d->entry + at + 1, d->entry + at, (d->entries++ - at) * sizeof *d->entry);
        d->entry[at] = (struct entry){xstrdup(name), NULL};
    }
    d->entry[at].inode = i;
    if (i)
        i->was_named = true;
    if (i && S_ISDIR(i->mode))
        i->parent = d;
}

/* Runs are not part of the world that makes them. */
static bool is_run(const char *name)
{
    const char *dot = strstr(name, ".drd");
    return dot && (!dot[4] || dot[4] == '-' || dot[4] == '.');
}

/* Test programs, and the main class of a JVM's test, are in .drd/built. The rest of that store stays hidden. */
static bool is_hidden(const struct machine *m, const struct inode *d, const char *name)
{
    if (text_ends(d->host, "/.drd"))
        return !text_is(name, "built");
    return is_run(name) && !(text_is(name, ".drd") && (m->shows_built || jvm_asks(m)));
}

struct inode *entry_get(struct machine *m, struct inode *d, const char *name)
{
    bool there;
    char path[PATH_MAX + 300];
    size_t at = entry_place(d, name, &there);
    if (there)
        return d->entry[at].inode;
    if (!d->host || d->listed || is_hidden(m, d, name))
        return NULL;
    snprintf(path, sizeof path, "%s/%s", !strcmp(d->host, "/") ? "" : d->host, name);
    struct inode *i = host_inode(m, path);
    entry_set(d, name, i); /* also that there is none */
    return i;
}

static void names_add(const char *directory, char ***name, size_t *count)
{
    DIR *host = opendir(directory);
    for (struct dirent *one; host && (one = readdir(host));) {
        if (is_run(one->d_name) || !strcmp(one->d_name, ".") || !strcmp(one->d_name, ".."))
            continue;
        *ARRAY_ADD(*name, *count) = xstrdup(one->d_name);
    }
    if (host)
        closedir(host);
}

/* The names of the host, in an order that is the same everywhere. The top of an overlay may hold DRD's own files. */
void directory_list(struct machine *m, struct inode *d)
{
    char **name = NULL;
    size_t count = 0;
    if (!d->host || d->listed) {
        d->listed = true;
        return;
    }

    names_add(d->host, &name, &count);
    if (m->options.overlay && !text_is(d->host, "/")) {
        char *replacements = xasprintf("%s%s", m->options.overlay, d->host);
        names_add(replacements, &name, &count);
        free(replacements);
    }
    if (count)
        qsort(name, count, sizeof *name, text_order);
    for (size_t i = 0; i < count; i++) {
        entry_get(m, d, name[i]);
        free(name[i]);
    }
    free(name);
    d->listed = true;
}

void tree_destroy(struct machine *m)
{
    durable_fini(m);
    removed_free(m);
    if (m->tree)
        inode_free(m->tree);
    m->tree = NULL;
}

bool directory_empty(struct machine *m, struct inode *d)
{
    directory_list(m, d);
    for (size_t i = 0; i < d->entries; i++)
        if (d->entry[i].inode)
            return false;
    return true;
}
