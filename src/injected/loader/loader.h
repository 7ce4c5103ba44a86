/* What the files of the loader know of each other. docs/dev/architecture.md tells how it works. */
#ifndef DRD_LOADER_LOADER_H
#define DRD_LOADER_LOADER_H

#include "shim/door.h"
#include "shim/shim.h"
#include "trace/address_plan.h"
#include "trace/program.h"

#define PAGE 4096ul

static inline uintptr_t down(uintptr_t at, uintptr_t to)
{
    return at & ~(to - 1);
}

static inline uintptr_t up(uintptr_t at, uintptr_t to)
{
    return down(at + to - 1, to);
}

/* What stands in the data of an image is nearly all written while it is linked, a page after the other: up to this size
 * it gets its memory at once. */
#define DATA_AT_ONCE (16 * PAGE)

static inline bool has_failed(long result)
{
    return (unsigned long)result > -4096ul;
}

/* slots.c: what belongs to a thread of the program. %gs:0 leads to it, as %fs is the program's. Behind it is the stack
 * on which the gate runs: programs have stacks of a few kilobytes, and memory below the stack pointer that they still
 * use (the red zone). */
#define SLOT_BYTES 65536
struct slot {
    struct thread *thread; /* &state: what `self` means. site.S knows this word and the next three */
    uintptr_t back;        /* where a call site that was rewritten goes on */
    uintptr_t stack;       /* the program's stack pointer there */
    uintptr_t top;         /* of the gate's stack */
    uintptr_t pointer;     /* the program's thread pointer, where that tells whose slot this is: arch/aarch64/site.S */
    bool is_used;
    uint32_t is_alive; /* of a companion: the kernel clears it at its end, and when it executes another program */
    ucontext_t *frame; /* of the trap by which it is in the gate. NULL: it is not, or state.is_jumped */
    stack_t alternate; /* the program's own signal stack; the kernel has the gate's */
    struct thread state;
};
static inline struct slot *slot_here(void)
{
    return (struct slot *)((char *)thread_self() - offsetof(struct slot, state));
}
struct slot *slot_of(uint32_t tid);   /* as the program knows it; NULL: none */
struct slot *slot_number(uint32_t i); /* NULL: there are fewer */
struct slot *slot_new(void);          /* NULL: no more. The baton is held */

/* image.c: programs as the kernel maps them */
struct image {
    uintptr_t base; /* what is added to the addresses in the file */
    uintptr_t entry;
    uintptr_t headers; /* program headers in memory */
    uintptr_t low, high;
    uint16_t header_count;
    bool executes_stack;
    char interpreter[PROGRAM_INTERPRETER]; /* "": none */
};
const char *image_map(long fd, uintptr_t place, struct image *image); /* NULL, or why it is impossible */
void image_show(const struct image *image, const char *path);         /* to whoever asks dl_iterate_phdr */
struct link_map;
const struct link_map *loader_libraries(void); /* what ld.so has loaded, the program first; NULL: nothing yet */

/* arch/x86_64/sites.c: system call instructions of the program */
void sites_begin(const struct image *program);
void sites_linker(const struct image *interpreter);
void sites_mapped(uintptr_t from, uintptr_t to); /* text is there */
void sites_gone(uintptr_t from, uintptr_t to);
void site_trapped(const ucontext_t *frame,
                  long nr); /* a call has trapped; its registers are as they were, but for the result */
bool site_is_trampoline(uintptr_t pc);
#ifdef __aarch64__
void site_settle(ucontext_t *frame); /* a call that trapped in a trampoline came from the program */
static inline void sites_shared(void)
{
}
#else
void sites_shared(void); /* before there is a second thread */
static inline void site_settle(ucontext_t *frame)
{
    (void)frame;
}
#endif
void sites_restore(void); /* the program's text is its own again, and no call enters the gate any more */

/* A program that has left the gate (native.c) may execute /proc/self/exe: where the kernel still takes the loader for
 * that, the program's own file is open as this descriptor. */
#define EXECUTABLE_FD 1015

/* exe_link.c: a call whose argument `path` may be /proc/PID/exe. If that is the second, the first is a directory. */
bool exe_link_answers(const struct call *call, int path, long *result);

/* text_busy.c */
void text_busy_begin(long program);
bool text_is_busy(const struct call *call); /* it would write to the file of a recorded program that runs */

/* start.c */
bool loader_wants_functions(void); /* those of functions.c */

/* arch/: how the program is entered, and what it had in its registers */
void loader_main(long *sp);
void program_enter(const long *stack, uintptr_t entry) __attribute__((noreturn));
void loader_run(struct slot *slot, void (*go)(void *), void *context); /* where thread_self finds this slot */
uintptr_t site_left(void); /* where it goes on behind the call under way, which came by a jump */
struct user_regs_struct;
bool registers_read(const struct slot *s, struct user_regs_struct *to); /* false: it is not in the gate */

/* site.S */
void site_enter(void);
void site_again(void) __attribute__((noreturn)); /* the call that came by site_enter is made anew, by a trap */
/* The program stands before this call again, and what was done for it so far is forgotten. A call without a frame traps
 * first: then this does not return. */
void loader_call_undo(struct call *call);
extern char site_trap_end[], site_deliver_end[];
void program_begins(void); /* the end of ld.so's part leads there */

/* start.c */
extern char loader_program[4096]; /* the file of the program: what /proc/self/exe means to it */

#endif
