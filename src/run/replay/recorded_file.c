#include "replay/recorded_file.h"

#include <fcntl.h>
#include <glob.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "replay/missing.h"
#include "replay/recorded_by.h"
#include "store/pack.h"
#include "trace/handed.h"
#include "util/basis.h"
#include "util/installed.h"
#include "util/text.h"

bool recorded_file_is_program(const char *path)
{
    char head[4] = "";
    basis_file(path);
    int fd = open(path, O_RDONLY | O_NONBLOCK | O_NOCTTY | O_CLOEXEC);
    if (fd < 0)
        return false;
    bool is_read = pread(fd, head, sizeof head, 0) == sizeof head;
    close(fd);
    bool is_script = !memcmp(head, "#!", 2) && !access(path, X_OK);
    return is_read && (!memcmp(head, "\177ELF", 4) || is_script);
}

bool recorded_file_key(struct store *s, const char *path, const struct build_id *id, char out[FILE_CACHE_KEY])
{
    if (!id->length)
        return file_cache_noted(s, path, id->stamp, out);
    build_id_text(id, out, FILE_CACHE_KEY);
    return true;
}

static bool has_digest(const char *path, const char *digest)
{
    char now[FILE_CACHE_KEY];
    const int fd = open(path, O_RDONLY | O_NONBLOCK | O_NOCTTY | O_CLOEXEC);
    if (fd < 0)
        return false;
    const bool is_same = file_cache_key(fd, "", now) && !strcmp(digest, now);
    close(fd);
    return is_same;
}

bool recorded_file_is_here(struct store *s, const char *path, const struct build_id *id)
{
    char digest[FILE_CACHE_KEY];
    struct stat st;
    if (id->length)
        return manifest_check_image(NULL, path, id, &(struct drd_error){0});
    basis_file(path);
    if (recorded_file_key(s, path, id, digest))
        return has_digest(path, digest);

    /* A recorder that was killed has noted no digests. Then only the very same file counts. */
    if (id->stamp && (stat(path, &st) || handed_stamp(&st) != id->stamp))
        return false;
    /* A run must not be able to name any file: a data file counts only if the run knows its digest. */
    return text_is(path, "/etc/ld.so.cache") ? !access(path, R_OK) : recorded_file_is_program(path);
}

/* Without a stamp, the digest may be that of another host of a merged run. */
static bool is_below(struct store *s, const char *root, const char *path, const struct build_id *id)
{
    char copy[2 * PATH_MAX];
    char digest[FILE_CACHE_KEY];
    snprintf(copy, sizeof copy, "%s%s", root, path);
    return id->stamp && recorded_file_key(s, path, id, digest) ? has_digest(copy, digest) : !access(copy, F_OK);
}

bool recorded_file_check(struct store *s, const char *root, const char *path, const struct build_id *id,
                         struct drd_error *e)
{
    if (id->length || path[0] != '/')
        return manifest_check_image(root, path, id, e);
    if (root ? is_below(s, root, path, id) : recorded_file_is_here(s, path, id))
        return true;
    if (missing_is(path))
        return missing_error_set(e, path, false);
    return error_set(e, DRD_EXIT_CANNOT, "%s has changed since the recording; restore it, or try drd replay --force",
                     path);
}

/* Earlier releases did not cache the libraries that a simulated JVM opened. So an upgrade keeps DRD's old agent beside
 * the new one.
 */
static int earlier_agent_open(const char *path, const struct build_id *id)
{
    char pattern[PATH_MAX];
    glob_t found = {0};
    int fd = -1;
    if (!id->length || !text_ends(path, "/" INSTALLED_JVM_AGENT) || strpbrk(path, "*?["))
        return -1;

    snprintf(pattern, sizeof pattern, "%s.*", path);
    glob(pattern, 0, NULL, &found);
    for (size_t i = 0; i < found.gl_pathc && fd < 0; i++) {
        if (manifest_check_image(NULL, found.gl_pathv[i], id, &(struct drd_error){0}))
            fd = open(found.gl_pathv[i], O_RDONLY | O_CLOEXEC);
    }
    globfree(&found);
    return fd;
}

int recorded_file_open(struct store *s, const char *path, const struct build_id *id)
{
    char key[FILE_CACHE_KEY] = "";
    if (recorded_file_is_here(s, path, id))
        return open(path, O_RDONLY | O_CLOEXEC);
    recorded_file_key(s, path, id, key);
    const int fd = file_cache_open(key);
    return fd >= 0 ? fd : earlier_agent_open(path, id);
}

/* A pack comes from somebody else, so the contents must have the key, if there is one. */
static int packed_open(struct store *s, const struct pack_file *file, const struct build_id *id, const char *key)
{
    char copy[32];
    struct drd_error ignored = {0};
    const int fd = memfd_create("drd-object", MFD_CLOEXEC);
    if (fd < 0)
        return -1;
    snprintf(copy, sizeof copy, "/proc/self/fd/%d", fd);
    bool is_good = pack_extract(s, file, fd, &ignored);
    if (is_good && *key)
        is_good = id->length ? manifest_check_image(NULL, copy, id, &ignored) : has_digest(copy, key);
    if (is_good && !lseek(fd, 0, SEEK_SET))
        return fd;
    close(fd);
    return -1;
}

int recorded_file_unpack(struct store *s, const char *path, const struct build_id *id)
{
    char key[FILE_CACHE_KEY];
    struct pack_file *list = NULL;
    size_t count = 0;
    const bool has_key = recorded_file_key(s, path, id, key);
    if ((id->stamp && !has_key) || !pack_files(s, &list, &count, &(struct drd_error){0}))
        return -1;

    int fd = -1;
    for (const struct pack_file *f = list; f < list + count && fd < 0; f++) {
        /* Further builds of one path, and the files of other hosts, have a directory before that path. */
        const bool has_path = has_key ? text_ends(f->path, path) : text_is(f->path, path);
        if (has_path && text_is(f->build_id, id->length ? key : ""))
            fd = packed_open(s, f, id, key);
    }
    pack_files_free(list, count);
    return fd;
}

int recorded_file_find(struct store *s, const char *path, const struct build_id *id)
{
    const int fd = recorded_file_open(s, path, id);
    return fd >= 0 ? fd : recorded_file_unpack(s, path, id);
}

bool recorded_files_check(struct store *s, const struct manifest *m, struct drd_error *e)
{
    for (size_t i = 0; i < m->objects; i++) {
        const struct manifest_object *o = &m->object[i];
        const char *path = o->path[0] ? o->path : m->program;
        const bool is_staged = (m->is_kept && i == 0) || recorded_by_is_own(path);
        if ((o->id.length || !is_staged) && !recorded_file_check(s, m->root, path, &o->id, e))
            return false;
    }
    return true;
}

bool recorded_files_are_kept(struct store *s, const struct manifest *m)
{
    for (size_t i = 0; i < m->objects; i++) {
        const char *path = m->object[i].path[0] ? m->object[i].path : m->program;
        int fd = path[0] == '/' ? recorded_file_open(s, path, &m->object[i].id) : 0;
        if (fd < 0)
            return false;
        if (fd > 0)
            close(fd);
    }
    return true;
}
