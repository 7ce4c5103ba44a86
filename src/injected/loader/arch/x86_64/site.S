/* Where rewritten call sites jump to (sites.c), and the functions of the vDSO's copy: registers as at a system call instruction, and in
 * %rcx where to go on, which the kernel would leave there too. %r11 is free. The program's stack is not touched. The gate is compiled
 * to use general registers only, so that no others need saving. Offsets in %gs: struct slot. */
#define SLOT_BACK %gs:8
#define SLOT_STACK %gs:16
#define SLOT_TOP %gs:24
#define SAVED 120     /* bytes that are pushed: struct site_saved */
#define FLAGS 0x246   /* for %r11, where the kernel leaves them: the same whichever way a call comes */

    .section .text.often, "ax", @progbits
    .globl site_enter
    .hidden site_enter
    .type site_enter, @function
site_enter:
    .cfi_startproc
    .cfi_signal_frame
    /* The caller is the program: its stack pointer lies 112 bytes up, where it goes on 104 bytes (DWARF 5, 6.4.2). */
    .cfi_escape 0x0f, 4, 0x77, 0xf0, 0x00, 0x06 /* DW_CFA_def_cfa_expression: DW_OP_breg7 112, DW_OP_deref */
    .cfi_escape 0x10, 16, 3, 0x77, 0xe8, 0x00   /* DW_CFA_expression of the return address: DW_OP_breg7 104 */
    mov %rsp, SLOT_STACK
    mov SLOT_TOP, %rsp
    push SLOT_STACK
    push %rcx
    push %rax
    push %r9
    push %r8
    push %r10
    push %rdx
    push %rsi
    push %rdi
    mov %rsp, %rsi
    mov %rax, %rdi
    push %rbx                   /* for site_again, and for who asks what the program has in its registers */
    push %rbp
    push %r12
    push %r13
    push %r14
    push %r15
    call site_call
    add $48, %rsp
    mov %rdx, %r11              /* enum site_end */
    .cfi_endproc
restore:
    pop %rdi
    pop %rsi
    pop %rdx
    pop %r10
    pop %r8
    pop %r9
    mov 8(%rsp), %rcx
    test %r11, %r11
    jnz trap
    mov $FLAGS, %r11d
    mov SLOT_STACK, %rsp
    jmp *%rcx

/* What needs a signal frame traps on purpose. The instruction overwrites %rcx. */
trap:
    mov %rcx, SLOT_BACK
    cmp $1, %r11
    je deliver
    mov (%rsp), %rax            /* the number: the call is still to be made */
    mov SLOT_STACK, %rsp
    syscall
    .globl site_trap_end
    .hidden site_trap_end
site_trap_end:
    ud2
deliver:                        /* the result stays in %rax */
    mov SLOT_STACK, %rsp
    syscall
    .globl site_deliver_end
    .hidden site_deliver_end
site_deliver_end:
    ud2

    .globl site_again
    .hidden site_again
    .type site_again, @function
site_again:
    mov SLOT_TOP, %rsp
    sub $SAVED, %rsp
    pop %r15                    /* whoever calls this does not return, and has not put them back */
    pop %r14
    pop %r13
    pop %r12
    pop %rbp
    pop %rbx
    mov $2, %r11d
    jmp restore

/* Where ld.so goes when it is done, in the belief that the program begins here: AT_ENTRY. In %rdx is what the program
 * calls at its end. */
    .globl program_begins
    .hidden program_begins
    .type program_begins, @function
program_begins:
    mov %rsp, SLOT_STACK
    mov SLOT_TOP, %rsp
    push %rdx
    mov SLOT_STACK, %rdi
    call loader_program_begins
    pop %rdx
    mov SLOT_STACK, %rsp
    mov %rax, %r11
    xor %eax, %eax
    xor %ecx, %ecx
    xor %esi, %esi
    xor %edi, %edi
    xor %r8d, %r8d
    xor %r9d, %r9d
    xor %r10d, %r10d
    jmp *%r11

    .section .note.GNU-stack, "", @progbits
