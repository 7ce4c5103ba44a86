/* One segment at HOOK_CODE of trace/hooks.h, of which objcopy makes a flat image. */
ENTRY(hook_enter)
SECTIONS
{
    . = 0x7e801d000000;
    .text : { KEEP(*(.text.first)) *(.text .text.* .rodata .rodata.*) }
    .data : ALIGN(4096) { *(.data .data.* .got .got.*) }
    .bss : { *(.bss .bss.* COMMON) }
    ASSERT(. <= 0x7e801d080000, "the image reaches into HOOK_STATE")
    /DISCARD/ : { *(.note.* .comment .eh_frame) }
}
