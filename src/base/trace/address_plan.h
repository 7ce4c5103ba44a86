#ifndef DRD_TRACE_ADDRESS_PLAN_H
#define DRD_TRACE_ADDRESS_PLAN_H

/* The address plan. ThreadSanitizer ends a program that has something outside of the places it knows: programs at
 * 0x55..., libraries and stacks from 0x7e8000000000 on; the other sanitizers agree with those. Images lie within 2 GiB
 * of the trampolines that their call sites jump to. Nothing lies in the 32 GiB below the stack, which grows up to its
 * limit. What belongs to the recording lies in the gaps (shim/shim.h), and the kernel's own choices begin behind all of
 * it. What each process uses lies close together: each 2 MiB and each GiB that it touches cost it a page table. */
#define LOW_BEGIN 0x40000000ul /* MAP_32BIT */
#define LOW_END 0x80000000ul
#define HUGE_BEGIN 0x400000000000ul /* what fits nowhere else */
#define HUGE_END 0x500000000000ul
#define PROGRAM_PLACE 0x555555554000ul
#define BREAK_BEGIN 0x560000000000ul
#define BREAK_END 0x567000000000ul
#define LOADER_PLACE 0x7e8000000000ul
#define TRAMPOLINES_PLACE 0x7e8000390000ul /* behind the loader itself: hot.ld */
#define VDSO_PLACE 0x7e80003a0000ul
#define SLOTS_PLACE 0x7e80003c0000ul
#define INTERPRETER_PLACE 0x7e8011000000ul
#define RUN_PLACE 0x7e8019000000ul
#define IMAGES_BEGIN 0x7e8020000000ul
#define IMAGES_END 0x7e807fe00000ul
#define ARENA_BEGIN 0x7e8100000000ul
#define ARENA_END 0x7eb000100000ul
#define RECORDING_END 0x7ef000000000ul
#define STACK_END 0x7ef800000000ul

#endif
