/* A stub calls hook_enter on the hooks' own stack (tracer/tracer_stubs.c). It leaves all registers and flags as the
 * program had them. */
#include "trace/hooks.h"

#define XMM_BYTES 256

    .section .text.first, "ax"
    .globl hook_enter
hook_enter:
    pushfq
    push $0 /* The shim may be counting the program's instructions with the trap flag. */
    popfq
    movabs HOOK_STATE, %rax
    .irp name, r15, r14, r13, r12, r11, r10, r9, r8, rbp, rdi, rsi, rbx, rcx, rdx, rax
    push %\name
    .endr
    sub $XMM_BYTES, %rsp
    .irp n, 0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15
    movups %xmm\n, 16 * \n(%rsp)
    .endr

    mov %rsp, %rdi
    call hook_hit

    add $XMM_BYTES, %rsp
    .irp name, rax, rdx, rcx, rbx, rsi, rdi, rbp, r8, r9, r10, r11, r12, r13, r14, r15
    pop %\name
    .endr
    popfq
    ret

/* If the source is not readable, the fault's handler continues at hook_copy_end. */
    .globl hook_copy, hook_copy_move, hook_copy_end
hook_copy:
    mov %rdx, %rcx
hook_copy_move:
    rep movsb
hook_copy_end:
    test %rcx, %rcx
    sete %al
    ret

    .section .note.GNU-stack, "", @progbits
