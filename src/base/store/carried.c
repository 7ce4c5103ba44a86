#include "store/carried.h"

#include <elf.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "store/objects.h"
#include "util/file.h"
#include "util/sha256.h"
#include "util/text.h"

#define LEVEL 1              /* of zstd: 9 takes five times as long, for 3 % */
#define SIZE_MAX_ (64 << 20) /* bytes: a run comes from anybody */

static const char table[] =
    "CREATE TABLE IF NOT EXISTS carried(name TEXT PRIMARY KEY, size INTEGER NOT NULL, digest BLOB NOT NULL,"
    " data BLOB) WITHOUT ROWID";

static bool row_put(struct store *s, const char *name, size_t size, const uint8_t *digest, const void *packed,
                    size_t length, struct drd_error *e)
{
    sqlite3_stmt *st = store_prepare(s, "INSERT OR REPLACE INTO carried VALUES(?1, ?2, ?3, ?4)", e);
    if (!st)
        return false;
    sqlite3_bind_text(st, 1, name, -1, SQLITE_STATIC);
    sqlite3_bind_int64(st, 2, (sqlite3_int64)size);
    sqlite3_bind_blob(st, 3, digest, SHA256_SIZE, SQLITE_STATIC);
    if (packed)
        sqlite3_bind_blob64(st, 4, packed, length, SQLITE_STATIC);
    bool ok = sqlite3_step(st) == SQLITE_DONE || store_failed(s, e);
    sqlite3_finalize(st);
    return ok;
}

/* With its content in the row. */
static bool row_put_whole(struct store *s, const char *name, const void *data, size_t size, const uint8_t *digest,
                          struct drd_error *e)
{
    size_t room = ZSTD_compressBound(size);
    void *packed = malloc(room);
    size_t length = packed ? ZSTD_compress(packed, room, data, size, LEVEL) : 0;
    bool ok = packed && !ZSTD_isError(length) ? row_put(s, name, size, digest, packed, length, e)
                                              : error_set(e, DRD_EXIT_FATAL, "out of memory");
    free(packed);
    return ok;
}

/* Debuggers find the way out of the loader's frames by the section .eh_frame. So the headers of the sections that are
 * loaded, and their names, move up to `end`. Returns where the file ends then; it stays whole if it is laid out
 * otherwise than linkers do it. */
static size_t sections_keep(uint8_t *data, size_t size, size_t end)
{
    Elf64_Ehdr *head = (Elf64_Ehdr *)data;
    if (head->e_shentsize != sizeof(Elf64_Shdr) || head->e_shoff > size || head->e_shoff % 8 || !head->e_shstrndx ||
        (size - head->e_shoff) / sizeof(Elf64_Shdr) < head->e_shnum || head->e_shstrndx >= head->e_shnum)
        return size;
    const Elf64_Shdr *all = (const Elf64_Shdr *)(data + head->e_shoff);
    Elf64_Shdr names = all[head->e_shstrndx];
    if (names.sh_offset < end || names.sh_offset > head->e_shoff || names.sh_size > head->e_shoff - names.sh_offset)
        return size;

    memmove(data + end, data + names.sh_offset, names.sh_size);
    names.sh_offset = end;
    head->e_shoff = (end + names.sh_size + 7) / 8 * 8;
    Elf64_Shdr *kept = (Elf64_Shdr *)(data + head->e_shoff);
    uint16_t count = 0;
    for (uint16_t i = 0; i < head->e_shnum; i++)
        if (i != head->e_shstrndx && (!i || all[i].sh_flags & SHF_ALLOC))
            memmove(&kept[count++], &all[i], sizeof *kept);
    kept[count] = names;
    head->e_shstrndx = count;
    head->e_shnum = count + 1;
    return head->e_shoff + head->e_shnum * sizeof *kept;
}

/* Up to where the file is loaded into a process: behind that stand names and lines, which are four fifths of it and
 * which no replay needs. elf(5). */
static size_t loaded_part(uint8_t *data, size_t size)
{
    Elf64_Ehdr *head = (Elf64_Ehdr *)data;
    size_t end = 0;
    if (size < sizeof *head || memcmp(head->e_ident, ELFMAG, SELFMAG) || head->e_phentsize != sizeof(Elf64_Phdr) ||
        head->e_phoff > size || (size - head->e_phoff) / sizeof(Elf64_Phdr) < head->e_phnum)
        return size;
    for (const Elf64_Phdr *ph = (const Elf64_Phdr *)(data + head->e_phoff), *last = ph + head->e_phnum; ph < last; ph++)
        if (ph->p_type == PT_LOAD && ph->p_offset + ph->p_filesz > end)
            end = ph->p_offset + ph->p_filesz;
    if (!end || end > size)
        return size;
    return sections_keep(data, size, end);
}

bool carried_keep(struct store *s, const char *path, struct drd_error *e)
{
    struct stat st;
    uint8_t digest[SHA256_SIZE];
    const char *name = text_base_name(path);
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    bool is_there = fd >= 0 && !fstat(fd, &st) && st.st_size > 0;
    void *data = is_there ? mmap(NULL, (size_t)st.st_size, PROT_READ | PROT_WRITE, MAP_PRIVATE, fd, 0) : MAP_FAILED;
    if (fd >= 0)
        close(fd);
    if (data == MAP_FAILED)
        return error_set_errno(e, DRD_EXIT_CANNOT, "%s", path);
    size_t size = loaded_part(data, (size_t)st.st_size);
    sha256_of(data, size, digest);
    bool ok = store_execute(s, table, e);
    if (ok && objects_put(s->path, digest, data, size))
        ok = row_put(s, name, size, digest, NULL, 0, e);
    else if (ok)
        ok = row_put_whole(s, name, data, size, digest, e);
    munmap(data, (size_t)st.st_size);
    return ok;
}

/* The file as it was, malloced; NULL: it is not there, or damaged. */
static void *content(struct store *s, sqlite3_stmt *row, size_t *size, struct drd_error *e)
{
    const void *digest = sqlite3_column_blob(row, 1), *packed = sqlite3_column_blob(row, 2);
    sqlite3_int64 wanted = sqlite3_column_int64(row, 0);
    bool is_good = digest && sqlite3_column_bytes(row, 1) == SHA256_SIZE && wanted > 0 && wanted <= SIZE_MAX_;
    uint8_t found[SHA256_SIZE];
    *size = is_good ? (size_t)wanted : 0;
    void *data = is_good ? malloc(*size) : NULL;
    size_t got = 0;
    if (data && packed)
        got = ZSTD_decompress(data, *size, packed, (size_t)sqlite3_column_bytes(row, 2));
    int fd = data && !packed ? objects_open(s->path, digest) : -1;
    if (fd >= 0) {
        ssize_t n = read(fd, data, *size);
        got = n > 0 ? (size_t)n : 0;
        close(fd);
    }
    if (data && got == *size)
        sha256_of(data, *size, found);
    if (data && got == *size && !memcmp(found, digest, SHA256_SIZE))
        return data;
    free(data);
    error_set(e, DRD_EXIT_CANNOT, "%s: the copy of DRD that recorded it is damaged or missing", s->path);
    return NULL;
}

/* 1: *row is a statement for the file, of that build if the run has several. 0: the run carries nothing. -1: error. */
static int row_select(struct store *s, const char *name, const char *build_id, sqlite3_stmt **row, struct drd_error *e)
{
    int there = pack_is_table(s, "carried", e);
    if (there <= 0)
        return there;
    *row = store_prepare(s, "SELECT size, digest, data FROM carried WHERE name IN (?1, ?1 || '.' || ?2)", e);
    if (!*row)
        return -1;
    sqlite3_bind_text(*row, 1, name, -1, SQLITE_STATIC);
    sqlite3_bind_text(*row, 2, build_id, -1, SQLITE_STATIC);
    return 1;
}

bool carried_add_from(struct store *to, struct store *from, const char *name, const char *build_id, struct drd_error *e)
{
    char both[512];
    size_t size;
    sqlite3_stmt *st;
    int there = row_select(from, name, build_id, &st, e);
    if (there <= 0)
        return there == 0;

    bool ok = true;
    if (sqlite3_step(st) == SQLITE_ROW) {
        void *data = content(from, st, &size, e);
        snprintf(both, sizeof both, "%s.%s", name, build_id);
        ok = data && store_execute(to, table, e) && row_put_whole(to, both, data, size, sqlite3_column_blob(st, 1), e);
        free(data);
    }
    sqlite3_finalize(st);
    return ok;
}

int carried_extract(struct store *s, const char *name, const char *build_id, int fd, struct drd_error *e)
{
    size_t size;
    sqlite3_stmt *st;
    int there = row_select(s, name, build_id, &st, e);
    if (there <= 0)
        return there;
    int result = sqlite3_step(st) == SQLITE_ROW;
    void *data = result ? content(s, st, &size, e) : NULL;
    if (result && !data)
        result = -1;
    else if (result && !file_write_all(fd, data, size))
        result = error_set_errno(e, DRD_EXIT_CANNOT, "cannot write %s", name) - 1;
    free(data);
    sqlite3_finalize(st);
    return result;
}

bool carried_copy(struct store *from, struct store *copy, struct drd_error *e)
{
    int there = pack_is_table(from, "carried", e);
    bool ok = there >= 0;
    if (there <= 0)
        return ok;
    sqlite3_stmt *st = store_prepare(from, "SELECT size, digest, data, name FROM carried WHERE data IS NULL", e);
    if (!st)
        return false;
    while (ok && sqlite3_step(st) == SQLITE_ROW) {
        size_t size;
        void *data = content(from, st, &size, e);
        ok = data &&
             row_put_whole(copy, (const char *)sqlite3_column_text(st, 3), data, size, sqlite3_column_blob(st, 1), e);
        free(data);
    }
    sqlite3_finalize(st);
    return ok;
}
