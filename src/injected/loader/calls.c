/* How a call comes into the gate, and the few whose answer would show the loader in the place of the program. */
#include "loader/loader.h"

#include <sys/mman.h>

#include "shim/door.h"

extern const char __executable_start[], _end[];

bool loader_trap_begin(ucontext_t *frame, bool *on_purpose)
{
    site_settle(frame);
    uintptr_t pc = frame_pc(frame);
    bool delivers = pc == (uintptr_t)site_deliver_end;
    *on_purpose = delivers || pc == (uintptr_t)site_trap_end;
    if (*on_purpose)
        frame_set_pc(frame, slot_here()->back);
    slot_here()->frame = delivers ? NULL : frame;
    return delivers;
}

HOT void loader_trap_end(ucontext_t *frame, const struct call *call, bool on_purpose)
{
    const struct call_info *info = call_info(call->nr);
    slot_here()->frame = NULL;
    if (call->restored)
        return;
    frame_set_call_ended(frame);
    if (!on_purpose && !(info && info->disposition == CALL_EMULATE) && !baton_is_free())
        site_trapped(frame, call->nr);
}

uintptr_t loader_first_stack;
uintptr_t loader_strings, loader_strings_end;

bool loader_owns(uintptr_t at)
{
    const bool is_loader = at >= (uintptr_t)__executable_start && at < INTERPRETER_PLACE;
    return is_loader || (at >= (uintptr_t)RUN_BASE && at < IMAGES_BEGIN) || (at >= ARENA_END && at < RECORDING_END);
}

bool loader_has(uintptr_t pc)
{
    return (pc >= (uintptr_t)__executable_start && pc < (uintptr_t)_end) || site_is_trampoline(pc);
}

/* ---- calls that the loader answers ---- */

bool loader_has_go;

/* One thread runs at a time. Go's runtime, told of more processors, waits for others in loops without a call, and some
 * programs set GOMAXPROCS to this number themselves. */
static long processors_read(uint8_t *to, size_t size)
{
    uint8_t mask[1024] = {0};
    long n = RAW(SYS_sched_getaffinity, 0, size < sizeof mask ? size : sizeof mask, mask), first = 0;
    if (n <= 0)
        return n;
    while (first < n && !mask[first])
        first++;
    for (long i = first; i < n; i++)
        mask[i] = i == first ? mask[i] & (uint8_t)-mask[i] : 0;
    return shim_copy(to, mask, (size_t)n) ? -EFAULT : n;
}

static bool refuses_writer(const struct call *call, long *result)
{
    *result = -ETXTBSY;
    return text_is_busy(call);
}

HOT bool loader_answers(const struct call *call, long *result)
{
    const long *a = call->arg;
    if (loader_has_go && call->nr == SYS_sched_getaffinity && (!a[0] || a[0] == (long)self.tid)) {
        *result = processors_read((uint8_t *)a[2], (size_t)a[1]);
        return true;
    }
    switch (call->nr) {
    case SYS_open:
    case SYS_openat: return refuses_writer(call, result) || exe_link_answers(call, call->nr == SYS_openat, result);
    case SYS_openat2:
    case SYS_creat:
    case SYS_truncate: return refuses_writer(call, result);
    case SYS_stat:
    case SYS_access:
    case SYS_readlink: return exe_link_answers(call, 0, result);
    case SYS_newfstatat:
    case SYS_statx:
    case SYS_faccessat:
    case SYS_faccessat2:
    case SYS_readlinkat: return exe_link_answers(call, 1, result);
    default: return false;
    }
}

/* ---- processes of which nothing is kept ---- */

void loader_unkept_run(void)
{
    RAW(SYS_mmap, RUN_BASE, sizeof(struct spool_run), PROT_READ | PROT_WRITE,
        MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE | MAP_FIXED, -1, 0);
    stream.run = RUN_BASE;
}

bool loader_unkept_grow(size_t bytes)
{
    size_t more = up((size_t)(stream.at + bytes - stream.limit), 65536);
    long at = RAW(SYS_mmap, stream.limit, more, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_FIXED, -1, 0);
    if (at != (long)stream.limit)
        return false;
    stream.limit += more;
    return true;
}
