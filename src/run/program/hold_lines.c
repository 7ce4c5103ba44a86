#include "program/hold_lines.h"

#include <fcntl.h>
#include <gelf.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "program/build_id.h"
#include "program/hold_listing.h"
#include "store/file_cache.h"
#include "trace/instruction.h"
#include "trace/slow.h"
#include "util/alloc.h"
#include "util/file.h"
#include "util/text.h"

#define SAMPLE_MOST 400000 /* Without `lines all`, a seed's holds use a fixed sample of a larger program's lines. */
#define NAME_MOST (SCHEDULE_PLACE - 16)
#define CACHED_LEAST (256 * 1024L) /* bytes of a program */
#define LINE_SPREAD 16             /* points among which the stretches of one execution of a line usually are */

/* A dependency's lines count: a Raft library has races, too. Files without a suffix are headers of C++. */
static bool can_be_delayed(enum code_owner owner, const char *path)
{
    const char *suffix = strrchr(path, '.');
    return (owner == CODE_PROJECT || owner == CODE_DEPENDENCY) && suffix && strcasecmp(suffix, ".s") != 0;
}

/* A name is one word of a plan, and is printed. */
uint32_t listing_name_add(struct listing *l, const char *name)
{
    while (strlen(name) > NAME_MOST && strchr(name, '/'))
        name = strchr(name, '/') + 1;

    const size_t length = strnlen(name, NAME_MOST);
    const size_t at = l->text_size;
    ARRAY_GROW(l->text, at + length + 1, l->text_capacity);
    for (size_t i = 0; i < length; i++)
        l->text[at + i] = (char)((uint8_t)name[i] <= ' ' || name[i] == 0x7f ? '_' : name[i]);
    l->text[at + length] = 0;
    l->text_size += length + 1;
    return (uint32_t)at;
}

static const struct listing_file *file_find(struct listing *l, const char *path)
{
    struct listing_file *f = &l->recent[((uintptr_t)path * 0x9e3779b97f4a7c15u >> 32) % LISTING_RECENT];
    if (f->path != path) {
        const enum code_owner owner = l->go ? program_owner(l->go, path, NULL) : unit_owner(l->directory, path, NULL);
        *f = (struct listing_file){.path = path, .owner = owner, .is_own = can_be_delayed(owner, path)};
        /* Go links only the tests of the package under test, wherever that package is installed. */
        f->is_under_test = owner == CODE_PROJECT || text_ends(path, "_test.go");
        f->name = f->is_own ? listing_name_add(l, text_base_name(path)) : 0;
        if (f->is_own && l->has_paths)
            places_note(l, f);
    }
    return f;
}

bool listing_is_of_go(struct listing *l, const char *path)
{
    return file_find(l, path)->owner == CODE_RUNTIME;
}

/* The loader rewrites or traps some instructions itself, and others cannot be single-stepped. */
static bool can_break_at(const struct listing *l, uint64_t address)
{
    if (address < l->low + 2 || address >= l->high - 2 || address > UINT32_MAX)
        return false;
    const uint8_t *code = l->code + (address - l->low);
    const size_t reach = l->high - address < LISTING_REACH ? l->high - address : LISTING_REACH;
    const bool is_trapped = code[0] == 0x0f && (code[1] == 0x31 || code[1] == 0x01 || code[1] == 0xa2);
    return !is_trapped && code[0] != 0xcc && code[0] != 0x9c && !memmem(code - 2, reach + 2, "\x0f\x05", 2);
}

struct schedule_point *listing_add(struct listing *l, uint64_t address, const char *path, unsigned line)
{
    if (!path || !line || line >> 24 || l->text_size >= LISTING_TEXT_MOST || !can_break_at(l, address))
        return NULL;
    const struct listing_file *f = file_find(l, path);
    if (!f->is_own)
        return NULL;
    l->head->project_points += f->is_under_test;
    const uint32_t order = (uint32_t)l->points; /* in place of the key, until the points are sorted */
    struct schedule_point *p = ARRAY_ADD(l->point, l->points);
    *p = (struct schedule_point){(uint32_t)address, order, f->name, 0, line, l->code[address - l->low]};
    return p;
}

struct simple_instruction simple_decode(const uint8_t *code)
{
    const struct instruction i = instruction_read(code);
    const struct operands o = instruction_operands(code, &i);
    const bool is_arithmetic = i.opcode < 0x38 && (i.opcode & 5) == 1;
    const bool is_move = i.opcode == 0x89 || i.opcode == 0x8b || i.opcode == 0x63;
    const bool is_simple = is_arithmetic || is_move || i.opcode == 0x8d || i.opcode == 0x83;
    if (!is_simple || o.has_prefix)
        return (struct simple_instruction){0};

    const bool is_memory = o.kind == RM_MEMORY;
    const bool is_frame = is_memory && (o.base == X86_RSP || o.base == X86_RBP);
    const bool is_shared = is_memory && !is_frame;
    return (struct simple_instruction){
        .length = i.length,
        .loads = is_shared && i.opcode == 0x8b,
        .stores = is_shared && i.opcode == 0x89,
        .reloads = is_frame && i.opcode == 0x8b,
        .shuffles = i.opcode == 0x8d || (is_move && !is_shared) || (i.opcode == 0x31 && !is_memory),
    };
}

/* ---- the table ---- */

/* Of several lines at one address the last comes first: it is the one whose code begins there. */
static int by_address(const void *left, const void *right)
{
    const struct schedule_point *a = left;
    const struct schedule_point *b = right;
    if (a->address != b->address)
        return a->address < b->address ? -1 : 1;
    return (a->key < b->key) - (a->key > b->key);
}

/* DWARF does not say which stretches belong to one execution of a line. */
static void beginnings_guess(struct listing *l)
{
    for (size_t i = 0; i < l->points; i++) {
        struct schedule_point *p = &l->point[i];
        bool is_first = true;
        for (size_t back = 1; back <= i && back <= LINE_SPREAD; back++)
            is_first &= l->point[i - back].key != p->key;
        p->flags |= POINT_BEGINS | (is_first ? POINT_FIRST : 0);
    }
}

/* Gives the points their keys, and leaves one point for each address. Go's points all have different addresses. */
static void points_finish(struct listing *l)
{
    const uint32_t one_in = (uint32_t)(1 + l->points / SAMPLE_MOST);
    size_t kept = 0;
    if (l->points && !l->head->is_go)
        qsort(l->point, l->points, sizeof *l->point, by_address);
    for (size_t i = 0; i < l->points; i++) {
        char place[SCHEDULE_PLACE];
        struct schedule_point p = l->point[i];
        snprintf(place, sizeof place, "%s:%u", l->text + p.file, (unsigned)p.line);
        p.key = schedule_key(place);
        p.flags |= (p.key >> 10) % one_in ? 0 : POINT_SAMPLED;
        if (!kept || l->head->is_go || p.address > l->point[kept - 1].address)
            l->point[kept++] = p;
        else if (p.flags & ~l->point[kept - 1].flags & POINT_SAMPLED)
            l->point[kept - 1] = p;
    }
    l->points = kept;

    if (!l->head->is_go)
        beginnings_guess(l);
    for (size_t i = 0; i < l->points; i++) {
        l->head->sampled += (l->point[i].flags & POINT_SAMPLED) != 0;
        l->head->lines += (l->point[i].flags & (POINT_FIRST | POINT_IN_TEST)) == POINT_FIRST;
    }
}

static bool bytes_write(int fd, const void *bytes, size_t size)
{
    return !size || write(fd, bytes, size) == (ssize_t)size;
}

static bool table_write(struct listing *l, int fd)
{
    uint32_t next[SCHEDULE_BUCKETS];
    uint32_t *bucket = l->head->bucket;
    uint32_t *index = xcalloc(l->points + 1, sizeof *index);
    for (size_t i = 0; i < l->points; i++)
        bucket[schedule_bucket(l->point[i].key) + 1]++;
    for (size_t i = 0; i < SCHEDULE_BUCKETS; i++) {
        next[i] = bucket[i];
        bucket[i + 1] += bucket[i];
    }
    for (uint32_t i = 0; i < l->points; i++)
        index[next[schedule_bucket(l->point[i].key)]++] = i;

    l->head->points = (uint32_t)l->points;
    l->head->tests = (uint32_t)l->tests;
    const bool is_written =
        bytes_write(fd, l->head, sizeof *l->head) && bytes_write(fd, l->point, l->points * sizeof *l->point) &&
        bytes_write(fd, index, l->points * sizeof *index) && bytes_write(fd, l->test, l->tests * sizeof *l->test) &&
        bytes_write(fd, l->text, l->text_size);
    free(index);
    return is_written;
}

static bool text_find(struct listing *l, Elf *elf)
{
    GElf_Ehdr head;
    size_t names;
    if (!elf || !gelf_getehdr(elf, &head) || head.e_machine != EM_X86_64 || elf_getshdrstrndx(elf, &names))
        return false;
    for (Elf_Scn *s = NULL; (s = elf_nextscn(elf, s));) {
        GElf_Shdr section;
        const char *name = gelf_getshdr(s, &section) ? elf_strptr(elf, names, section.sh_name) : NULL;
        const Elf_Data *data = name && !strcmp(name, ".text") ? elf_rawdata(s, NULL) : NULL;
        if (!data || !data->d_buf || data->d_size < LISTING_REACH)
            continue;
        l->code = data->d_buf;
        l->low = section.sh_addr;
        l->high = section.sh_addr + data->d_size;
        return true;
    }
    return false;
}

static bool table_build(const char *path, bool has_paths, int fd, int output)
{
    elf_version(EV_CURRENT);
    Elf *elf = elf_begin(fd, ELF_C_READ_MMAP, NULL);
    struct listing *l = xcalloc(1, sizeof *l);
    l->head = xcalloc(1, sizeof *l->head);
    l->has_paths = has_paths;

    bool is_written = text_find(l, elf);
    if (is_written) {
        struct go_program *g = go_open(path, 0);
        if (g)
            listing_read_go(l, g);
        else
            listing_read_dwarf(l, elf);
        go_close(g);
        places_rename(l);
        points_finish(l);
        is_written = table_write(l, output);
    }
    free(l->head);
    free(l->point);
    free(l->test);
    free(l->text);
    free(l);
    elf_end(elf);
    return is_written;
}

/* ---- the cache ---- */

static void build_id_of(const char *path, char *text, size_t size)
{
    struct build_id id = {0};
    struct drd_error e = {0};
    *text = 0;
    if (build_id_read(path, &id, &e))
        build_id_text(&id, text, size);
}

/* A table depends on the program and on this build of DRD. A stripped program keeps its build id, but not its size.
 * False: the table is not worth keeping, or there is no way to name it. */
static bool cache_key(const char *path, bool has_paths, int fd, char key[FILE_CACHE_KEY])
{
    char id[FILE_CACHE_KEY];
    char own[FILE_CACHE_KEY];
    char program[FILE_CACHE_KEY];
    struct stat st;
    if (fstat(fd, &st) || st.st_size < CACHED_LEAST || slow_is_chosen(getenv(SLOW_VARIABLE), "lines"))
        return false;

    build_id_of(path, id, sizeof id);
    build_id_of("/proc/self/exe", own, sizeof own);
    if (!*own || !file_cache_key(fd, id, program))
        return false;
    snprintf(key, FILE_CACHE_KEY, "%s-%.16s-%" PRIx64 "-%.100s", has_paths ? "paths" : "lines", own,
             (uint64_t)st.st_size, program);
    return true;
}

/* Returns 1 if the table was copied, 0 if the cache does not have it, and -1 after a failed write. */
static int cache_copy(const char *key, int output)
{
    const int cached = file_cache_open(key);
    if (cached < 0)
        return 0;
    const bool is_copied = file_copy(cached, output);
    close(cached);
    return is_copied ? 1 : -1;
}

bool hold_lines_write(const char *path, bool has_paths, int output)
{
    const int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    if (fd < 0)
        return false;

    char key[FILE_CACHE_KEY];
    const bool has_key = cache_key(path, has_paths, fd, key);
    const int copied = has_key ? cache_copy(key, output) : 0;
    const bool is_built = !copied && table_build(path, has_paths, fd, output);
    if (is_built && has_key)
        file_cache_put(key, output);
    close(fd);
    return is_built || copied > 0;
}
