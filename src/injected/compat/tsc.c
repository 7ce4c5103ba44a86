/* rdtsc and rdtscp: made to fault with PR_SET_TSC (prctl(2)) and answered from the SIGSEGV handler. The vDSO reads the
 * counter too, so the trap is set only where the program or a library of its own holds the instruction; clock reads
 * then cost a system call. Known readers that need no trap are left out: libc and the loader time themselves only for
 * debug output, libcrypto is told by OPENSSL_ia32cap that there is no counter. Some hypervisors take the setting and do
 * not act on it. There the instruction itself is replaced by one that faults, where what stands around it shows that it
 * is one: see tsc_replace(). */
#include "compat/shim.h"

#include <link.h>
#include <sys/mman.h>
#include <sys/prctl.h>

extern int dl_iterate_phdr(int (*)(struct dl_phdr_info *, size_t, void *), void *) __attribute__((weak));

static bool name_is_exempt(const char *path)
{
    static const char *const exempt[] = {"libc.so",    "ld-linux",   "libcrypto", "libdrd_shim",
                                         "linux-vdso", "libpthread", "libm.so"};
    const char *name = text_base_name(path);
    for (size_t i = 0; i < sizeof exempt / sizeof *exempt; i++)
        if (text_starts(name, exempt[i]))
            return true;
    return false;
}

/* rdtscp, or rdtsc followed by ret, or with what makes it certain. Two bytes alone occur by chance. */
static bool code_reads_tsc(uint8_t *p, const uint8_t *end)
{
    for (p += 3; p + 32 < end; p++) {
        int length = *p == 0x0f ? tsc_instruction(p) : 0;
        if (length == 3 || (length && (p[2] == 0xc3 || tsc_is_certain(p))))
            return true;
    }
    return false;
}

/* Code is replaced in this process alone, and only where no chance could have made the bytes. */
static bool code_replace_tsc(uint8_t *p, const uint8_t *end)
{
    bool found = false;
    for (p += 3; p + 32 < end; p++) {
        if (*p != 0x0f || !tsc_instruction(p) || !tsc_is_certain(p))
            continue;
        uintptr_t page = (uintptr_t)p & ~4095ul;
        size_t bytes = (uintptr_t)p + 3 - page;
        if (RAW(SYS_mprotect, page, bytes, PROT_READ | PROT_WRITE | PROT_EXEC))
            return found;
        tsc_replace(p);
        RAW(SYS_mprotect, page, bytes, PROT_READ | PROT_EXEC);
        found = true;
    }
    return found;
}

struct search {
    bool (*look)(uint8_t *code, const uint8_t *end);
    bool found;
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
    return s->found && s->look == code_reads_tsc; /* that one was found is enough */
}

static bool search_objects(bool (*look)(uint8_t *, const uint8_t *))
{
    struct search s = {look, false};
    if (dl_iterate_phdr)
        dl_iterate_phdr(object_search, &s);
    return s.found;
}

static bool replaced;
static volatile bool tried;

static bool trap_works(void)
{
    tried = true;
    tsc_execute(); /* tsc_handle() */
    bool works = !tried;
    tried = false;
    return works;
}

void tsc_arm(void)
{
    if (!search_objects(code_reads_tsc) || RAW(SYS_prctl, PR_SET_TSC, PR_TSC_SIGSEGV))
        return;
    tsc_trapped = true;
    if (trap_works())
        return;
    RAW(SYS_prctl, PR_SET_TSC, PR_TSC_ENABLE);
    tsc_trapped = false;
    replaced = search_objects(code_replace_tsc);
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
    const uint8_t *pc = (const uint8_t *)frame_pc(frame);
    int length = tsc_trapped ? tsc_instruction(pc) : replaced ? tsc_replaced(pc) : 0;
    uint32_t aux = 0;
    uint64_t value = 0;
    if (!length)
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
    } else {
        value = tsc_read(&aux);
        stream_put(TRACE_TSC, 2, (int64_t)value, (int64_t)aux);
    }
    frame_set_tsc(frame, value, length, aux);
    return true;
}
