#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/utsname.h>
#include <unistd.h>

#include "replay/linked.h"
#include "replay/recorded_by.h"
#include "replay/recorded_file.h"
#include "replay/session.h"
#include "store/file_cache.h"
#include "store/origin.h"
#include "store/pack.h"
#include "util/alloc.h"
#include "util/file.h"
#include "util/text.h"

void session_notice(struct replay *r, const char *line)
{
    if (r->options.notice)
        r->options.notice(r->options.context, line);
}

/* From the run, or from the files that were kept for all runs. */
static bool extract(const struct replay *r, const struct manifest *m, const struct build_id *build, int fd)
{
    const int packed = recorded_file_unpack(r->store, m->program, build);
    const int from = packed >= 0 ? packed : recorded_file_open(r->store, m->program, build);
    const bool is_copied = file_copy(from, fd);
    if (from >= 0)
        close(from);
    return is_copied;
}

/* A pack has the libraries as well, and is laid out whole (session_pack). */
static bool is_pack(const struct replay *r, const struct manifest *m)
{
    struct pack_file *list = NULL;
    size_t count = 0;
    struct drd_error ignored;
    bool found = false;
    if (!pack_files(r->store, &list, &count, &ignored))
        return false;
    for (size_t f = 0; f < count && !found; f++)
        for (size_t i = 1; i < m->objects && !found; i++)
            found = !recorded_by_is_own(list[f].path) && !strcmp(list[f].path, m->object[i].path);
    pack_files_free(list, count);
    return found;
}

static bool libraries_are_here(const struct replay *r, const struct manifest *m)
{
    struct drd_error ignored;
    for (size_t i = 1; i < m->objects; i++)
        if (!recorded_by_is_own(m->object[i].path) &&
            !recorded_file_check(r->store, NULL, m->object[i].path, &m->object[i].id, &ignored))
            return false;
    return true;
}

/* The program is gone, and the run has kept it: it is started from the stage. */
static void use_kept(struct replay *r, size_t index, struct manifest *m)
{
    static const struct build_id none;
    char path[sizeof r->stage.path + 32];
    const struct manifest_object *program = m->objects ? &m->object[0] : NULL;
    const struct build_id *id = program ? &program->id : &none;
    if (recorded_file_is_here(r->store, m->program, id) || r->options.other_build || is_pack(r, m) ||
        !libraries_are_here(r, m))
        return; /* where more is gone, all files are laid out: session_pack */
    stage_file(&r->stage, r->process[index].number, ".exe", path, sizeof path);
    int fd = open(path, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0700);
    bool is_kept = fd >= 0 ? extract(r, m, id, fd) : errno == EEXIST;
    if (fd >= 0)
        close(fd);
    char *copy = is_kept ? strdup(path) : NULL;
    if (!copy) {
        if (fd >= 0)
            unlink(path);
        return;
    }
    if (program->path[0] && !strcmp(program->path, m->program))
        program->path[0] = 0; /* as ld.so calls the program */
    free(m->program);
    m->program = copy;
    m->is_kept = true;
}

#define LINKER_CACHE "/etc/ld.so.cache"

/* ld.so maps its cache while it works, and so the length of that file has a part in where the libraries come to lie. `recorded` gets it
 * as it was; -1: it is as long now, or nobody knows. */
static int linker_cache_open(struct replay *r)
{
    static const struct build_id none;
    struct stat was, is;
    long page = sysconf(_SC_PAGESIZE);
    char key[FILE_CACHE_KEY];
    int fd = file_cache_noted(r->store, LINKER_CACHE, 0, key) ? recorded_file_open(r->store, LINKER_CACHE, &none) : -1;
    if (fd < 0 || (!fstat(fd, &was) && !stat(LINKER_CACHE, &is) && (was.st_size + page - 1) / page != (is.st_size + page - 1) / page))
        return fd;
    close(fd);
    return -1;
}

/* A simulation notes no digest of a data file, such as the JDK's `modules`. As in check_undigested, only the user's own
 * runs may name such a file. */
static int library_open(struct replay *r, const char *path, const struct build_id *id)
{
    char key[FILE_CACHE_KEY];
    const bool is_undigested = !id->stamp && !recorded_file_key(r->store, path, id, key);
    if (is_undigested && origin_is_local(r->store))
        return open(path, O_RDONLY | O_NONBLOCK | O_NOCTTY | O_CLOEXEC);
    return recorded_file_open(r->store, path, id);
}

/* Into the root, what is not there yet. */
static void bring_files(struct replay *r, const struct manifest *m)
{
    for (size_t i = 0; i < m->objects; i++) {
        const char *path = m->object[i].path[0] ? m->object[i].path : m->program;
        if (path[0] == '/' && !root_has(&r->root, path))
            root_bring(&r->root, path, recorded_file_open(r->store, path, &m->object[i].id));
    }
    for (size_t i = 0; i < r->libraries; i++) { /* They may have been seen before there was a root. */
        if (!root_has(&r->root, r->library[i]))
            root_bring(&r->root, r->library[i], library_open(r, r->library[i], &r->library_id[i]));
    }
    if (!root_has(&r->root, LINKER_CACHE))
        root_bring(&r->root, LINKER_CACHE, linker_cache_open(r));
    if (!root_has(&r->root, LINKER_CACHE))
        root_bring(&r->root, LINKER_CACHE, open(LINKER_CACHE, O_RDONLY | O_CLOEXEC));
}

bool session_manifest(struct replay *r, size_t index, struct manifest *m, struct drd_error *e)
{
    struct stream *st = stream_open(r->store, r->process[index].number, e);
    if (!st)
        return false;
    *m = (struct manifest){ 0 };
    struct trace_event event;
    int got = stream_next(st, &event, e);
    if (got == 0)
        error_set(e, DRD_EXIT_FATAL, "its recording is empty");
    bool ok = got == 1 && manifest_parse(m, event.raw.data, event.raw.length, e);
    if (ok)
        linked_stage(&r->stage, r->store, event.raw.data, event.raw.length);
    stream_close(st);
    root_choose(&r->root, r->store, r->process[index].number);
    if (ok && r->root.tree)
        session_pack(r, &(struct drd_error){0}); /* if it fails, so does the check of the files */
    m->root = session_root(r);
    r->by_loader = manifest_by_loader(m);
    if (ok && !m->root)
        use_kept(r, index, m);
    else if (ok)
        bring_files(r, m);
    if (ok && !recorded_by_find(m, r->store, &r->stage, e)) {
        manifest_fini(m);
        ok = false;
    }
    return ok || error_wrap(e, "%s", r->process[index].node);
}

const char *session_root(const struct replay *r)
{
    return *r->root.path ? r->root.path : NULL;
}

bool session_pack(struct replay *r, struct drd_error *missing)
{
    struct drd_error failure = { 0 };
    int made = *r->root.path || r->options.other_build ? 0 : root_make(&r->root, &r->stage, r->store, r->is_kept, !r->by_loader, &failure);
    if (made < 0)
        *missing = failure;
    return made > 0;
}

/* A run whose recorder was killed has no digests. Only the user's own recordings are trusted then. */
static bool check_undigested(struct replay *r, const char *path, struct drd_error *e)
{
    return origin_is_local(r->store) ||
           error_set(e, DRD_EXIT_CANNOT, "%s cannot be verified, since the recording was not finished; replay the original "
                     "run file, not a copy", path);
}

/* The replayed process may read the file once it is verified. The list borrows its paths from r->library. */
static bool data_file_check(struct replay *r, const char *path, bool has_digest, struct drd_error *e)
{
    static const struct build_id none;
    for (size_t i = 0; i < r->data_files && !session_root(r); i++)
        if (!strcmp(r->data_file[i], path))
            return true;
    if (has_digest ? !recorded_file_check(r->store, session_root(r), path, &none, e) : !check_undigested(r, path, e))
        return false;
    for (size_t i = 0; i < r->libraries && !session_root(r); i++)
        if (!strcmp(r->library[i], path) && !recorded_by_is_own(path))
            *ARRAY_ADD(r->data_file, r->data_files) = r->library[i];
    return true;
}

static bool library_check(struct replay *r, const char *path, const struct build_id *id, struct drd_error *e)
{
    if (session_root(r) && !root_has(&r->root, path))
        root_bring(&r->root, path, library_open(r, path, id));
    if (id->length || id->stamp)
        return recorded_file_check(r->store, session_root(r), path, id, e);

    char key[FILE_CACHE_KEY];
    const bool has_digest = recorded_file_key(r->store, path, id, key);
    const bool is_data_here = !session_root(r) && !access(path, R_OK) && !recorded_file_is_program(path);
    return !(has_digest || is_data_here) || data_file_check(r, path, has_digest, e);
}

static void library_note(struct replay *r, const char *path, const struct build_id *id)
{
    for (size_t i = 0; i < r->libraries; i++) {
        if (!strcmp(r->library[i], path))
            return;
    }
    size_t ids = r->libraries;
    *ARRAY_ADD(r->library_id, ids) = *id;
    *ARRAY_ADD(r->library, r->libraries) = xstrdup(path);
}

bool session_library(struct replay *r, const char *path, const struct build_id *recorded, struct drd_error *e)
{
    library_note(r, path, recorded);
    if (library_check(r, path, recorded, e))
        return true;

    int kept = recorded_file_open(r->store, path, recorded);
    r->is_kept = kept >= 0;
    if (r->is_kept)
        close(kept);
    return session_pack(r, e) && library_check(r, path, recorded, e);
}

static bool has_other_cache(struct replay *r, const struct manifest *m)
{
    int fd = m->root || r->options.other_build || manifest_by_loader(m) ? -1 : linker_cache_open(r);
    if (fd >= 0)
        close(fd);
    return fd >= 0;
}

static bool check_files(struct replay *r, struct manifest *m, struct drd_error *e)
{
    for (size_t i = 0; r->options.other_library && i < m->objects; i++) {
        if (text_is(m->object[i].path, r->options.other_library))
            m->object[i].id.length = 0; /* The user may have rebuilt it in place. */
    }
    if (r->options.other_build)
        return r->options.other_library ? manifest_check_files(m, e) : manifest_check_libraries(m, e);
    if (has_other_cache(r, m))
        error_set(e, DRD_EXIT_CANNOT, LINKER_CACHE " has changed in size, which moves the libraries");
    else if (recorded_files_check(r->store, m, e))
        return true;
    r->is_kept = recorded_files_are_kept(r->store, m);
    return false;
}

/* What the loader mapped stands in the manifest; what was mapped later is checked when the stream is there (scan.c). */
static bool check_one(struct replay *r, size_t index, bool *cpu_told, struct drd_error *e)
{
    struct manifest m;
    char line[512];
    if (!session_manifest(r, index, &m, e))
        return false;
    bool ok = manifest_check_machine(&m, e) && check_files(r, &m, e);
    if (ok && !*cpu_told && manifest_cpu_differs(&m, line, sizeof line)) {
        *cpu_told = true;
        session_notice(r, line);
    }
    manifest_fini(&m);
    return ok || error_wrap(e, "%s", r->process[index].node);
}

static void check_kernel(struct replay *r)
{
    char recorded[256], line[512];
    struct utsname name;
    if (!store_fact(r->store, "kernel", recorded, sizeof recorded) || uname(&name) || strstr(recorded, name.release))
        return;
    snprintf(line, sizeof line, "recorded on another kernel (%s, here %s)", recorded, name.release);
    session_notice(r, line);
}

bool session_check(struct replay *r, struct drd_error *e)
{
    bool cpu_told = false;
    for (size_t g = 0; g < r->plan.groups; g++) {
        struct drd_error failure = { 0 };
        if (check_one(r, r->plan.group[g].member[0], &cpu_told, &failure))
            continue;
        if (failure.exit_code == DRD_EXIT_CANNOT && session_pack(r, &failure)) {
            g--; /* this one once more; the others' files are in the pack as well */
            continue;
        }
        if ((!r->options.force && !r->options.other_build) || failure.exit_code == DRD_EXIT_FATAL)
            return *e = failure, false;
        session_notice(r, failure.message);
    }
    check_kernel(r); /* Last, since the kernel does not matter to a replay that cannot start. */
    return true;
}
