/* For assembler: how libdw finds the registers of the program in the frame of a signal. The stack pointer stands at it, where a
 * handler returns: struct siginfo of 128 bytes, then struct ucontext, whose registers begin at byte 184 (asm/sigcontext.h). The
 * return address has a column of its own, ELR_mode of DWARF for the Arm 64-bit architecture, as x30 is the program's. Who looks
 * up the place that a function returns to looks one instruction before it, so that begins here. */
#define FRAME_REGISTERS 312
#define FRAME_COLUMN 33

/* DW_CFA_expression: register `number` is saved `offset` bytes above the stack pointer, DW_OP_breg31 */
    .macro saved_at number, offset
    .cfi_escape 0x10, \number, 3, 0x8f, ((\offset) & 0x7f) | 0x80, (\offset) >> 7
    .endm
/* DW_CFA_def_cfa_expression: the program's stack pointer is. DW_OP_deref */
    .macro stack_at offset
    .cfi_escape 0x0f, 4, 0x8f, ((\offset) & 0x7f) | 0x80, (\offset) >> 7, 0x06
    .endm

    .macro signal_frame_begin
    .cfi_startproc
    .cfi_signal_frame
    .cfi_return_column FRAME_COLUMN
    stack_at FRAME_REGISTERS + 8 * 31
    saved_at FRAME_COLUMN, FRAME_REGISTERS + 8 * 32
    .irp n, 0,1,2,3,4,5,6,7,8,9,10,11,12,13,14,15,16,17,18,19,20,21,22,23,24,25,26,27,28,29,30
    saved_at \n, FRAME_REGISTERS + 8 * \n
    .endr
    nop
    .endm
