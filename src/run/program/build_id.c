#include "program/build_id.h"

#include <elfutils/libdwelf.h>
#include <errno.h>
#include <fcntl.h>
#include <libelf.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>
#include <zlib.h>

#include "program/elf_file.h"
#include "util/basis.h"
#include "util/digits.h"
#include "util/text.h"

bool build_id_read(const char *path, struct build_id *out, struct drd_error *e)
{
    basis_file(path);
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0)
        return error_set_errno(e, DRD_EXIT_CANNOT, "%s", path);
    Elf *elf = elf_file_take(fd);
    bool is_elf = elf && elf_kind(elf) == ELF_K_ELF;
    const void *id = NULL;
    ssize_t length = is_elf ? dwelf_elf_gnu_build_id(elf, &id) : 0;
    *out = (struct build_id){0};
    if (length > 0 && length <= BUILD_ID_MAX) {
        memcpy(out->byte, id, (size_t)length);
        out->length = (size_t)length;
    }
    elf_end(elf);
    return is_elf || error_set(e, DRD_EXIT_CANNOT, "%s: not an ELF file", path);
}

const char *build_id_debug_directory(void)
{
    const char *directory = basis_variable("DRD_DEBUG_DIR");
    return directory && *directory ? directory : BUILD_ID_DEBUG;
}

/* The layout that gdb, elfutils and Debian's -dbgsym packages share:
 * https://sourceware.org/gdb/current/onlinedocs/gdb.html/Separate-Debug-Files.html */
bool build_id_debug_path(const char *directory, const struct build_id *id, char *out, size_t size)
{
    char hex[2 * BUILD_ID_MAX + 1];
    if (id->length < 2)
        return false;
    build_id_text(id, hex, sizeof hex);
    int n = snprintf(out, size, "%s/.build-id/%.2s/%s.debug", directory, hex, hex + 2);
    return n > 0 && (size_t)n < size;
}

static bool is_of_build(const char *path, const struct build_id *id)
{
    struct build_id found;
    return build_id_read(path, &found, NULL) && found.length == id->length && !memcmp(found.byte, id->byte, id->length);
}

bool build_id_debug_file(const struct build_id *id, char *out, size_t size)
{
    return build_id_debug_path(build_id_debug_directory(), id, out, size) && is_of_build(out, id);
}

/* Leaves `name` as it is if the file has no section .gnu_debuglink. */
static bool link_read(const char *file, char *name, size_t size, GElf_Word *checksum)
{
    Elf *elf = elf_file_open(file);
    const char *link = elf ? dwelf_elf_gnu_debuglink(elf, checksum) : NULL;
    const bool has_link = link != NULL;
    if (has_link)
        text_copy(text_base_name(link), name, size);
    elf_end(elf);
    return has_link;
}

static bool has_checksum(const char *path, GElf_Word checksum)
{
    struct stat st;
    basis_file(path);
    const int fd = open(path, O_RDONLY | O_NONBLOCK | O_NOCTTY | O_CLOEXEC);
    if (fd < 0)
        return false;
    void *data = fstat(fd, &st) ? MAP_FAILED : mmap(NULL, (size_t)st.st_size, PROT_READ, MAP_PRIVATE, fd, 0);
    close(fd);
    if (data == MAP_FAILED)
        return false;
    const bool is_same = crc32_z(0, data, (size_t)st.st_size) == checksum;
    munmap(data, (size_t)st.st_size);
    return is_same;
}

static bool debug_file_search(const char *path, const char *copy, const struct build_id *id, char *out, size_t size)
{
    if (build_id_debug_file(id, out, size))
        return true;

    char name[PATH_MAX];
    GElf_Word checksum = 0;
    snprintf(name, sizeof name, "%s.debug", text_base_name(path));
    if (!link_read(copy, name, sizeof name, &checksum) && !id->length)
        return false;
    const int directory = (int)(text_base_name(path) - path);
    const struct {
        const char *root, *below;
    } places[] = {{"", ""}, {"", ".debug/"}, {build_id_debug_directory(), ""}};
    for (size_t i = 0; i < sizeof places / sizeof *places; i++) {
        const int length = snprintf(out, size, "%s%.*s%s%s", places[i].root, directory, path, places[i].below, name);
        if ((size_t)length >= size || text_is(out, path))
            continue;
        if (id->length ? is_of_build(out, id) : has_checksum(out, checksum))
            return true;
    }
    return false;
}

bool build_id_debug_file_of(const char *path, const char *copy, const struct build_id *id, char *out, size_t size)
{
    char name[2 * BUILD_ID_MAX + 1 + PATH_MAX];
    const bool is_found = debug_file_search(path, copy, id, out, size);
    build_id_text(id, name, sizeof name);
    text_appendf(name, sizeof name, " %s", path);
    basis_aid((struct aid){AID_DEBUG, is_found, name});
    return is_found;
}

void build_id_text(const struct build_id *id, char *out, size_t size)
{
    if (!id->length)
        snprintf(out, size, "none");
    else
        hex_write(id->byte, 2 * id->length < size ? id->length : (size - 1) / 2, out);
}
