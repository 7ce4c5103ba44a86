/* The ways into the gate for those who come by a function: see src/injected/loader/functions.c. */
#include "loader/loader.h"

#define WORDS_(x) #x
#define WORDS(x) WORDS_(x)
#define MAKE_CALL " lea 1f(%rip), %rcx\n jmp site_enter\n 1:\n"

/* A call as a system call instruction here would make it, but without a trap. */
__asm__(".text\n"
        ".globl function_call\n .type function_call, @function\n function_call:\n .cfi_startproc\n"
        " mov %rdi, %rax\n mov %rsi, %rdi\n mov %rdx, %rsi\n mov %rcx, %rdx\n"
        " mov %r8, %r10\n mov %r9, %r8\n mov 8(%rsp), %r9\n" MAKE_CALL " ret\n .cfi_endproc\n");

/* A mark is no call, and who makes one expects no more of its registers than of any function. Where nothing but a
 * record is to be made, mark_make makes it, on the gate's stack; else it leaves the mark to function_mark_call, which
 * makes a call of it. Both ways leave the same in the registers, and nothing on the program's stack: a program may push
 * what it never set, and send its stack. */
typedef void mark_function(int kind, uint64_t a, uint64_t b, uint64_t c, const char *text, size_t length);
mark_function function_mark, function_mark_call, mark_make;

#define MARK WORDS(FUNCTION_MARK)
#define SLOT_TOP "%gs:24"
_Static_assert(offsetof(struct slot, top) == 24 && WORLD_LIVE == 1, "function_mark knows them");
__asm__(".globl function_mark\n .type function_mark, @function\n function_mark:\n .cfi_startproc\n"
        " cmpl $1, shim_world(%rip)\n"
        " jne 2f\n"
        " mov %rsp, %rax\n"
        " mov " SLOT_TOP ", %rsp\n"
        " push %rax\n"
        " .cfi_remember_state\n"
        /* DW_CFA_def_cfa_expression: DW_OP_breg7 0, DW_OP_deref, DW_OP_plus_uconst 8 */
        " .cfi_escape 0x0f, 5, 0x77, 0x00, 0x06, 0x23, 0x08\n"
        " call mark_make\n"
        " pop %rsp\n"
        " .cfi_restore_state\n"
        " jmp 3f\n"
        ".globl function_mark_call\n .type function_mark_call, @function\n function_mark_call:\n"
        " mov " SLOT_TOP ", %rsp\n"
        " mov -8(%rsp), %rsp\n"
        "2: movslq %edi, %rdi\n"
        " mov %rcx, %r10\n"
        " mov $" MARK ", %eax\n" MAKE_CALL
        "3: xor %eax, %eax\n xor %ecx, %ecx\n xor %edx, %edx\n xor %esi, %esi\n xor %edi, %edi\n"
        " xor %r8d, %r8d\n xor %r9d, %r9d\n xor %r10d, %r10d\n xor %r11d, %r11d\n"
        " ret\n .cfi_endproc\n");

/* A signal that comes meanwhile finds the program in the loader, and waits as if it had come behind the mark. */
HOT void mark_make(int kind, uint64_t a, uint64_t b, uint64_t c, const char *text, size_t length)
{
    if (self.armed && short_way_is_open() && stream.at + EVENT_MARK_MOST <= stream.limit)
        event_mark_write(kind, a, b, c, text, length);
    else
        function_mark_call(kind, a, b, c, text, length);
}
