/* The only system call instructions of the shim: the filter lets this section through, and traps all other calls of the
 * process (seccomp.c). Sources: syscall(2), seccomp(2), sigreturn(2), the Procedure Call Standard for the Arm 64-bit
 * Architecture. */
#include "shim/arch/aarch64/unwind.inc"

    .macro function name
    .globl \name
    .hidden \name
    .type \name, @function
\name:
    .endm
    .macro place name
    .globl \name
    .hidden \name
\name:
    .endm

/* From (number, six arguments) of a C call to the registers of a system call. */
    .macro call_registers
    mov x8, x0
    mov x0, x1
    mov x1, x2
    mov x2, x3
    mov x3, x4
    mov x4, x5
    mov x5, x6
    .endm

    .section .drdsys, "ax", @progbits
    .balign 4096
place shim_gate_begin

/* long native_call(native, a, b, c, d, e, f) */
function native_call
    call_registers
    svc #0
    ret

/* long native_call_interruptible(native, a, b, c, d, e, f, volatile uint64_t *pending)
 * -EINTR at once if *pending. A signal handler that finds the program counter between `begin` and `end` moves it to
 * `interrupted`: a signal that lands after the check and before the call is not lost. */
function native_call_interruptible
    call_registers
place shim_interruptible_begin
    ldr x9, [x7]
    cbnz x9, shim_interrupted
    svc #0
place shim_interruptible_end
    ret
place shim_interrupted
    mov x0, #-4
    ret

/* Where the kernel returns to from the shim's own signal handlers. */
    signal_frame_begin
function shim_restorer
    mov x8, #139
    svc #0
    .cfi_endproc

/* void shim_sigreturn(frame): rt_sigreturn on behalf of the program. The stack pointer is to stand at its siginfo_t. */
function shim_sigreturn
    sub x0, x0, #128
    mov sp, x0
    mov x8, #139
    svc #0
    brk #1

/* long shim_clone(flags, stack, ptid, ctid, tls, struct birth *)
 * The child calls birth->born(birth) on the gate's stack, and goes on where the program's own system call instruction
 * would have returned, on its own stack and with its registers. x17 tells where that is: whoever makes the call has
 * nothing in it, since a branch to libc's function may have used it. */
function shim_clone
    mov x9, x3
    mov x3, x4
    mov x4, x9
    mov x8, #220
    svc #0
    cbz x0, 1f
    ret
1:  mov x29, xzr
    mov x30, xzr
    mov x19, sp
    mov x20, x5
    ldp x9, x10, [x20]
    sub sp, x10, #128
    mov x0, x20
    blr x9
    mov sp, x19
    add x17, x20, #16           /* x0 to x30, and where to go on */
    ldp x1, x2, [x17, #8]
    ldp x3, x4, [x17, #24]
    ldp x5, x6, [x17, #40]
    ldp x7, x8, [x17, #56]
    ldp x9, x10, [x17, #72]
    ldp x11, x12, [x17, #88]
    ldp x13, x14, [x17, #104]
    ldp x15, x16, [x17, #120]
    ldp x18, x19, [x17, #144]
    ldp x20, x21, [x17, #160]
    ldp x22, x23, [x17, #176]
    ldp x24, x25, [x17, #192]
    ldp x26, x27, [x17, #208]
    ldp x28, x29, [x17, #224]
    ldp x30, x17, [x17, #240]
    mov x0, xzr
    br x17

/* void shim_thread_exit(uint32_t *word, uint32_t value, uint32_t *tid_word, int status): give up the baton and end this
 * thread, without a stack: whoever joins it may free the stack as soon as the baton is free. */
function shim_thread_exit
    mov x19, x2
    mov w20, w3
    movz x5, #0x4443, lsl #32   /* OWN_CALL */
    movk x5, #0x4452, lsl #48
    dmb ish
    str w1, [x0]
    mov x1, #129
    mov x2, #0x7fffffff
    mov x8, #98
    svc #0
    cbz x19, 1f
    mov x0, x19
    mov x1, #1
    mov x2, #0x7fffffff
    svc #0
1:  mov w0, w20
    mov x5, xzr                 /* the program's own sandbox judges this one */
    mov x8, #93
    svc #0
    brk #1

/* void shim_thread_leave(uint32_t *word, uint32_t value): as shim_thread_exit, where the word is shared with another process. */
function shim_thread_leave
    dmb ish
    str w1, [x0]
    mov x1, #1
    mov x2, #1
    mov x8, #98
    svc #0
    mov x0, xzr
    mov x8, #93
    svc #0
    brk #1

    .balign 4096
place shim_gate_end

    .text
/* long shim_trap(nr): a call that the gate sees, with what means something to it alone. */
function shim_trap
    .cfi_startproc
    mov x8, x0
    svc #0
    ret
    .cfi_endproc

/* size_t shim_copy(to, from, bytes): 0, or not 0 if some of `from` (or `to`) is not mapped. A fault between shim_copy_begin
 * and shim_copy_end is taken to shim_copy_fault by the SIGSEGV handler. */
function shim_copy
place shim_copy_begin
1:  subs x2, x2, #8
    b.lo 2f
    ldr x9, [x1], #8
    str x9, [x0], #8
    b 1b
2:  adds x2, x2, #8
    b.eq 4f
3:  ldrb w9, [x1], #1
    strb w9, [x0], #1
    subs x2, x2, #1
    b.ne 3b
place shim_copy_end
4:  mov x0, xzr
    ret
place shim_copy_fault
    mov x0, #1
    ret

/* long shim_string(string, max): its length, at most max; -1 if it is not mapped. */
function shim_string
    mov x9, x0
    mov x0, xzr
1:  cmp x0, x1
    b.hs 2f
place shim_string_at
    ldrb w10, [x9, x0]
    cbz w10, 2f
    add x0, x0, #1
    b 1b
2:  ret
place shim_string_fault
    mov x0, #-1
    ret

    .section .note.GNU-stack, "", @progbits
