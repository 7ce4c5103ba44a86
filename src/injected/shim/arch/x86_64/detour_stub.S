/* The template of a detour's stub: see detour.c. Copies of the displaced instructions follow at its end.
 *
 * The stub never touches the program's stack, and its short path changes no flag. Its data (struct detour) is on an
 * earlier page, since a store into the page that is being executed would empty the pipeline. */
#define DATA(offset) (.Lreport - 4608 + offset)(%rip)
#define SAVED_RCX DATA(0)
#define SAVED_RSP DATA(8)
#define LEFT DATA(16)
#define IS_QUIET DATA(24)
#define VISIT DATA(32)
#define SLOT_TOP %gs:24 /* the gate's stack */

    .macro label name
    .globl \name
    .hidden \name
\name:
    .endm

    .section .rodata
    .balign 8
    label detour_stub
.Lreport:
    mov %rsp, SAVED_RSP
    mov SLOT_TOP, %rsp
    pushfq
    cld
    .irp r, r15, r14, r13, r12, r11, r10, r9, r8, rdi, rsi, rbp /* struct visit, from its end */
    push %\r
    .endr
    push SAVED_RSP
    push %rbx
    push %rdx
    push SAVED_RCX
    push %rax
    mov %rsp, %rdi
    call *VISIT
    movzbl %al, %ecx
    .irp r, rax, rdx, rdx, rbx, rbp, rbp, rsi, rdi, r8, r9, r10, r11, r12, r13, r14, r15 /* skips %rcx and %rsp */
    pop %\r
    .endr
    popfq
    mov SAVED_RSP, %rsp
    jrcxz .Lresume
    mov SAVED_RCX, %rcx
    label detour_stub_trap
    hlt                         /* SIGSEGV makes a frame with all of the program's registers. */
1:  jmp .Lreport

    /* The jump can lead to any of these eight bytes, so that the data is aligned. */
    .balign 8
    .byte 0x66, 0x66, 0x66, 0x66, 0x66, 0x66, 0x66, 0x90
    label detour_stub_entry
    mov %rcx, SAVED_RCX
    mov LEFT, %rcx
    lea -1(%rcx), %rcx
    mov %rcx, LEFT
    jrcxz 1b
    mov IS_QUIET, %rcx
    jrcxz 1b
    label detour_stub_filter    /* struct filter */
    jmp .Lresume
    movabs $0, %rcx
    crc32q (%rcx), %rcx
    movzbl %cl, %ecx
    lea 0x1000(%rcx), %ecx
    jrcxz 1b
.Lresume:
    mov SAVED_RCX, %rcx
    label detour_stub_end

    .section .note.GNU-stack, "", @progbits
