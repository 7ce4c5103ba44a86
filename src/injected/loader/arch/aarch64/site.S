/* How the program is entered: by the loader, by ld.so, and where it makes calls for the loader's functions. Offsets in a
 * slot: struct slot. */
#include "shim/arch/aarch64/unwind.inc"

#define SLOTS_PLACE 0x7e80003c0000
#define SLOT_TOP 24
#define SLOT_POINTER 32
#define SLOT_IS_USED 40

    .macro function name
    .globl \name
    .hidden \name
    .type \name, @function
\name:
    .endm

/* As execve(2) leaves them, registers hold nothing: a program may store one that it never set, and send it. */
    .macro clear from, to
    .irp n, 1,2,3,4,5,6,7,8,9,10,11,12,13,14,15,17,18,19,20,21,22,23,24,25,26,27,28,29,30
    mov x\n, xzr
    .endr
    .endm

    .text
    .globl _start
_start:
    mov x29, xzr
    mov x30, xzr
    mov x0, sp
    bl loader_main
    brk #1

/* void loader_run(struct slot *slot, void (*go)(void *), void *context): thread_self goes by the stack. It does not
 * return. */
function loader_run
    ldr x9, [x0, #SLOT_TOP]
    and sp, x9, #~15
    mov x0, x2
    blr x1
    brk #1

/* void program_enter(const long *stack, uintptr_t entry) */
function program_enter
    mov sp, x0
    mov x16, x1
    mov x0, xzr
    clear
    br x16

/* Where ld.so goes when it is done, in the belief that the program begins here: AT_ENTRY. In x0 is what the program
 * calls at its end. This is the first thread, which has the first slot. */
function program_begins
    mov x19, x0
    mov x20, sp
    ldr x9, =SLOTS_PLACE + SLOT_TOP
    ldr x9, [x9]
    and sp, x9, #~15
    mov x0, x20
    bl loader_program_begins
    mov x16, x0
    mov x0, x19
    mov sp, x20
    clear
    br x16
    .ltorg

/* A call as the program would make it, by a trampoline as sites.c writes them: functions.c. */
    .macro make_call
    stp x16, x17, [sp, #-16]!
    adr x16, 1f
    b site_enter
1:  ldp x16, x17, [sp], #16
    b 2f
    ldp x16, x17, [sp], #16
    svc #0
2:  ret
    .balign 4
    .org 1b + 32
    .quad 2b
    .cfi_endproc
    .endm

function function_call
    .cfi_startproc
    mov x8, x0
    mov x0, x1
    mov x1, x2
    mov x2, x3
    mov x3, x4
    mov x4, x5
    mov x5, x6
    make_call

function function_mark
    .cfi_startproc
    sxtw x0, w0
    movz x8, #0x4410            /* FUNCTION_MARK */
    movk x8, #0x4452, lsl #16
    make_call

/* Where a handler of the program's returns to, if it brings nothing of its own: rt_sigreturn(2) as the vDSO makes it.
 * Unwinders know a signal's frame by these two instructions. */
    signal_frame_begin
function handler_returns
    mov x8, #139
    svc #0
    .cfi_endproc
    brk #1

/* Where trampolines lead. In x16 is where they go on, and the program's x16 and x17 lie on its stack.
 *
 * Whose call is it? The thread pointer is the program's, and no register is ours. But one thread at a time runs the
 * program, and site_slot is that of who has left the gate last. If its thread pointer is the caller's, it is the caller:
 * else, and where a program has none (Go without libc), the call traps, and the next one may come this way. */
#define SAVED 288               /* bytes: struct site_saved */
#define SAVED_SP 248
#define SAVED_BACK 256
#define SAVED_TRAMPOLINE 272

    .macro registers_restore
    ldr x1, [sp, #264]
    msr nzcv, x1
    ldp x2, x3, [sp, #16]
    ldp x4, x5, [sp, #32]
    ldp x6, x7, [sp, #48]
    ldp x8, x9, [sp, #64]
    ldp x10, x11, [sp, #80]
    ldp x12, x13, [sp, #96]
    ldp x14, x15, [sp, #112]
    ldp x18, x19, [sp, #144]
    ldp x20, x21, [sp, #160]
    ldp x22, x23, [sp, #176]
    ldp x24, x25, [sp, #192]
    ldp x26, x27, [sp, #208]
    ldp x28, x29, [sp, #224]
    ldr x30, [sp, #240]
    ldr x17, [sp, #SAVED_SP]
    ldr x16, [sp, #SAVED_TRAMPOLINE]
    ldp x0, x1, [sp]
    sub x17, x17, #16
    mov sp, x17
    .endm

function site_enter
    stp x14, x15, [sp, #-16]!
    adrp x17, site_slot
    ldr x17, [x17, #:lo12:site_slot]
    cbz x17, 9f
    ldrb w14, [x17, #SLOT_IS_USED]
    cbz w14, 9f
    mrs x14, tpidr_el0
    cbz x14, 9f
    ldr x15, [x17, #SLOT_POINTER]
    sub x14, x14, x15           /* the flags are the program's */
    cbnz x14, 9f
    ldr x14, [x17, #SLOT_TOP]
    and x14, x14, #~15
    sub x14, x14, #SAVED
    mov x15, sp
    mov sp, x14                 /* first: a signal's frame comes below it */
    stp x0, x1, [sp]
    stp x2, x3, [sp, #16]
    stp x4, x5, [sp, #32]
    stp x6, x7, [sp, #48]
    stp x8, x9, [sp, #64]
    stp x10, x11, [sp, #80]
    stp x12, x13, [sp, #96]
    ldp x0, x1, [x15]
    stp x0, x1, [sp, #112]
    ldp x0, x1, [x15, #16]
    stp x0, x1, [sp, #128]
    stp x18, x19, [sp, #144]
    stp x20, x21, [sp, #160]
    stp x22, x23, [sp, #176]
    stp x24, x25, [sp, #192]
    stp x26, x27, [sp, #208]
    stp x28, x29, [sp, #224]
    add x0, x15, #32
    stp x30, x0, [sp, #240]
    ldr x0, [x16, #32]
    mrs x1, nzcv
    stp x0, x1, [sp, #SAVED_BACK]
    str x16, [sp, #SAVED_TRAMPOLINE]
    mov x0, sp
    .cfi_startproc
    .cfi_signal_frame
    .cfi_return_column FRAME_COLUMN
    stack_at SAVED_SP
    saved_at FRAME_COLUMN, SAVED_BACK
    .irp n, 0,1,2,3,4,5,6,7,8,9,10,11,12,13,14,15,16,17,18,19,20,21,22,23,24,25,26,27,28,29,30
    saved_at \n, 8 * \n
    .endr
    bl site_jumped
    nop
    .cfi_endproc
    cbnz x1, 1f
    str x0, [sp]
    registers_restore
    br x16
1:  sub x1, x1, #1              /* enum site_end */
    cbnz x1, trap
    str x0, [sp]                /* a signal is to be delivered, behind the call */
    registers_restore
    ldp x16, x17, [sp], #16
    svc #0
    .globl site_deliver_end
    .hidden site_deliver_end
site_deliver_end:
    brk #1
trap:                           /* the call is still to be made */
    registers_restore
    ldp x16, x17, [sp], #16
    svc #0
    .globl site_trap_end
    .hidden site_trap_end
site_trap_end:
    brk #1
9:  ldp x14, x15, [sp], #16
    add x16, x16, #8
    br x16

/* Whoever calls this does not return: the registers are those of the call that came by site_enter. */
function site_again
    mov x9, sp
    and x9, x9, #~0xffff        /* GATE_STACK */
    ldr x9, [x9, #SLOT_TOP]
    and x9, x9, #~15
    sub sp, x9, #SAVED
    b trap

    .section .note.GNU-stack, "", @progbits
