#include "replay/recorded_file.h"

#include <fcntl.h>
#include <glob.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "store/file_cache.h"
#include "util/consulted.h"
#include "util/installed.h"
#include "util/text.h"

bool recorded_file_is_program(const char *path)
{
    char head[4] = "";
    consulted_file(path);
    int fd = open(path, O_RDONLY | O_NONBLOCK | O_NOCTTY | O_CLOEXEC);
    if (fd < 0)
        return false;
    bool is_read = pread(fd, head, sizeof head, 0) == sizeof head;
    close(fd);
    bool is_script = !memcmp(head, "#!", 2) && !access(path, X_OK);
    return is_read && (!memcmp(head, "\177ELF", 4) || is_script);
}

bool recorded_file_is_here(struct store *s, const char *path, const struct build_id *id)
{
    char noted[FILE_CACHE_KEY], now[FILE_CACHE_KEY] = "";
    struct drd_error ignored;
    if (id->length)
        return manifest_check_image(NULL, path, id, &ignored);
    consulted_file(path);
    /* A run must not be able to name any file: a data file counts only if the run knows its digest. */
    const bool is_noted = file_cache_noted(s, path, noted);
    if (!is_noted && strcmp(path, "/etc/ld.so.cache") != 0 && !recorded_file_is_program(path))
        return false;
    int fd = open(path, O_RDONLY | O_NONBLOCK | O_NOCTTY | O_CLOEXEC);
    bool is_same = fd >= 0 && (!is_noted || (file_cache_key(fd, "", now) && !strcmp(noted, now)));
    if (fd >= 0)
        close(fd);
    return is_same;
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
    if (id->length)
        build_id_text(id, key, sizeof key);
    else
        file_cache_noted(s, path, key);
    const int fd = file_cache_open(key);
    return fd >= 0 ? fd : earlier_agent_open(path, id);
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
