/* uint8_t *opcode_search_sse2(uint8_t *from, const uint8_t *to, uint8_t second, uint8_t mask)
 *
 * As opcode_search (arch.h). The vector registers are the program's, and are restored. */

    .macro broadcast byte, vector
    movzbl \byte, %eax
    imul $0x01010101, %eax
    movd %eax, \vector
    pshufd $0, \vector, \vector
    .endm

    .text
    .globl opcode_search_sse2
    .hidden opcode_search_sse2
    .type opcode_search_sse2, @function
opcode_search_sse2:
    sub $80, %rsp
    .irp n, 0, 1, 2, 3, 4
    movups %xmm\n, 16 * \n(%rsp)
    .endr
    mov $0x0f, %al
    broadcast %al, %xmm2
    broadcast %dl, %xmm3
    broadcast %cl, %xmm4
    jmp 2f

1:  movdqu (%rdi), %xmm0
    movdqu 1(%rdi), %xmm1
    pand %xmm4, %xmm1
    pcmpeqb %xmm2, %xmm0
    pcmpeqb %xmm3, %xmm1
    pand %xmm1, %xmm0
    pmovmskb %xmm0, %eax
    test %eax, %eax
    jnz 3f
    add $16, %rdi
2:  cmp %rsi, %rdi
    jb 1b
    jmp 4f

3:  bsf %eax, %eax
    add %rdi, %rax
    cmp %rsi, %rax
    jb 5f
4:  xor %eax, %eax
5:  .irp n, 0, 1, 2, 3, 4
    movups 16 * \n(%rsp), %xmm\n
    .endr
    add $80, %rsp
    ret
    .size opcode_search_sse2, . - opcode_search_sse2

    .section .note.GNU-stack, "", @progbits
