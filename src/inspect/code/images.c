/* The ELF files of a process: their bytes, symbols and relocations. */
#include <fcntl.h>
#include <stdlib.h>
#include <unistd.h>

#include "code/internal.h"
#include "replay/session.h"
#include "replay/stack.h"
#include "util/alloc.h"
#include "util/search.h"
#include "util/text.h"

struct image_slot {
    uint64_t address, value;
    const char *symbol; /* NULL: `value` is complete */
};

/* Static functions may have the same name, so a cold part's function is searched in its own source file first. */
static void parts_link(struct code_image *image, const uint64_t *source)
{
    struct map named = {0};
    for (size_t i = 0; i < image->functions; i++) {
        struct code_function *f = &image->function[i].function;
        const uint64_t name = map_key(f->symbol, strlen(f->symbol));
        map_put(&named, name, f);
        map_put(&named, map_pair_key(name, source[i]), f);
    }
    for (size_t i = 0; i < image->functions; i++) {
        struct code_function *part = &image->function[i].function;
        if (!text_ends(part->symbol, ".cold"))
            continue;
        const uint64_t name = map_key(part->symbol, strlen(part->symbol) - strlen(".cold"));
        struct code_function *whole = map_get(&named, map_pair_key(name, source[i]));
        part->is_part = true;
        if (whole || (whole = map_get(&named, name)) != NULL) {
            part->other_part = whole->from;
            whole->other_part = part->from;
        }
    }
    map_fini(&named);
}

static Elf_Data *section_next(Elf *elf, Elf_Scn **section, unsigned type, GElf_Shdr *header)
{
    while ((*section = elf_nextscn(elf, *section)) != NULL)
        if (gelf_getshdr(*section, header) && header->sh_type == type)
            return elf_getdata(*section, NULL);
    return NULL;
}

static bool is_function(const GElf_Sym *symbol)
{
    return GELF_ST_TYPE(symbol->st_info) == STT_FUNC && symbol->st_shndx != SHN_UNDEF && symbol->st_size;
}

static bool functions_read(struct code_image *image, Elf *elf, unsigned type)
{
    GElf_Shdr header;
    GElf_Sym symbol;
    Elf_Data *data = section_next(elf, &(Elf_Scn *){NULL}, type, &header);
    uint64_t *source = NULL;
    size_t sources = 0;
    uint64_t current = 0;
    for (int i = 0; data && gelf_getsym(data, i, &symbol); i++) {
        const char *name = elf_strptr(elf, header.sh_link, symbol.st_name);
        const uint64_t from = image->base + symbol.st_value;
        current += GELF_ST_TYPE(symbol.st_info) == STT_FILE;
        if (!name || !is_function(&symbol) || from < image->from || from >= image->to ||
            symbol.st_size > image->to - from)
            continue;
        *ARRAY_ADD(source, sources) = current;
        *ARRAY_ADD(image->function, image->functions) =
            (struct image_function){.function = {.from = from, .to = from + symbol.st_size, .symbol = name}};
    }
    if (!sources)
        return false;

    parts_link(image, source);
    qsort(image->function, image->functions, sizeof *image->function, number_order);
    free(source);
    return true;
}

/* The first file that defines a name gives it to all. */
static void exports_read(struct code *c, const struct code_image *image)
{
    GElf_Shdr header;
    GElf_Sym symbol;
    Elf_Data *data = section_next(image->elf, &(Elf_Scn *){NULL}, SHT_DYNSYM, &header);
    for (int i = 0; data && gelf_getsym(data, i, &symbol); i++) {
        const char *name = elf_strptr(image->elf, header.sh_link, symbol.st_name);
        const uint64_t address = image->base + symbol.st_value;
        if (name && is_function(&symbol) && !map_get(&c->exports, map_text_key(name)))
            map_put(&c->exports, map_text_key(name), xmemdup(&address, sizeof address));
    }
}

static void slots_read(struct code_image *image)
{
    GElf_Shdr header, names;
    GElf_Rela r;
    GElf_Sym symbol;
    Elf_Data *symbols = section_next(image->elf, &(Elf_Scn *){NULL}, SHT_DYNSYM, &names);
    Elf_Scn *section = NULL;
    for (Elf_Data *data; (data = section_next(image->elf, &section, SHT_RELA, &header)) != NULL;) {
        for (int i = 0; header.sh_flags & SHF_ALLOC && gelf_getrela(data, i, &r); i++) {
            struct image_slot slot = {.address = image->base + r.r_offset};
            if (GELF_R_TYPE(r.r_info) == R_X86_64_RELATIVE)
                slot.value = image->base + (uint64_t)r.r_addend;
            else if (symbols && gelf_getsym(symbols, (int)GELF_R_SYM(r.r_info), &symbol))
                slot.symbol = elf_strptr(image->elf, names.sh_link, symbol.st_name);
            *ARRAY_ADD(image->slot, image->slots) = slot;
        }
    }
    if (image->slots)
        qsort(image->slot, image->slots, sizeof *image->slot, number_order);
}

static void segments_read(struct code_image *image)
{
    GElf_Phdr segment;
    size_t size = 0;
    elf_rawfile(image->elf, &size);
    for (int i = 0; gelf_getphdr(image->elf, i, &segment); i++) {
        if (segment.p_type != PT_LOAD || segment.p_offset > size || segment.p_filesz > size - segment.p_offset)
            continue;
        if (!image->segments)
            image->from = image->base + segment.p_vaddr;
        image->to = image->base + segment.p_vaddr + segment.p_filesz;
        *ARRAY_ADD(image->segment, image->segments) = segment;
    }
}

/* The files of a pack are deleted with their replay, so the program gets the names of open descriptors. */
static Elf *file_open(struct code *c, const char *path, const struct tracer_object *listed_as)
{
    char name[64];
    const int fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0)
        return NULL;

    *ARRAY_ADD(c->fd, c->fds) = fd;
    if (listed_as) {
        struct tracer_object *file = ARRAY_ADD(c->file, c->files);
        *file = *listed_as;
        file->path = code_intern(c, file->path, strlen(file->path));
        file->file = code_intern(c, name, (size_t)snprintf(name, sizeof name, "/proc/self/fd/%d", fd));
    }
    return elf_begin(fd, ELF_C_READ_MMAP, NULL);
}

/* The program finds an installed debug file by itself, but not a packed one. */
static Elf *debug_open(struct code *c, const struct tracer_object *file, const char *root)
{
    char path[PATH_MAX];
    char packed[PATH_MAX];
    if (build_id_debug_file_of(file->path, file->file, &file->id, path, sizeof path))
        return file_open(c, path, NULL);
    if (!root || !file->id.length)
        return NULL;
    snprintf(packed, sizeof packed, "%s%s", root, BUILD_ID_DEBUG);
    return build_id_debug_path(packed, &file->id, path, sizeof path) ? file_open(c, path, file) : NULL;
}

static void images_add(struct code *c, const struct tracer_object *file, const char *root)
{
    elf_version(EV_CURRENT);
    Elf *elf = file_open(c, file->file, file);
    if (!elf)
        return;

    struct code_image *image = ARRAY_ADD(c->image, c->images);
    *image = (struct code_image){.path = c->file[c->files - 1].path, .base = file->base, .elf = elf};
    if (followed_image(c, image))
        image->debug = debug_open(c, file, root);
    segments_read(image);
    if (!functions_read(image, elf, SHT_SYMTAB) && !functions_read(image, image->debug, SHT_SYMTAB))
        functions_read(image, elf, SHT_DYNSYM);
    exports_read(c, image);
    slots_read(image);
}

/* A replay knows where the recorded builds are. It is prepared, and not started. */
bool images_find(struct code *c, const struct run *run, struct drd_error *e)
{
    bool *wanted = xcalloc(run->processes + 1, sizeof *wanted);
    wanted[replay_plan_index(run->process, run->processes, c->process)] = true;
    const struct replay_options options = {.wanted = wanted, .until_process = c->process, .jobs = 1};
    struct replay *r = replay_create(run, &options, e);
    struct stack s = {.store = c->store,
                      .process = run->process,
                      .count = run->processes,
                      .number = c->process,
                      .sequence = UINT64_MAX};
    bool ok = r && session_begin(r, e);
    if (ok && !r->plan.groups)
        ok = error_set(e, DRD_EXIT_CANNOT, "process %u was not recorded", c->process);
    ok = ok && session_manifest(r, r->plan.group[0].member[0], &s.started, e);
    if (ok) {
        s.root = session_root(r);
        stack_objects(&s, true);
        for (size_t i = 0; i < s.objects; i++) {
            const struct stack_object *o = &s.object[i];
            images_add(c, &(struct tracer_object){o->path, o->file, o->base, o->id}, s.root);
        }
        stack_objects_fini(&s);
        manifest_fini(&s.started);
    }
    if (r)
        session_end(r);
    replay_destroy(r);
    free(wanted);
    return ok;
}

void images_close(struct code *c)
{
    for (size_t i = 0; i < c->images; i++) {
        struct code_image *image = &c->image[i];
        lines_close(image);
        elf_end(image->elf);
        elf_end(image->debug);
        free(image->segment);
        free(image->function);
        free(image->slot);
    }
    for (size_t i = 0; i < c->fds; i++)
        close(c->fd[i]);
    free(c->image);
    free(c->file);
    free(c->fd);
}

struct code_image *images_at(struct code *c, uint64_t address)
{
    for (size_t i = 0; i < c->images; i++)
        if (address >= c->image[i].from && address < c->image[i].to)
            return &c->image[i];
    return NULL;
}

static uint64_t export_find(const struct code *c, const char *symbol, uint64_t otherwise)
{
    const uint64_t *address = symbol ? map_get(&c->exports, map_text_key(symbol)) : NULL;
    return address ? *address : otherwise;
}

static void slots_apply(const struct code *c, const struct code_image *image, uint64_t address, uint8_t *to,
                        size_t size)
{
    size_t i = COUNT_BEFORE(at, image->slots, image->slot[at].address + sizeof(uint64_t) <= address);
    for (; i < image->slots && image->slot[i].address < address + size; i++) {
        const struct image_slot *slot = &image->slot[i];
        const uint64_t value = export_find(c, slot->symbol, slot->value);
        for (unsigned byte = 0; byte < sizeof value; byte++)
            if (slot->address + byte - address < size)
                to[slot->address + byte - address] = (uint8_t)(value >> 8 * byte);
    }
}

size_t code_read(struct code *c, uint64_t address, void *to, size_t size)
{
    const struct code_image *image = images_at(c, address);
    for (size_t i = 0; image && i < image->segments; i++) {
        const GElf_Phdr *segment = &image->segment[i];
        const uint64_t at = address - image->base - segment->p_vaddr;
        if (at >= segment->p_filesz)
            continue;
        if (size > segment->p_filesz - at)
            size = segment->p_filesz - at;
        memcpy(to, elf_rawfile(image->elf, NULL) + segment->p_offset + at, size);
        slots_apply(c, image, address, to, size);
        return size;
    }
    return 0;
}

/* An entry is `jmp *slot(%rip)`, perhaps after endbr64 and the prefix bnd. */
const char *images_import(struct code *c, uint64_t pc)
{
    uint8_t code[16] = {0};
    int32_t distance;
    code_read(c, pc, code, sizeof code);
    size_t jump = memcmp(code, "\xf3\x0f\x1e\xfa", 4) ? 0 : 4;
    jump += code[jump] == 0xf2;
    if (code[jump] != 0xff || code[jump + 1] != 0x25)
        return NULL;

    memcpy(&distance, code + jump + 2, sizeof distance);
    const uint64_t address = pc + jump + 2 + sizeof distance + (uint64_t)distance;
    const struct code_image *image = images_at(c, pc);
    const size_t i = COUNT_BEFORE(at, image->slots, image->slot[at].address < address);
    return i < image->slots && image->slot[i].address == address ? image->slot[i].symbol : NULL;
}

uint64_t code_callee(struct code *c, uint64_t address)
{
    return export_find(c, images_import(c, address), address);
}

bool code_is_constant(struct code *c, uint64_t address)
{
    const struct code_image *image = images_at(c, address);
    for (size_t i = 0; image && i < image->segments; i++) {
        const GElf_Phdr *s = &image->segment[i];
        if (s->p_type == PT_LOAD && address - image->base - s->p_vaddr < s->p_memsz)
            return !(s->p_flags & PF_W);
    }
    return false;
}
