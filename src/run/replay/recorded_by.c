/* A replay drives the very instructions that recorded the program. They lie where they lay, or the run carries them
 * (store/carried.h). */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "replay/compat.h"
#include "replay/recorded_by.h"
#include "replay/recorded_file.h"
#include "store/carried.h"
#include "store/pack.h"
#include "util/alloc.h"
#include "util/installed.h"
#include "util/text.h"

bool recorded_by_is_own(const char *path)
{
    return !strcmp(text_base_name(path), "drd_loader") || !strcmp(text_base_name(path), "libdrd_shim.so");
}

static bool is_packed(struct store *s, const char *path)
{
    struct pack_file *list = NULL;
    struct drd_error ignored = {0};
    size_t count = 0;
    bool is_found = false;
    if (!pack_files(s, &list, &count, &ignored))
        return false;
    for (size_t i = 0; i < count; i++)
        is_found |= !strcmp(list[i].path, path);
    pack_files_free(list, count);
    return is_found;
}

bool recorded_by_lost_command(struct store *s, const struct store_process *p)
{
    struct trace_event start;
    struct manifest m;
    struct drd_error ignored = {0};
    if (p->forked || p->number <= 1 || !p->exe || strcmp(text_base_name(p->exe), "drd"))
        return false;
    struct stream *st = stream_open(s, p->number, &ignored);
    bool is_lost = false;
    if (st && stream_next(st, &start, &ignored) > 0 && manifest_parse(&m, start.raw.data, start.raw.length, &ignored)) {
        const int fd = m.objects ? recorded_file_open(s, m.program, &m.object[0].id) : -1;
        is_lost = fd < 0 && !is_packed(s, m.program);
        if (fd >= 0)
            close(fd);
        manifest_fini(&m);
    }
    stream_close(st);
    return is_lost;
}

/* Laid out once for all processes. False: the run carries none. */
static bool lay_out(struct store *s, const struct stage *stage, const char *name, const struct build_id *id,
                    char path[PATH_MAX], struct drd_error *e)
{
    char build[2 * BUILD_ID_MAX + 1] = "";
    if (id->length)
        build_id_text(id, build, sizeof build);
    snprintf(path, PATH_MAX, "%.3800s/%s.%s", stage->path, build, name);
    int fd = *stage->path ? open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0700) : -1;
    if (fd < 0)
        return errno == EEXIST;
    int written = carried_extract(s, name, build, fd, e);
    close(fd);
    if (written <= 0)
        unlink(path);
    return written > 0;
}

bool recorded_by_find(struct manifest *m, struct store *s, const struct stage *stage, struct drd_error *e)
{
    char path[PATH_MAX];
    if (manifest_is_compat(m))
        return compat_find(m, e);
    for (size_t i = 0; i < m->objects && !m->loader; i++) {
        struct manifest_object *o = &m->object[i];
        struct drd_error missing = {0};
        if (strcmp(text_base_name(o->path), "drd_loader"))
            continue;
        if (manifest_check_image(m->root, o->path, &o->id, &missing))
            snprintf(path, sizeof path, "%s%s", m->root ? m->root : "", o->path);
        else if (lay_out(s, stage, "drd_loader", &o->id, path, &missing))
            o->id.length = 0; /* it is as it was */
        else
            continue; /* the check of all files says what is missing */
        m->loader = xstrdup(path);
    }
    if (manifest_by_loader(m) && !m->loader && installed_find("drd_loader", path))
        m->loader = xstrdup(path);
    return !manifest_by_loader(m) || m->loader ||
           error_set(e, DRD_EXIT_CANNOT, "the drd_loader that recorded this run is missing");
}
