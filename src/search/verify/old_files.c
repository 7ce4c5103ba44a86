#include "verify/old_files.h"

#include <assert.h>
#include <dirent.h>
#include <elf.h>
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>

#include "store/pack.h"
#include "util/alloc.h"
#include "util/bytes.h"
#include "util/file.h"
#include "util/text.h"
#include "verify/inputs.h"

#define BLOCK 4096
#define SECTOR 512              /* The buffers of shells and of libc are multiples of it. */
#define SEAM 64                 /* bytes, about two lines of a script */
#define BLANKS_MOST (16u << 20) /* bytes; no source file is larger */

/* The header of a .pyc file that is valid while its source has a certain time and size: PEP 552. */
enum { PYC_FLAGS = 4, PYC_MODIFIED = 8, PYC_SIZE = 12, PYC_HEADER = 16 };

struct restorer {
    const struct old_files_request *request;
    struct old_files *out;
    struct inputs inputs;
    struct map compiled; /* the times and sizes in the .pyc files that were read */
};

/* A file as the old build would see it so far. */
struct present {
    bool exists; /* as a regular file */
    struct stat stat;
    const uint8_t *data;
    size_t size;
};

/* ---- paths ---- */

/* A run from another machine has other accounts, hosts and packages. Those are not what the user changed. */
static bool is_of_machine(const char *path)
{
    static const char *const places[] = {"/proc/", "/sys/", "/dev/", "/run/", "/etc/", "/usr/share/", NULL};
    return text_starts_any(path, places) || programs_is_of_system(path);
}

/* The simulator resolves symbolic links before it looks into the overlay. The end of the path need not exist. */
static char *links_resolve(const char *path)
{
    char *real = realpath(path, NULL);
    const char *name = text_base_name(path);
    if (real || name <= path + 1)
        return real ? real : xstrdup(path);

    char *parent = xstrndup(path, (size_t)(name - 1 - path));
    char *above = links_resolve(parent);
    char *whole = xasprintf("%s/%s", text_is(above, "/") ? "" : above, name);
    free(above);
    free(parent);
    return whole;
}

/* Where the old build will look for a file of the run, to be freed. NULL: that file is left as it is. */
static char *place_of(const struct restorer *r, const char *path)
{
    const char *directory = r->request->directory;
    if (!pack_path_good(path) || inputs_is_output(&r->inputs, path))
        return NULL;

    char *moved = relocation_text(r->request->relocation, path);
    char *place = links_resolve(moved);
    const bool is_of_project = !text_is(moved, path) || text_is_below(path, directory);
    const bool is_left = !is_of_project && (is_of_machine(path) || is_of_machine(place));
    free(moved);
    if (!is_left && !inputs_is_output(&r->inputs, place))
        return place;
    free(place);
    return NULL;
}

/* To be freed. Its directory exists. */
static char *copy_path_make(const struct restorer *r, const char *place)
{
    char *copy = xasprintf("%s%s", r->request->overlay, place);
    file_parents_make(copy);
    return copy;
}

static void name_add(const struct restorer *r, struct words *list, const char *path)
{
    const char *name = text_below(path, r->request->directory) ?: path;
    const char *top = r->request->relocation->from;
    const bool is_of_other_machine = *top && !text_is_below(path, top); /* such as the job's Python */
    if (!words_have(list->word, name) && !(is_of_other_machine && list == &r->out->restored))
        words_add(list, name);
}

/* ---- has a file changed? ---- */

static struct present present_open(const struct restorer *r, const char *place)
{
    struct present now = {0};
    char *copy = xasprintf("%s%s", r->request->overlay, place);
    const char *path = access(copy, F_OK) ? place : copy;
    now.exists = !stat(path, &now.stat) && S_ISREG(now.stat.st_mode);
    const int fd = now.exists ? open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK) : -1;
    void *data = fd < 0 ? MAP_FAILED : mmap(NULL, (size_t)now.stat.st_size, PROT_READ, MAP_PRIVATE, fd, 0);
    if (data != MAP_FAILED) {
        now.data = data;
        now.size = (size_t)now.stat.st_size;
    }
    if (fd >= 0)
        close(fd);
    free(copy);
    return now;
}

static void present_close(const struct present *now)
{
    if (now->data)
        munmap((void *)now->data, now->size);
}

static uint64_t bytes_read(const struct input *file)
{
    return file->content.shape.size - filedata_missing(&file->content);
}

static bool is_whole(const struct input *file)
{
    return file->has_size && bytes_read(file) == file->size;
}

static bool has_same_reads(const struct restorer *r, const struct input *file, const struct present *now)
{
    uint8_t old[BLOCK];
    if (file->content.shape.size > now->size)
        return false;
    for (size_t i = 0; i < file->content.changes; i++) {
        const struct filedata_change *read = &file->content.change[i];
        for (uint64_t at = read->range.from; read->kind == FILEDATA_DATA && at < read->range.to; at += BLOCK) {
            const size_t length = MIN(BLOCK, read->range.to - at);
            if (!file_read_at(r->inputs.spill.descriptor, old, length, read->spilled + (at - read->range.from)) ||
                memcmp(old, now->data + at, length) != 0)
                return false;
        }
    }
    return true;
}

static bool has_same_stamp(const struct input *file, const struct present *now)
{
    return file->modified.tv_sec == now->stat.st_mtim.tv_sec && file->size == now->size;
}

static uint64_t stamp_key(uint64_t modified, uint64_t size)
{
    return map_pair_key((uint32_t)modified, (uint32_t)size);
}

static void compiled_note(struct restorer *r, const struct input *file)
{
    uint8_t head[PYC_HEADER];
    if (text_ends(file->path, ".pyc") && inputs_bytes(&r->inputs, file, 0, head, sizeof head) &&
        !le32(head + PYC_FLAGS))
        map_put(&r->compiled, stamp_key(le32(head + PYC_MODIFIED), le32(head + PYC_SIZE)), r);
}

/* Python did not read such a source. It took the .pyc file, because the source's time and size were the same. */
static bool was_compiled(const struct restorer *r, const struct input *file)
{
    return file->mode && map_get(&r->compiled, stamp_key((uint64_t)file->modified.tv_sec, file->size));
}

static bool has_changed(const struct restorer *r, const struct input *file, const struct present *now)
{
    if (!now->exists || !has_same_reads(r, file, now))
        return true;
    if (is_whole(file))
        return file->size != now->size;
    if (was_compiled(r, file))
        return !has_same_stamp(file, now);
    if (!file->has_unseen_reads || !file->mode)
        return false;
    /* Each checkout gives a file another time. */
    const bool has_same_time = has_same_stamp(file, now) && file->modified.tv_nsec == now->stat.st_mtim.tv_nsec;
    return r->request->is_foreign ? file->size != now->size : !has_same_time;
}

/* ---- the old content ---- */

static void content_add(struct restorer *r, struct input *file, uint64_t offset, const uint8_t *data, size_t length)
{
    filedata_learn(&file->content, &r->inputs.spill, (struct filedata_range){offset, offset + length}, data);
}

/* A shell stops reading at the line where its script fails. If it got less than a full buffer, that was the end of the
 * file. Otherwise the rest is what now follows the last lines that it read. */
static bool script_complete(struct restorer *r, struct input *file, const struct present *now)
{
    uint8_t seam[SEAM];
    const uint64_t end = file->content.shape.size;
    const size_t length = MIN(SEAM, end);
    const bool is_prefix = end && !filedata_missing(&file->content) && !file->has_unseen_reads;
    if (!is_prefix || !inputs_bytes(&r->inputs, file, end - length, seam, length) || memchr(seam, 0, length))
        return false;
    if (!file->has_size && end % SECTOR)
        return true;
    if (!now->data || r->request->is_foreign) /* A run from elsewhere must not have files copied on its behalf. */
        return false;

    const uint8_t *found = memmem(now->data, now->size, seam, length);
    const size_t rest = found ? now->size - (size_t)(found - now->data) - length : 0;
    if (!found || memmem(found + 1, rest + length - 1, seam, length))
        return false;
    content_add(r, file, end, found + length, rest);
    return true;
}

/* If only a file's size mattered, blank lines can stand for the bytes that nobody read. */
static bool blanks_complete(struct restorer *r, struct input *file)
{
    const bool is_unread = !file->content.shape.size && !file->has_unseen_reads;
    if (!file->has_size || file->size > BLANKS_MOST || !(is_unread || was_compiled(r, file)))
        return false;
    uint8_t *blanks = memset(xmalloc(file->size + 1), '\n', file->size);
    content_add(r, file, 0, blanks, file->size);
    free(blanks);
    return true;
}

/* A .pyc file of the new source must not fit the old one, although the edit took less than a second. */
static struct timespec copy_time(const struct restorer *r, const struct input *file, const struct present *now)
{
    struct timespec time = file->mode ? file->modified : (struct timespec){.tv_nsec = UTIME_OMIT};
    if (file->mode && now->exists && has_same_stamp(file, now) && !was_compiled(r, file))
        time.tv_sec--;
    return time;
}

static bool copy_write(const struct restorer *r, const struct input *file, const char *place, struct timespec time,
                       struct drd_error *e)
{
    assert(!filedata_missing(&file->content));
    char *copy = copy_path_make(r, place);
    const mode_t mode = (file->mode ? file->mode & S_IXUSR : S_IXUSR) | S_IRUSR | S_IWUSR;
    unlink(copy); /* It may be a link to a file outside the overlay. */
    const int fd = open(copy, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, mode);
    const bool is_written = fd >= 0 && !r->inputs.spill.error && filedata_save(&file->content, &r->inputs.spill, fd) &&
                            !futimens(fd, (struct timespec[]){time, time});
    if (!is_written)
        error_set_errno(e, DRD_EXIT_FATAL, "cannot write %s", copy);
    if (fd >= 0)
        close(fd);
    free(copy);
    return is_written;
}

/* ld.so reads only the head of a library, and a program maps itself to print a backtrace. Both are in `programs`. */
static bool is_program(const struct restorer *r, const struct input *file)
{
    const struct programs *programs = r->request->programs;
    char magic[SELFMAG];
    if (is_whole(file))
        return false;
    for (size_t i = 0; i < programs->count; i++)
        if (text_is(programs->file[i].path, file->path))
            return true;
    return inputs_bytes(&r->inputs, file, 0, magic, SELFMAG) && !memcmp(magic, ELFMAG, SELFMAG);
}

static bool file_restore(struct restorer *r, struct input *file, const char *place, struct drd_error *e)
{
    const struct present now = present_open(r, place);
    const bool is_special = !now.exists && now.stat.st_mode && !S_ISDIR(now.stat.st_mode); /* such as a FIFO */
    bool is_good = true;
    if (!is_special && !is_program(r, file) && has_changed(r, file, &now)) {
        const bool is_known = is_whole(file) || blanks_complete(r, file) || script_complete(r, file, &now);
        is_good = !is_known || copy_write(r, file, place, copy_time(r, file, &now), e);
        if (!is_known || !text_ends(file->path, ".pyc")) /* The user edited its source. */
            name_add(r, is_known ? &r->out->restored : &r->out->lost, file->path);
    }
    present_close(&now);
    return is_good;
}

/* ---- added files, and deleted directories ---- */

/* The overlay is in the store, which may be in any directory. */
static bool hide(const struct restorer *r, const char *path)
{
    struct stat now;
    char *place = place_of(r, path);
    const bool is_added = place && !lstat(place, &now) && !text_is_below(r->request->overlay, place);
    char *copy = is_added ? copy_path_make(r, place) : NULL;
    const bool is_hidden = copy && !mkfifo(copy, 0600);
    free(copy);
    free(place);
    return is_hidden;
}

/* A new link may lead to a file that the run used under its own name, so links stay. */
static bool is_link(const char *path)
{
    struct stat now;
    return !lstat(path, &now) && S_ISLNK(now.st_mode);
}

static void unlisted_hide(const struct restorer *r, const struct input *directory, const char *place)
{
    DIR *now = opendir(place);
    for (const struct dirent *entry; now && (entry = readdir(now));) {
        char *path = xasprintf("%s/%s", directory->path, entry->d_name);
        const bool is_store = strstr(entry->d_name, ".drd"); /* The simulator leaves these names out of a listing. */
        if (!inputs_find(&r->inputs, path) && !is_store && !is_link(path))
            hide(r, path);
        free(path);
    }
    if (now)
        closedir(now);
}

static void directory_restore(const struct restorer *r, const char *place)
{
    if (!access(place, X_OK))
        return;
    char *copy = copy_path_make(r, place);
    mkdir(copy, 0700);
    free(copy);
}

/* No call needs to name the directory in which a run creates a file, such as the TMPDIR of another machine. */
static void parent_restore(const struct restorer *r, const struct input *file)
{
    if (!file->was_created || !pack_path_good(file->path))
        return;
    char *parent = xstrndup(file->path, (size_t)(text_base_name(file->path) - 1 - file->path));
    char *place = place_of(r, parent);
    if (place)
        directory_restore(r, place);
    free(place);
    free(parent);
}

/* ---- all files ---- */

static bool input_restore(struct restorer *r, struct input *file, struct drd_error *e)
{
    const bool is_directory = S_ISDIR(file->mode) || file->is_listed;
    const bool is_regular = file->mode ? S_ISREG(file->mode) : file->has_size || file->content.shape.size;
    char *place = is_directory || is_regular ? place_of(r, file->path) : NULL;
    bool is_good = true;
    parent_restore(r, file);
    if (place && is_directory)
        directory_restore(r, place);
    else if (place)
        is_good = file_restore(r, file, place, e);
    free(place);
    return is_good;
}

/* This comes last, so that no FIFO is in the way of a copy. */
static void additions_hide(struct restorer *r, const struct input *file)
{
    const bool was_absent = file->was_missed && !file->was_found && !strstr(file->path, ".drd");
    if (was_absent && !is_link(file->path) && hide(r, file->path) && !text_ends(file->path, ".pyc"))
        name_add(r, &r->out->restored, file->path);

    char *place = file->is_listed ? place_of(r, file->path) : NULL;
    if (place)
        unlisted_hide(r, file, place);
    free(place);
}

static void program_check(struct restorer *r, const struct program_file *program)
{
    char *place = program->is_here ? NULL : place_of(r, program->path);
    char *moved = relocation_text(r->request->relocation, program->path);
    char *copy = xasprintf("%s%s", r->request->overlay, moved);
    if (place && access(copy, F_OK))
        name_add(r, &r->out->lost, program->path);
    else if (place && !text_is(place, moved))
        programs_link(r->request->overlay, place, copy);
    free(copy);
    free(moved);
    free(place);
}

bool old_files_restore(struct old_files *out, const struct old_files_request *request, struct drd_error *e)
{
    struct restorer r = {.request = request, .out = out};
    const struct inputs *all = &r.inputs;
    bool is_good = inputs_read(&r.inputs, request->run, request->root, e);
    for (size_t i = 0; is_good && i < request->programs->count; i++)
        program_check(&r, &request->programs->file[i]);
    for (size_t i = 0; is_good && i < all->count; i++)
        compiled_note(&r, all->item[i]);
    for (size_t i = 0; is_good && i < all->count; i++)
        is_good = input_restore(&r, all->item[i], e);
    for (size_t i = 0; is_good && i < all->count; i++)
        additions_hide(&r, all->item[i]);
    map_fini(&r.compiled);
    inputs_fini(&r.inputs);
    return is_good;
}

void old_files_fini(struct old_files *f)
{
    words_fini(&f->restored);
    words_fini(&f->lost);
}
