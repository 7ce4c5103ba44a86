/* The counter that programs read by `mrs x, cntvct_el0`. Before Linux 6.12 nobody can have that trap, and the kernel's
 * own clock reads it too: so the instruction itself is replaced in the program by a breakpoint, whose number names the
 * register. Instructions have four bytes here and begin at every fourth, so that they can be told from all else. */
#include "shim/shim.h"

#include <link.h>
#include <sys/mman.h>
#include <sys/prctl.h>

extern int dl_iterate_phdr(int (*)(struct dl_phdr_info *, size_t, void *), void *) __attribute__((weak));

#define REGISTER 0x1fu
#define IS(code, instruction) (((code) & ~REGISTER) == (instruction))
#define COUNTER 0xd53be040u          /* mrs x0, cntvct_el0 */
#define COUNTER_IN_ORDER 0xd53be0c0u /* mrs x0, cntvctss_el0 */
#define CHANCE 0xd53b2400u           /* mrs x0, rndr */
#define CHANCE_AGAIN 0xd53b2420u     /* mrs x0, rndrrs */
#define NUMBER_FIRST 0xd440u         /* of the breakpoints; clang, Linux and gdb use others */
#define REPLACED(of) (0xd4200000u | (NUMBER_FIRST + (of)) << 5)

static bool reads_counter(uint32_t code)
{
    return IS(code, COUNTER) || IS(code, COUNTER_IN_ORDER);
}

static bool draws(uint32_t code)
{
    return IS(code, CHANCE) || IS(code, CHANCE_AGAIN);
}

/* glibc and its linker time themselves for debug output only. */
static bool is_exempt(const char *path)
{
    static const char *const exempt[] = {"libc.so", "ld-linux", "drd_loader", "linux-vdso", "libpthread"};
    const char *name = text_base_name(path);
    for (size_t i = 0; i < sizeof exempt / sizeof *exempt; i++)
        if (text_starts(name, exempt[i]))
            return true;
    return false;
}

static void replace(uint32_t *at)
{
    const uintptr_t page = (uintptr_t)at & ~4095ul;
    if (RAW(SYS_mprotect, page, 4096, PROT_READ | PROT_WRITE | PROT_EXEC))
        return;
    *at = REPLACED(*at & REGISTER);
    code_written(at, at + 1);
    RAW(SYS_mprotect, page, 4096, PROT_READ | PROT_EXEC);
}

struct search {
    bool (*is_wanted)(uint32_t code);
    void (*found)(uint32_t *at); /* NULL: the first is enough */
    const char *name;            /* of the object where it was; "" is the program */
};

static int object_search(struct dl_phdr_info *info, size_t size, void *context)
{
    struct search *s = context;
    (void)size;
    for (int i = 0; i < info->dlpi_phnum && !is_exempt(info->dlpi_name); i++) {
        const ElfW(Phdr) *ph = &info->dlpi_phdr[i];
        uint32_t *code = (uint32_t *)((info->dlpi_addr + ph->p_vaddr + 3) & ~3ul);
        const uint32_t *end = (uint32_t *)(info->dlpi_addr + ph->p_vaddr + ph->p_filesz) - 1;
        for (; ph->p_type == PT_LOAD && ph->p_flags & PF_X && code <= end; code++) {
            if (!s->is_wanted(*code))
                continue;
            s->name = info->dlpi_name;
            if (!s->found)
                return 1;
            s->found(code);
        }
    }
    return 0;
}

const char *chance_unseen(void)
{
    struct search s = {.is_wanted = draws};
    dl_iterate_phdr(object_search, &s);
    return !s.name ? NULL : *s.name ? text_base_name(s.name) : "the program";
}

void tsc_arm(void)
{
    struct search s = {reads_counter, replace, NULL};
    dl_iterate_phdr(object_search, &s);
}

/* Linux 6.12 has PR_SET_TSC for arm64. Its trap would catch the recorder's own clock, so no program gets it. */
long tsc_set(int mode)
{
    return mode == PR_TSC_ENABLE ? 0 : -EINVAL;
}

long tsc_get(int *mode)
{
    const int now = PR_TSC_ENABLE;
    return shim_copy(mode, &now, sizeof now) ? -EFAULT : 0;
}

static uint64_t counter_read(void)
{
    uint64_t value;
    if (simulated)
        return simulated->now += simulated->tick;
    __asm__ volatile("isb\n mrs %0, cntvct_el0" : "=r"(value));
    return value;
}

bool tsc_handle(ucontext_t *frame)
{
    uint32_t code = 0;
    uint64_t value;
    shim_copy(&code, (const void *)frame_pc(frame), sizeof code);
    if (code < REPLACED(0) || code > REPLACED(REGISTER) || (code - REPLACED(0)) & REGISTER)
        return false;
    if (shim_world == WORLD_TRACE && trace_goes_on()) {
        uint8_t *p = trace_take(TRACE_TSC);
        value = (uint64_t)trace_int(&p);
        trace_int(&p);
        trace_done(p);
        interrupt_expect();
    } else {
        self.looks = 0;
        if (baton_is_asked())
            baton_turn_point();
        value = counter_read();
        stream_put(TRACE_TSC, 2, (int64_t)value, (int64_t)0);
    }
    const uint32_t to = (code - REPLACED(0)) >> 5;
    if (to != REGISTER) /* xzr */
        frame->uc_mcontext.regs[to] = value;
    frame_set_pc(frame, frame_pc(frame) + 4);
    return true;
}
