/* rdtsc and rdtscp are made to fault, and answered from the SIGSEGV handler. PR_SET_TSC (prctl(2)) does that for a
 * whole process. The vDSO reads the counter too, so clock reads then cost a system call, and the trap is set only if
 * the program itself has the instruction. In other cases the instruction is replaced by one that faults: in libraries,
 * in Go's runtime, and under hypervisors that ignore the setting. Known readers are left alone: libc and ld.so time
 * themselves only for debug output, and OPENSSL_ia32cap tells OpenSSL 3 that there is no counter. */
#include "shim/shim.h"

#include <link.h>
#include <sys/mman.h>
#include <sys/prctl.h>

#include "trace/instruction.h"
#include "shim/door.h"
#include "shim/holds.h"

extern int dl_iterate_phdr(int (*)(struct dl_phdr_info *, size_t, void *), void *) __attribute__((weak));

static bool name_is_exempt(const char *path)
{
    static const char *const exempt[] = {"libc.so",    "ld-linux",   "libcrypto", "libdrd_shim", "drd_loader",
                                         "linux-vdso", "libpthread", "libm.so",   "libstdc++"};
    const char *name = text_base_name(path);
    for (size_t i = 0; i < sizeof exempt / sizeof *exempt; i++)
        if (text_starts(name, exempt[i]))
            return true;
    return false;
}

/* The next bytes that read as rdtsc (0f 31) or rdtscp (0f 01 f9), and have 32 behind them. NULL: none. */
static uint8_t *tsc_next(uint8_t *p, const uint8_t *end)
{
    while ((p = opcode_search(p, end - 32, 0x01, 0xcf)) && !tsc_instruction(p))
        p++;
    return p;
}

/* A segment with the file's header has constants too. */
static bool is_all_code(const uint8_t *code)
{
    return memcmp(code, ELFMAG, SELFMAG) != 0;
}

static uint8_t *library_sites[4096] LARGE;
static unsigned library_site_count;

static unsigned listed_site_count; /* including those that are not replaced yet */

/* The trap makes each clock read a system call, and every static glibc has an rdtsc in its adaptive mutexes. So a site
 * that only the decoder finds is listed, to be replaced like a library's. False: the site needs the trap. */
static bool site_list(const uint8_t *code, uint8_t *p)
{
    if (tsc_instruction(p) == 3 || p[2] == 0xc3 || tsc_is_certain(p))
        return false;
    if (!instruction_starts_in_padded(code, p))
        return true;
    if (!is_all_code(code) || listed_site_count == sizeof library_sites / sizeof *library_sites)
        return false;
    library_sites[listed_site_count++] = p;
    return true;
}

static bool code_reads_tsc(uint8_t *code, const uint8_t *end)
{
    for (uint8_t *p = tsc_next(code + 3, end); p; p = tsc_next(p + 1, end)) {
        if (!site_list(code, p))
            return true;
    }
    return false;
}

/* runtime.cputicks, which every Go program has: the instruction follows `mfence; lfence`, or precedes `shl $32, %rdx;
 * add %rdx, %rax`. */
static bool tsc_is_go(const uint8_t *p)
{
    return !memcmp(p - 6, "\x0f\xae\xf0\x0f\xae\xe8", 6) ||
           !memcmp(p + tsc_instruction(p), "\x48\xc1\xe2\x20\x48\x01\xd0", 7);
}

/* The same bytes end a jump over 15 bytes and begin an `xor` that clears a register, which is common. */
static bool tsc_is_jump_and_xor(const uint8_t *p)
{
    const bool is_short_jump = p[-1] == 0xeb || (p[-1] & 0xf0) == 0x70;
    return is_short_jump && p[1] == 0x31 && p[2] >= 0xc0 && (p[2] & 7) == (p[2] >> 3 & 7);
}

/* runtime.cputicks has two. More than this are left to the trap. */
static uint8_t *go_sites[16];
static unsigned go_site_count;

static bool code_reads_tsc_beside_go(uint8_t *code, const uint8_t *end)
{
    for (uint8_t *p = tsc_next(code + 6, end); p; p = tsc_next(p + 1, end)) {
        if (tsc_is_go(p) && go_site_count < sizeof go_sites / sizeof *go_sites)
            go_sites[go_site_count++] = p;
        else if (tsc_is_go(p) || (!tsc_is_jump_and_xor(p) && !site_list(code, p)))
            return true;
    }
    return false;
}

/* Turns the instruction into its replacement, or back, in this process only. */
static bool site_flip(uint8_t *p)
{
    const uintptr_t page = (uintptr_t)p & ~4095ul;
    const size_t bytes = (uintptr_t)p + 3 - page;
    if (RAW(SYS_mprotect, page, bytes, PROT_READ | PROT_WRITE | PROT_EXEC))
        return false;
    tsc_flip(p);
    RAW(SYS_mprotect, page, bytes, PROT_READ | PROT_EXEC);
    return true;
}

/* Replaces only where chance could not have made the bytes. */
static bool code_replace_tsc(uint8_t *code, const uint8_t *end)
{
    bool found = false;
    for (uint8_t *p = tsc_next(code + 6, end); p; p = tsc_next(p + 1, end))
        found |= (tsc_is_certain(p) || (is_all_code(code) && instruction_starts_in_padded(code, p))) && site_flip(p);
    return found;
}

/* rdrand or rdseed, whose answer is only good if the carry flag says so: soon a branch, a move or a set asks it. */
static bool code_draws(uint8_t *p, const uint8_t *end)
{
    for (; p + 32 < end; p++) {
        if (p[0] != 0x0f || p[1] != 0xc7 || p[2] < 0xf0)
            continue;
        for (int i = 3; i < 12; i++)
            if (p[i] == 0x72 || p[i] == 0x73 ||
                (p[i] == 0x0f && ((p[i + 1] & 0xfe) == 0x42 || (p[i + 1] & 0xfe) == 0x82 || (p[i + 1] & 0xfe) == 0x92)))
                return true;
    }
    return false;
}

struct search {
    bool (*look)(uint8_t *code, const uint8_t *end);
    bool found;
    const char *name; /* of the object where it was found; "" is the program */
};

static int object_search(struct dl_phdr_info *info, size_t size, void *context)
{
    struct search *s = context;
    (void)size;
    if (name_is_exempt(info->dlpi_name))
        return 0;
    for (int i = 0; i < info->dlpi_phnum; i++) {
        const ElfW(Phdr) *ph = &info->dlpi_phdr[i];
        uint8_t *code = (uint8_t *)(info->dlpi_addr + ph->p_vaddr);
        if (ph->p_type == PT_LOAD && ph->p_flags & PF_X)
            s->found |= s->look(code, code + ph->p_filesz);
    }
    if (s->found && !s->name)
        s->name = info->dlpi_name;
    return s->found && s->look != code_replace_tsc; /* that one was found is enough */
}

static bool search_objects(bool (*look)(uint8_t *, const uint8_t *))
{
    struct search s = {look, false, NULL};
    dl_iterate_phdr(object_search, &s);
    return s.found;
}

const char *chance_unseen(void)
{
    struct search s = {code_draws, false, NULL};
    dl_iterate_phdr(object_search, &s);
    return !s.found ? NULL : s.name && *s.name ? text_base_name(s.name) : "the program";
}

static bool replaced, is_armed;
static bool is_forbidden; /* by the program: then it gets the signal */
static volatile bool tried;

/* The clock of the vDSO reads the counter, too: tsc_trapped. */
long tsc_set(int mode)
{
    if (mode != PR_TSC_ENABLE && mode != PR_TSC_SIGSEGV)
        return -EINVAL;
    const bool traps = is_armed || mode == PR_TSC_SIGSEGV;
    long result = RAW(SYS_prctl, PR_SET_TSC, traps ? PR_TSC_SIGSEGV : PR_TSC_ENABLE);
    if (result)
        return result;
    is_forbidden = mode == PR_TSC_SIGSEGV;
    tsc_trapped = traps;
    return 0;
}

long tsc_get(int *mode)
{
    const int now = is_forbidden ? PR_TSC_SIGSEGV : PR_TSC_ENABLE;
    return shim_copy(mode, &now, sizeof now) ? -EFAULT : 0;
}

static bool trap_works(void)
{
    tried = true;
    tsc_execute(); /* tsc_handle() */
    bool works = !tried;
    tried = false;
    return works;
}

static void listed_sites_replace(void)
{
    for (; library_site_count < listed_site_count; library_site_count++)
        replaced |= site_flip(library_sites[library_site_count]);
}

void tsc_arm(void)
{
    listed_site_count = library_site_count;
    /* Go reads the clock more often than it makes system calls, and the counter hardly ever. */
    if (loader_has_go && !search_objects(code_reads_tsc_beside_go)) {
        for (unsigned i = 0; i < go_site_count; i++)
            replaced |= site_flip(go_sites[i]);
        listed_sites_replace();
        return;
    }
    listed_site_count = library_site_count;
    if (!search_objects(code_reads_tsc)) {
        listed_sites_replace();
        return;
    }
    if (RAW(SYS_prctl, PR_SET_TSC, PR_TSC_SIGSEGV))
        return;
    tsc_trapped = true;
    is_armed = trap_works();
    if (is_armed)
        return;
    RAW(SYS_prctl, PR_SET_TSC, PR_TSC_ENABLE);
    tsc_trapped = false;
    replaced = search_objects(code_replace_tsc);
}

/* Mostly `shl $32, %rdx` follows at once, which settles it. */
static bool library_reads_tsc_at(const uint8_t *code, const uint8_t *p)
{
    if (!memcmp(p + tsc_instruction(p), "\x48\xc1\xe2\x20", 4) || instruction_starts_in_padded(code, p))
        return true;
    return (tsc_instruction(p) == 3 || tsc_is_certain(p)) && instruction_starts_at(code, p);
}

/* OpenSSL 1.1 mixes the counter into its random numbers, whatever OPENSSL_ia32cap says. */
void tsc_library_mapped(const char *path, uint8_t *code, const uint8_t *end)
{
    if (!code || is_armed || (name_is_exempt(path) && !text_starts(text_base_name(path), "libcrypto.so.1")))
        return;
    const uint8_t *page_end = (const uint8_t *)(((uintptr_t)end + 4095) & ~4095ul); /* the search looks ahead */
    for (uint8_t *p = tsc_next(code + 3, page_end); p && p < end; p = tsc_next(p + 1, page_end)) {
        if (!library_reads_tsc_at(code, p))
            continue;
        if (library_site_count == sizeof library_sites / sizeof *library_sites || !site_flip(p))
            return;
        library_sites[library_site_count++] = p;
        replaced = true;
    }
}

void tsc_disarm(void)
{
    uint8_t code[3];
    if (is_armed && !is_forbidden)
        RAW(SYS_prctl, PR_SET_TSC, PR_TSC_ENABLE);
    for (unsigned i = 0; i < library_site_count; i++) {
        if (!shim_copy(code, library_sites[i], sizeof code) && tsc_replaced(code))
            site_flip(library_sites[i]);
    }
}

static uint64_t tsc_read(uint32_t *aux)
{
    uint32_t low, high;
    if (simulated)
        return *aux = 0, (simulated->now += simulated->tick) * 2;
    if (tsc_trapped)
        RAW(SYS_prctl, PR_SET_TSC, PR_TSC_ENABLE);
    __asm__ volatile("rdtscp" : "=a"(low), "=d"(high), "=c"(*aux));
    if (tsc_trapped)
        RAW(SYS_prctl, PR_SET_TSC, PR_TSC_SIGSEGV);
    return (uint64_t)high << 32 | low;
}

bool tsc_handle(ucontext_t *frame)
{
    uint8_t code[3] = {0};
    shim_copy(code, (const void *)frame_pc(frame),
              sizeof code); /* as much as can be read: the fault may be that it can't */
    int length = tsc_trapped ? tsc_instruction(code) : 0;
    if (!length && replaced)
        length = tsc_replaced(code);
    uint32_t aux = 0;
    uint64_t value = 0;
    if (!length || is_forbidden)
        return false;
    if (tried) {
        tried = false;
    } else if (shim_world == WORLD_TRACE && trace_goes_on()) {
        /* Where the recording machine replaced instructions and this one traps them, here may be one that was left out.
         */
        if (trace_peek() != TRACE_TSC)
            return frame_set_tsc(frame, tsc_read(&aux), length, aux), true;
        uint8_t *p = trace_take(TRACE_TSC);
        value = (uint64_t)trace_int(&p);
        aux = (uint32_t)trace_int(&p);
        trace_done(p);
        interrupt_expect();
    } else {
        if (interrupt_steps_due()) /* they are counted from the last record */
            interrupt_steps_end(frame);
        self.looks = 0;
        self.depth++;
        preempt_enter(true);
        if (baton_is_asked())
            baton_turn_point();
        if (simulated && self.depth == 1)
            spin_counter_read();
        value = tsc_read(&aux);
        stream_put(TRACE_TSC, 2, (int64_t)value, (int64_t)aux);
        interrupt_leave();
    }
    frame_set_tsc(frame, value, length, aux);
    return true;
}
