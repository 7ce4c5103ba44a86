#include "replay/packing.h"
#include "replay/missing.h"
#include "replay/recorded_file.h"

#include <elfutils/libdw.h>
#include <elfutils/libdwelf.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "replay/manifest.h"
#include "replay/mapped.h"
#include "replay/recorded_by.h"
#include "store/carried.h"
#include "store/file_cache.h"
#include "store/hosts.h"
#include "store/mask.h"
#include "store/origin.h"
#include "store/pack.h"
#include "util/alloc.h"
#include "util/modified.h"
#include "util/text.h"

/* A file that a process had mapped. */
struct wanted {
    char *path;
    struct build_id id;
};

struct packing {
    struct store *run, *pack;
    const struct packing_options *options;
    struct packing_totals *totals;
    struct wanted *file;
    size_t files;
    bool is_withheld; /* The latest file contains a secret. Its symbols may too, in compressed form. */
};

/* ---- what is wanted ---- */

static void wanted_add(void *context, const char *path, uint64_t base, const struct build_id *id)
{
    struct packing *p = context;
    (void)base;
    if (path[0] != '/')
        return; /* the vdso; and what ld.so was told by a relative path is found by no replay */
    for (size_t i = 0; i < p->files; i++)
        if (!strcmp(p->file[i].path, path)) {
            if (!p->file[i].id.length && !p->file[i].id.stamp) /* the first piece of it that was seen may have been another than its head */
                p->file[i].id = *id;
            return;
        }
    *ARRAY_ADD(p->file, p->files) = (struct wanted){ xstrdup(path), *id };
}

static bool want_process(struct packing *p, uint32_t number, struct drd_error *e)
{
    struct trace_event event;
    struct stream *st = stream_open(p->run, number, e);
    int more = st ? stream_next(st, &event, e) : -1;
    if (more > 0)
        mapped_at_start(&event, wanted_add, p);
    while (more > 0 && (more = stream_next(st, &event, e)) > 0)
        mapped_later(&event, wanted_add, p);
    stream_close(st);
    return more >= 0;
}

static int by_path(const void *a, const void *b)
{
    return strcmp(((const struct wanted *)a)->path, ((const struct wanted *)b)->path);
}

static bool want_all(struct packing *p, struct drd_error *e)
{
    const struct store_process *process = NULL;
    size_t count = 0;
    bool ok = store_processes(p->run, &process, &count, e);
    for (size_t i = 0; i < count; i++) {
        if (ok && process[i].number && process[i].events && !recorded_by_lost_command(p->run, &process[i]))
            ok = want_process(p, process[i].number, e);
    }
    if (p->files)
        qsort(p->file, p->files, sizeof *p->file, by_path); /* whatever the order, the same pack */
    return ok;
}

/* ---- putting it in ---- */

static bool put(struct packing *p, const char *path, int fd, const char *id, struct drd_error *e)
{
    uint64_t stored = 0;
    off_t size = lseek(fd, 0, SEEK_END);
    bool ok = pack_add(p->pack, path, fd, id, &stored, e);
    p->is_withheld = ok && pack_is_withheld(p->pack, fd);
    close(fd);
    if (p->is_withheld) {
        p->totals->left_out++;
        return true;
    }
    p->totals->files += ok;
    p->totals->bytes += ok && size > 0 ? (uint64_t)size : 0;
    p->totals->stored += stored;
    return ok;
}

/* A run carries the loader that recorded it. */
static int open_carried(struct packing *p, const char *path, const char *id)
{
    struct drd_error ignored = { 0 };
    int fd = memfd_create("drd-object", MFD_CLOEXEC);
    if (fd < 0 || (carried_extract(p->run, strrchr(path, '/') + 1, id, fd, &ignored) > 0 && !fchmod(fd, 0755)))
        return fd;
    close(fd);
    return -1;
}

static void id_text(const struct build_id *id, char out[2 * BUILD_ID_MAX + 1])
{
    *out = 0;
    if (id->length)
        build_id_text(id, out, 2 * BUILD_ID_MAX + 1);
}

static bool leave_out(struct packing *p, const struct drd_error *why, struct drd_error *e)
{
    if (!p->options->force)
        return error_set(e, why->exit_code,
                         "%s; pack the run on the machine that recorded it, or use --force to leave the file out",
                         why->message);
    p->totals->left_out++;
    if (p->options->notice)
        p->options->notice(p->options->context, why->message);
    return true;
}

/* Of the first release: replay/compat.h has another in its place. Later ones are in the run that they recorded. */
static bool is_replaced_shim(const char *path)
{
    return !strcmp(text_base_name(path), "libdrd_shim.so");
}

/* A simulated run has no digests of its data files, such as the JDK's modules. Only a local run may name such a file.
 * A killed recorder leaves no digests at all. */
static int open_unnoted(struct packing *p, const struct wanted *w)
{
    char key[FILE_CACHE_KEY];
    struct stat status;
    if (recorded_file_key(p->run, w->path, &w->id, key))
        return -1;
    if (w->id.stamp ? !recorded_file_is_here(p->run, w->path, &w->id) : !origin_is_local(p->run))
        return -1;

    const int fd = open(w->path, O_RDONLY | O_NONBLOCK | O_NOCTTY | O_CLOEXEC);
    const bool is_unchanged = fd >= 0 && !fstat(fd, &status) &&
                              (w->id.stamp || !modified_after(&status, store_fact_time(p->run, "started")));
    if (is_unchanged && file_cache_key(fd, "", key) && file_cache_note(p->pack, w->path, w->id.stamp, key, &(struct drd_error){0}))
        return fd;
    if (fd >= 0)
        close(fd);
    return -1;
}

static bool put_file(struct packing *p, const struct wanted *w, struct drd_error *e)
{
    char id[2 * BUILD_ID_MAX + 1];
    struct drd_error why = { 0 };
    id_text(&w->id, id);
    int fd = open_unnoted(p, w);
    if (fd < 0)
        fd = recorded_file_find(p->run, w->path, &w->id);
    if (fd < 0)
        fd = open_carried(p, w->path, id);
    if (fd < 0 && is_replaced_shim(w->path))
        return true;
    if (fd >= 0)
        return put(p, w->path, fd, id, e);

    if (missing_is(w->path))
        error_set(&why, DRD_EXIT_CANNOT, "%s is missing", w->path);
    else if (access(w->path, R_OK) != 0)
        error_set_errno(&why, DRD_EXIT_CANNOT, "%s", w->path);
    else
        error_set(&why, DRD_EXIT_CANNOT, "%s is not the recorded file", w->path);
    return leave_out(p, &why, e);
}

/* What ld.so reads beside them: its cache is mapped while it works, and so has its part in where the libraries come to lie. */
static bool put_loader_files(struct packing *p, struct drd_error *e)
{
    static const char *const files[] = { "/etc/ld.so.cache", "/etc/ld.so.preload" };
    bool ok = true;
    for (size_t i = 0; ok && i < sizeof files / sizeof *files; i++) {
        int fd = open(files[i], O_RDONLY | O_CLOEXEC);
        ok = fd < 0 || put(p, files[i], fd, "", e);
    }
    return ok;
}

/* ---- symbols ---- */

static int open_debug(struct packing *p, const struct build_id *id, char path[PATH_MAX])
{
    char here[PATH_MAX];
    if (!build_id_debug_path(BUILD_ID_DEBUG, id, path, PATH_MAX))
        return -1;
    return build_id_debug_file(id, here, sizeof here) ? open(here, O_RDONLY | O_CLOEXEC) : recorded_file_unpack(p->run, path, id);
}

static bool put_debug(struct packing *p, const struct build_id *id, const char *path, int fd, struct drd_error *e)
{
    char hex[2 * BUILD_ID_MAX + 1];
    id_text(id, hex);
    p->totals->symbols++;
    return put(p, path, fd, hex, e);
}

/* What several files of symbols have in common, dwz(1) moves to one that they lead to by its build-id. */
static bool common_id(int fd, struct build_id *out)
{
    const char *name;
    const void *id;
    lseek(fd, 0, SEEK_SET);
    Dwarf *dwarf = dwarf_begin(fd, DWARF_C_READ);
    ssize_t length = dwarf ? dwelf_dwarf_gnu_debugaltlink(dwarf, &name, &id) : 0;
    bool found = length > 0 && length <= BUILD_ID_MAX;
    out->length = 0;
    if (found) {
        memcpy(out->byte, id, (size_t)length);
        out->length = (size_t)length;
    }
    dwarf_end(dwarf);
    return found;
}

static bool put_symbols(struct packing *p, const struct build_id *id, struct drd_error *e)
{
    char path[PATH_MAX];
    struct build_id common = { 0 };
    int fd = open_debug(p, id, path);
    if (fd < 0)
        return true;
    bool more = common_id(fd, &common);
    if (!put_debug(p, id, path, fd, e))
        return false;
    fd = more ? open_debug(p, &common, path) : -1;
    return fd < 0 || put_debug(p, &common, path, fd, e);
}

/* ---- all of it ---- */

/* The hosts of a merged run that have files of their own keep them. */
static bool put_trees(struct packing *p, struct drd_error *e)
{
    struct pack_file *list;
    size_t count;
    bool ok = pack_files(p->run, &list, &count, e);
    for (size_t i = 0; ok && i < count; i++) {
        if (!strncmp(list[i].path, HOST_TREES, strlen(HOST_TREES)))
            ok = pack_add_from(p->pack, list[i].path, p->run, &list[i], e);
    }
    pack_files_free(list, count);
    return ok;
}

static bool put_all(struct packing *p, struct drd_error *e)
{
    bool ok = put_loader_files(p, e) && put_trees(p, e);
    for (size_t i = 0; ok && i < p->files; i++) {
        p->is_withheld = false;
        ok = put_file(p, &p->file[i], e);
        if (ok && p->options->symbols && !p->is_withheld)
            ok = put_symbols(p, &p->file[i].id, e);
    }
    return ok;
}

bool packing_fill(struct store *run, struct store *pack, const struct packing_options *options, struct packing_totals *totals,
                  struct drd_error *e)
{
    struct packing p = { .run = run, .pack = pack, .options = options, .totals = totals };
    *totals = (struct packing_totals){ 0 };
    elf_version(EV_CURRENT);
    const bool was_revealed = mask_reveal(run, true); /* A secret may be part of a path. */
    bool ok = want_all(&p, e) && pack_tables(pack, e) && put_all(&p, e);
    mask_reveal(run, was_revealed);
    for (size_t i = 0; i < p.files; i++)
        free(p.file[i].path);
    free(p.file);
    return ok;
}
