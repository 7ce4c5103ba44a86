/* The functions that most calls go through lie together: see HOT in shim/shim.h. */
SECTIONS
{
    /* The gate comes first, and so at one address in each build: a seccomp filter that lets it through outlives exec. */
    .drdsys : { *(.drdsys) *(.drdsys.here) *(.drdsys.end) }
    .text.often : { *(.text.often) }
}
INSERT BEFORE .text;

/* So does what they look at: the few words of .data, all that is OFTEN, and the first descriptors. */
SECTIONS
{
    .bss.often : { *(.bss.a) *(.bss.descriptors) }
}
INSERT BEFORE .bss;

ASSERT(_end <= 0x7e8000390000, "the loader reaches into TRAMPOLINES_PLACE of address_plan.h")
ASSERT(shim_gate_end - shim_gate_begin == 4096, "the gate is one page in each build")
