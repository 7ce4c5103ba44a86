/* Registers of the program: its first ones, and what it had in them when it came into the gate. */
#include "loader/loader.h"

#include <sys/user.h>

__asm__(
    ".text\n .globl _start\n _start:\n xor %ebp, %ebp\n mov %rsp, %rdi\n and $-16, %rsp\n call loader_main\n ud2\n");

/* As execve(2) leaves them, registers hold nothing: a program may push one that it never set, and send its stack. */
void program_enter(const long *stack, uintptr_t entry)
{
    static uintptr_t to;
    to = entry;
    __asm__ volatile("mov %0, %%rsp\n"
                     "xor %%eax, %%eax\n xor %%ebx, %%ebx\n xor %%ecx, %%ecx\n xor %%edx, %%edx\n"
                     "xor %%esi, %%esi\n xor %%edi, %%edi\n xor %%ebp, %%ebp\n xor %%r8d, %%r8d\n"
                     "xor %%r9d, %%r9d\n xor %%r10d, %%r10d\n xor %%r11d, %%r11d\n xor %%r12d, %%r12d\n"
                     "xor %%r13d, %%r13d\n xor %%r14d, %%r14d\n xor %%r15d, %%r15d\n"
                     "jmp *%1"
                     :
                     : "r"(stack), "m"(to)
                     : "memory");
    __builtin_unreachable();
}

/* %gs tells the slot, whatever stack it is. */
void loader_run(struct slot *slot, void (*go)(void *), void *context)
{
    (void)slot;
    go(context);
}

/* What site_enter pushes. */
struct site_saved {
    uint64_t r15, r14, r13, r12, rbp, rbx, rdi, rsi, rdx, r10, r8, r9, rax, rcx, rsp;
};

uintptr_t site_left(void)
{
    const struct site_saved *jumped = (const struct site_saved *)slot_here()->top - 1;
    return jumped->rcx;
}

bool registers_read(const struct slot *s, struct user_regs_struct *to)
{
    *to = (struct user_regs_struct){0};
    if (s && s->state.is_jumped) {
        const struct site_saved *r = (const struct site_saved *)s->top - 1;
        *to = (struct user_regs_struct){
            .r15 = r->r15,
            .r14 = r->r14,
            .r13 = r->r13,
            .r12 = r->r12,
            .rbp = r->rbp,
            .rbx = r->rbx,
            .rdi = r->rdi,
            .rsi = r->rsi,
            .rdx = r->rdx,
            .r10 = r->r10,
            .r8 = r->r8,
            .r9 = r->r9,
            .rax = r->rax,
            .rcx = r->rcx,
            .rip = r->rcx,
            .rsp = r->rsp,
        };
        return true;
    }
    if (!s || !s->frame)
        return false;
    const greg_t *g = s->frame->uc_mcontext.gregs;
    *to = (struct user_regs_struct){
        .r15 = (uint64_t)g[REG_R15],
        .r14 = (uint64_t)g[REG_R14],
        .r13 = (uint64_t)g[REG_R13],
        .r12 = (uint64_t)g[REG_R12],
        .rbp = (uint64_t)g[REG_RBP],
        .rbx = (uint64_t)g[REG_RBX],
        .rdi = (uint64_t)g[REG_RDI],
        .rsi = (uint64_t)g[REG_RSI],
        .rdx = (uint64_t)g[REG_RDX],
        .r10 = (uint64_t)g[REG_R10],
        .r8 = (uint64_t)g[REG_R8],
        .r9 = (uint64_t)g[REG_R9],
        .rax = (uint64_t)g[REG_RAX],
        .rip = (uint64_t)g[REG_RIP],
        .rsp = (uint64_t)g[REG_RSP],
    };
    return true;
}
