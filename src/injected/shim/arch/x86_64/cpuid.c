/* cpuid is answered from the run's table, so that a program takes the same paths on the processor that replays it. Many
 * machines cannot make the instruction fault. So it is replaced by rdmsr, which always does, when a program or library
 * is mapped. Code that a program generates is not covered. */
#include "shim/shim.h"

#include <link.h>
#include <sys/mman.h>

#include "trace/instruction.h"
#include "shim/door.h"

#define CPUID_OPCODE 0xa2 /* the byte behind 0f */
#define RDMSR_OPCODE 0x32
#define PAGE_BYTES 4096ul
#define XSAVE_AREA_AVX 832 /* bytes */

extern int dl_iterate_phdr(int (*)(struct dl_phdr_info *, size_t, void *), void *);

static uint8_t *sites[1024] LARGE;
static unsigned site_count;

struct code {
    uint8_t *from;
    uint8_t *to;
};

static struct code linker_code; /* if its xsave instructions were replaced */

/* ---- finding and replacing ---- */

/* The next 0f that `second` follows, or NULL. The last bytes are left out, since callers decode what follows. */
static uint8_t *opcode_find(uint8_t *p, const uint8_t *end, uint8_t second)
{
    return opcode_search(p, end - INSTRUCTION_MOST - 1, second, 0xff);
}

static bool code_protect(struct code code, int protection)
{
    const uintptr_t page = (uintptr_t)code.from & ~(PAGE_BYTES - 1);
    return !RAW(SYS_mprotect, page, (uintptr_t)code.to - page, PROT_READ | PROT_EXEC | protection);
}

static bool site_is_known(const uint8_t *at)
{
    for (unsigned i = 0; i < site_count; i++) {
        if (sites[i] == at)
            return true;
    }
    return false;
}

static void cpuid_replace(struct code code)
{
    bool is_writable = false;
    for (uint8_t *p = code.from; (p = opcode_find(p, code.to, CPUID_OPCODE)); p++) {
        const bool is_new = !site_is_known(p);
        if (!instruction_starts_at(code.from, p) || (is_new && site_count == sizeof sites / sizeof *sites))
            continue;
        if (!is_writable && !(is_writable = code_protect(code, PROT_WRITE)))
            return;
        p[1] = RDMSR_OPCODE;
        if (is_new)
            sites[site_count++] = p;
    }
    if (is_writable)
        code_protect(code, 0);
}

/* From the first function to the end of the last, by the search table of .eh_frame_hdr (Linux Standard Base). */
static struct code functions_range(uint8_t *header, size_t size, const uint8_t *end)
{
    static const uint8_t usual_encoding[] = {1, 0x1b, 0x03, 0x3b};
    struct {
        uint8_t encoding[4];
        int32_t frames;
        uint32_t count;
        struct {
            int32_t start, description;
        } function[];
    } *table = (void *)header;
    if (size < sizeof *table || memcmp(table->encoding, usual_encoding, 4))
        return (struct code){0};
    if (!table->count || table->count > (size - sizeof *table) / sizeof *table->function)
        return (struct code){0};

    uint8_t *first = header + table->function[0].start;
    uint8_t *last = header + table->function[table->count - 1].start;
    uint32_t length;
    if (shim_copy(&length, header + table->function[table->count - 1].description + 12, sizeof length))
        return (struct code){0};
    return first < last && last + length <= end ? (struct code){first, last + length} : (struct code){0};
}

/* An executable segment that starts with the file's header usually holds constants too, and some jump tables read like
 * code. Go's linker puts only code there. */
static struct code first_segment_code(uint8_t *base, size_t mapped)
{
    const Elf64_Ehdr *head = (const void *)base;
    if (mapped < sizeof *head || head->e_phoff > mapped || head->e_phnum * sizeof(Elf64_Phdr) > mapped - head->e_phoff)
        return (struct code){0};

    const Elf64_Phdr *ph = (const void *)(base + head->e_phoff);
    const Elf64_Phdr *frames = NULL;
    size_t size = 0;
    for (int i = 0; i < head->e_phnum; i++) {
        if (ph[i].p_type == PT_LOAD && !ph[i].p_offset && ph[i].p_filesz <= mapped)
            size = ph[i].p_filesz;
        if (ph[i].p_type == PT_GNU_EH_FRAME)
            frames = &ph[i];
    }

    uint8_t last_byte;
    if (!size || shim_copy(&last_byte, base + size - 1, 1))
        return (struct code){0};
    if (!frames || frames->p_offset > size || frames->p_filesz > size - frames->p_offset)
        return elf_is_go(base, size) ? (struct code){base, base + size} : (struct code){0};
    const struct code code = functions_range(base + frames->p_offset, frames->p_filesz, base + size);
    return code.from >= base ? code : (struct code){0};
}

static struct code segment_code(uint8_t *at, size_t size, uint64_t file_offset)
{
    uint8_t last_byte;
    if (!file_offset)
        return first_segment_code(at, size);
    const bool is_in_file = size && !shim_copy(&last_byte, at + size - 1, 1);
    return is_in_file ? (struct code){at, at + size} : (struct code){0};
}

void cpuid_library_mapped(const char *path, const struct call *call, long at)
{
    const long *a = call->arg;
    const bool is_text = a[2] == (PROT_READ | PROT_EXEC) && (a[3] & MAP_TYPE) == MAP_PRIVATE;
    const bool is_libc =
        text_starts(text_base_name(path), "libc.so"); /* it asks ld.so, and nearly all processes map it */
    /* Emulators such as valgrind map libraries themselves, and would have to understand the replaced instruction. */
    if (!cpuid_answers.count || !is_text || is_libc || !loader_called_by_linker(call))
        return;
    const struct code code = segment_code((uint8_t *)at, (size_t)a[1], (uint64_t)a[5]);
    cpuid_replace(code);
    tsc_library_mapped(path, code.from, code.to);
}

/* ---- lazy binding ---- */

/* To bind a function, ld.so saves the vector registers on the stack with xsave. What that leaves there depends on the
 * processor, and programs do send memory that they never wrote. These functions take the place of `xsave 64(%rsp)` and
 * `xrstor 64(%rsp)`. They handle the SSE and AVX registers only, and give MXCSR_MASK and XSTATE_BV fixed values. */
void vectors_save(void);
void vectors_restore(void);
__asm__(".pushsection .text\n"
        "vectors_save:\n"
        "    mov $6, %eax\n"
        "    xsave 72(%rsp)\n"
        "    movl $0xffff, 72+28(%rsp)\n"
        "    movq $6, 72+512(%rsp)\n"
        "    ret\n"
        "vectors_restore:\n"
        "    mov $6, %eax\n"
        "    xrstor 72(%rsp)\n"
        "    ret\n"
        ".popsection");

static bool has_bit(uint32_t leaf, uint32_t subleaf, enum cpuid_register in, unsigned bit)
{
    return cpuid_table_get(&cpuid_answers, leaf, subleaf, in) >> bit & 1;
}

/* Does ld.so use plain xsave, and are the AVX registers all that it knows of? */
static bool linker_saves_avx(void)
{
    const bool has_avx = has_bit(1, 0, CPUID_ECX, 28) && has_bit(1, 0, CPUID_ECX, 27);
    const bool has_avx512 = has_bit(7, 0, CPUID_EBX, 16);
    const bool has_xsavec = has_bit(CPUID_LEAF_XSAVE, 1, CPUID_EAX, 1);
    return has_avx && !has_avx512 && !has_xsavec;
}

static void xsave_replace(struct code code)
{
    enum { XSAVE = 4, XRSTOR = 5, SITES_MOST = 16 };
    uint8_t *found[SITES_MOST];
    unsigned count = 0;
    for (uint8_t *p = code.from; (p = opcode_find(p, code.to, 0xae)); p++) {
        const unsigned operation = p[2] >> 3 & 7;
        const bool uses_stack = p[2] < 0xc0 && (p[2] & 7) == 4 && p[3] == 0x24;
        if (!uses_stack || (operation != XSAVE && operation != XRSTOR))
            continue;
        const bool is_usual = p[2] >> 6 == 1 && p[4] == 64;
        if (!is_usual || count == SITES_MOST)
            return;
        found[count++] = p;
    }
    if (!count || !code_protect(code, PROT_WRITE))
        return;

    for (unsigned i = 0; i < count; i++) {
        const uintptr_t function = (uintptr_t)((found[i][2] >> 3 & 7) == XSAVE ? vectors_save : vectors_restore);
        const int32_t distance = (int32_t)(function - (uintptr_t)(found[i] + 5));
        found[i][0] = 0xe8; /* call */
        memcpy(found[i] + 1, &distance, sizeof distance);
    }
    code_protect(code, 0);
    linker_code = code;
}

/* ---- the program and its interpreter ---- */

static int image_visit(struct dl_phdr_info *info, size_t size, void *unused)
{
    (void)size;
    (void)unused;
    const char *name = text_base_name(info->dlpi_name);
    for (int i = 0; i < info->dlpi_phnum; i++) {
        const ElfW(Phdr) *ph = &info->dlpi_phdr[i];
        uint8_t *at = (uint8_t *)(info->dlpi_addr + ph->p_vaddr);
        if (ph->p_type != PT_LOAD || ph->p_flags != (PF_R | PF_X) || loader_has((uintptr_t)at))
            continue;

        const struct code code = segment_code(at, ph->p_filesz, ph->p_offset);
        cpuid_replace(code);
        if (text_starts(name, "ld-linux") && linker_saves_avx())
            xsave_replace(code);
    }
    return 0;
}

void cpuid_arm(void)
{
    if (cpuid_answers.count)
        dl_iterate_phdr(image_visit, NULL);
}

static bool site_is_replaced(const uint8_t *at)
{
    uint8_t code[2];
    return !shim_copy(code, at, sizeof code) && code[0] == 0x0f && code[1] == RDMSR_OPCODE;
}

void cpuid_disarm(void)
{
    for (unsigned i = 0; i < site_count; i++) {
        const struct code code = {sites[i], sites[i] + 2};
        if (!site_is_replaced(sites[i]) || !code_protect(code, PROT_WRITE))
            continue;
        sites[i][1] = CPUID_OPCODE;
        code_protect(code, 0);
    }
}

bool cpuid_handle(ucontext_t *frame)
{
    const uint8_t *pc = (const uint8_t *)frame_pc(frame);
    if (!site_is_known(pc) || !site_is_replaced(pc))
        return false;

    static const int registers[] = {REG_RAX, REG_RBX, REG_RCX, REG_RDX};
    greg_t *r = frame->uc_mcontext.gregs;
    const uint32_t leaf = (uint32_t)r[REG_RAX];
    const uint32_t subleaf = (uint32_t)r[REG_RCX];
    for (enum cpuid_register i = CPUID_EAX; i <= CPUID_EDX; i++)
        r[registers[i]] = cpuid_table_get(&cpuid_answers, leaf, subleaf, i);

    /* ld.so takes this much of a thread's stack for each function that it binds. */
    const bool is_linker = pc >= linker_code.from && pc < linker_code.to;
    if (is_linker && leaf == CPUID_LEAF_XSAVE && subleaf == 0)
        r[REG_RBX] = XSAVE_AREA_AVX;
    frame_set_pc(frame, (uintptr_t)pc + 2);
    return true;
}
