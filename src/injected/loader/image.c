/* Programs and their interpreters, mapped as the kernel does it, at places of the address plan unless the file says
 * itself where it must lie. elf(5); load_elf_binary in the kernel's fs/binfmt_elf.c. */
#include "loader/loader.h"

#include <elf.h>
#include <link.h>
#include <sys/mman.h>

static int protection(uint32_t flags)
{
    return (flags & PF_R ? PROT_READ : 0) | (flags & PF_W ? PROT_WRITE : 0) | (flags & PF_X ? PROT_EXEC : 0);
}

/* What the headers say of the whole: the addresses are still those of the file. */
static uintptr_t headers_read(long fd, const Elf64_Ehdr *e, const Elf64_Phdr *ph, struct image *image)
{
    uintptr_t align = PAGE;
    image->low = UINTPTR_MAX;
    for (int i = 0; i < e->e_phnum; i++) {
        if (ph[i].p_type == PT_INTERP && ph[i].p_filesz < sizeof image->interpreter)
            RAW(SYS_pread64, fd, image->interpreter, ph[i].p_filesz, ph[i].p_offset);
        if (ph[i].p_type == PT_GNU_STACK) /* nested functions of GNU C, Fortran and Ada are called through code there */
            image->executes_stack = ph[i].p_flags & PF_X;
        if (ph[i].p_type != PT_LOAD)
            continue;
        if (ph[i].p_vaddr < image->low)
            image->low = ph[i].p_vaddr;
        if (ph[i].p_vaddr + ph[i].p_memsz > image->high)
            image->high = ph[i].p_vaddr + ph[i].p_memsz;
        if (ph[i].p_align > align)
            align = ph[i].p_align;
        if (e->e_phoff - ph[i].p_offset < ph[i].p_filesz)
            image->headers = ph[i].p_vaddr + e->e_phoff - ph[i].p_offset;
    }
    return align;
}

static const char *failure_of(long result, const char *other)
{
    return result == -EEXIST ? "its address range is already in use" : has_failed(result) ? other : NULL;
}

/* Segments before this one reach up to `taken`: it may have a page in common with them, and none with anything else. */
static const char *segment_map(long fd, const Elf64_Phdr *ph, uintptr_t base, uintptr_t taken)
{
    uintptr_t from = base + ph->p_vaddr, data_end = from + ph->p_filesz, end = from + ph->p_memsz,
              page = down(from, PAGE);
    int prot = protection(ph->p_flags);
    const int flags = MAP_PRIVATE | (page < taken ? MAP_FIXED : MAP_FIXED_NOREPLACE);
    uintptr_t mapped = page;
    if (ph->p_filesz) {
        const int populate = prot & PROT_WRITE && data_end - page <= DATA_AT_ONCE ? MAP_POPULATE : 0;
        long at = RAW(SYS_mmap, page, data_end - page, prot, flags | populate, fd, down(ph->p_offset, PAGE));
        if (has_failed(at))
            return failure_of(at, "cannot be mapped");
        mapped = up(data_end, PAGE);
        if (prot == (PROT_READ | PROT_EXEC)) /* as a page is left where a call was rewritten */
            sites_mapped(from, data_end);
        if (end > data_end &&
            prot & PROT_WRITE) /* the last page goes on with what stands there in the file; ld.so uses all of it */
            memset((void *)data_end, 0, mapped - data_end);
    }
    if (end <= mapped)
        return NULL;
    return failure_of(RAW(SYS_mmap, mapped, end - mapped, prot, flags | MAP_ANONYMOUS, -1, 0), "out of memory");
}

const char *image_map(long fd, uintptr_t place, struct image *image)
{
    Elf64_Ehdr e;
    Elf64_Phdr ph[PROGRAM_HEADERS];
    const char *why = NULL;
    *image = (struct image){0};
    bool is_program = RAW(SYS_pread64, fd, &e, sizeof e, 0) == sizeof e && !memcmp(e.e_ident, ELFMAG, SELFMAG) &&
                      e.e_machine == MACHINE_ELF && e.e_phnum <= PROGRAM_HEADERS;
    if (!is_program || RAW(SYS_pread64, fd, ph, e.e_phnum * sizeof *ph, e.e_phoff) != (long)(e.e_phnum * sizeof *ph))
        return "not a program for x86-64";

    uintptr_t align = headers_read(fd, &e, ph, image);
    if (image->high <= image->low)
        return "not a program for x86-64";
    if (e.e_type == ET_DYN)
        image->base = up(place, align) - down(image->low, align);
    image->low = down(image->base + image->low, PAGE);
    image->high += image->base;
    uintptr_t taken = 0;
    for (int i = 0; i < e.e_phnum && !why; i++) {
        if (ph[i].p_type != PT_LOAD || !ph[i].p_memsz)
            continue;
        why = segment_map(fd, &ph[i], image->base, taken);
        const uintptr_t end = image->base + ph[i].p_vaddr + ph[i].p_memsz;
        taken = end > taken ? end : taken;
    }
    image->headers += image->base;
    image->entry = image->base + e.e_entry;
    image->header_count = e.e_phnum;
    return why;
}

/* ---- for those files of the shim that ask ld.so what is mapped ---- */

static struct shown {
    struct image image;
    const char *path;
} shown[3];

void image_show(const struct image *image, const char *path)
{
    for (size_t i = 0; i < sizeof shown / sizeof *shown; i++)
        if (!shown[i].path) {
            shown[i] = (struct shown){*image, path};
            return;
        }
}

/* ld.so tells debuggers what it has loaded: the program's DT_DEBUG leads there (link.h). */
const struct link_map *loader_libraries(void)
{
    const struct image *of = &shown[0].image;
    const Elf64_Phdr *ph = (const void *)of->headers;
    for (int i = 0; i < of->header_count; i++)
        for (const Elf64_Dyn *d = (const void *)(of->base + ph[i].p_vaddr); ph[i].p_type == PT_DYNAMIC && d->d_tag; d++)
            if (d->d_tag == DT_DEBUG && d->d_un.d_ptr)
                return ((const struct r_debug *)d->d_un.d_ptr)->r_map;
    return NULL;
}

static bool is_shown(const struct link_map *library)
{
    for (size_t i = 0; i < sizeof shown / sizeof *shown && shown[i].path; i++)
        if (shown[i].image.base == library->l_addr)
            return true;
    return library->l_addr == VDSO_PLACE;
}

static int libraries_visit(int (*visit)(struct dl_phdr_info *, size_t, void *), void *context)
{
    int result = 0;
    for (const struct link_map *l = loader_libraries(); l && !result; l = l->l_next) {
        const Elf64_Ehdr *head = (const void *)l->l_addr;
        if (is_shown(l) || l->l_name[0] != '/' || memcmp(head->e_ident, ELFMAG, SELFMAG))
            continue;
        struct dl_phdr_info info = {
            .dlpi_addr = l->l_addr,
            .dlpi_name = l->l_name,
            .dlpi_phdr = (const void *)(l->l_addr + head->e_phoff),
            .dlpi_phnum = head->e_phnum,
        };
        result = visit(&info, sizeof info, context);
    }
    return result;
}

int dl_iterate_phdr(int (*visit)(struct dl_phdr_info *, size_t, void *), void *context)
{
    int result = 0;
    for (size_t i = 0; i < sizeof shown / sizeof *shown && shown[i].path && !result; i++) {
        const struct image *image = &shown[i].image;
        struct dl_phdr_info info = {
            .dlpi_addr = image->base,
            .dlpi_name = shown[i].path,
            .dlpi_phdr = (const void *)image->headers,
            .dlpi_phnum = image->header_count,
        };
        result = visit(&info, sizeof info, context);
    }
    return result ? result : libraries_visit(visit, context);
}
