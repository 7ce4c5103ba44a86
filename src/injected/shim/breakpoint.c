/* A breakpoint in the program's own code, for a replay that looks for the instruction at which a thread was
 * interrupted: see interrupt.c. One at a time is enough, since one thread at a time runs. It is gone before that thread
 * makes its next call, so nobody else meets it. proc(5): /proc/self/mem writes code that is read-only, and gives the
 * process a copy of its page. */
#include "shim/shim.h"

#include <fcntl.h>
#include <sys/mman.h>

#include "shim/emulate.h"

#define DIRECTLY (-1) /* instead of a descriptor: the page is writable */

struct place {
    uintptr_t at;         /* 0: none */
    breakpoint_code code; /* what stood there */
};
static struct place there;
static struct place behind; /* where the thread comes next, if the processor does not step */
static int memory;          /* /proc/self/mem, while there is a breakpoint */

static bool write_code(uintptr_t at, breakpoint_code code)
{
    if (memory == DIRECTLY)
        return !shim_copy((void *)at, &code, sizeof code);
    return RAW(SYS_pwrite64, memory, &code, sizeof code, at) == sizeof code;
}

/* False: nothing is there, or a breakpoint of somebody else's. */
static bool place_set(struct place *p, uintptr_t at)
{
    breakpoint_code code;
    const bool is_read = memory == DIRECTLY ? !shim_copy(&code, (void *)at, sizeof code)
                                            : RAW(SYS_pread64, memory, &code, sizeof code, at) == sizeof code;
    if (!is_read || code == BREAKPOINT || !write_code(at, BREAKPOINT))
        return false;
    *p = (struct place){at, code};
    return true;
}

static void place_clear(struct place *p)
{
    if (p->at)
        write_code(p->at, p->code);
    p->at = 0;
}

bool breakpoint_set(uintptr_t at)
{
    if (there.at == at)
        return true;
    breakpoint_clear();
    long fd = RAW(SYS_open, "/proc/thread-self/mem", O_RDWR | O_CLOEXEC);
    if (fd < 0)
        return false;
    memory = (int)fd;
    if (place_set(&there, at))
        return true;
    RAW(SYS_close, fd);
    return false;
}

/* A run may have thousands of holds, and /proc/self/mem takes five calls for each. The page stays writable, as it did
 * in the recording (hold_points.c). arm64 needs the kernel to flush its cache of instructions. */
void breakpoint_set_for_hold(uintptr_t at)
{
    if (there.at == at)
        return;
    breakpoint_clear();
    memory = DIRECTLY;
    if (CAN_STEP && place_set(&there, at))
        return;
    const bool is_writable = CAN_STEP && !RAW(SYS_mprotect, at & ~4095ul, 4096, PROT_READ | PROT_WRITE | PROT_EXEC);
    if (!is_writable || !place_set(&there, at))
        breakpoint_set(at);
}

void breakpoint_clear(void)
{
    if (!there.at)
        return;
    place_clear(&behind);
    place_clear(&there);
    if (memory != DIRECTLY)
        RAW(SYS_close, memory);
}

bool breakpoint_is_passed(ucontext_t *frame)
{
    if (!self.passes || (!CAN_STEP && frame_pc(frame) != behind.at))
        return false;
    self.passes = false;
    if (CAN_STEP)
        frame_step(frame, false);
    place_clear(&behind);
    if (there.at)
        write_code(there.at, BREAKPOINT);
    return true;
}

bool breakpoint_is_met(ucontext_t *frame)
{
    if (!there.at || frame_pc(frame) != there.at + BREAKPOINT_BEHIND)
        return false;
    frame_set_pc(frame, there.at);
    return true;
}

void breakpoint_pass(ucontext_t *frame)
{
    if (memory == DIRECTLY && !(shim_slow & SLOW_EMULATE) && emulate_instruction(frame, there.code))
        return;
    write_code(there.at, there.code);
    self.passes = true;
    if (CAN_STEP)
        frame_step(frame, true);
    else if (!place_set(&behind, frame_next(frame, there.code)))
        write_code(there.at, BREAKPOINT); /* a branch to itself: it stays where it is */
}
