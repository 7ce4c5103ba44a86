/* System call instructions of the program that trap often become a branch, which costs a fraction of a trap.
 *
 * Both have four bytes, and the processor may meet either while one replaces the other ("Concurrent modification and
 * execution of instructions" in the Arm Architecture Reference Manual). A branch reaches 128 MiB: so the program, ld.so
 * and the libraries have trampolines of their own beside them, one for each site. A call may change no register but
 * that of its result, and so the trampoline needs room on the program's stack. */
#include "loader/arch/aarch64/site.h"

#include <sys/mman.h>

#include "shim/door.h"

#define CALL 0xd4000001u /* svc #0 */
#define RETURN 0xd65f03c0u
#define BRANCH 0x14000000u
#define REACH (127l << 20)
#define TRAPS_BEFORE 8 /* a site that is used less often is not worth the work */
#define AREA_BYTES 65536ul
#define TRAMPOLINE 64 /* bytes of one */
#define SITES 1024    /* a power of 2 */

static struct text {
    uintptr_t from, to;
} texts[512] LARGE;

static struct site {
    uintptr_t at;
    uint32_t traps;
} sites[SITES] LARGE; /* by address; a newer one drives an older out */

static struct area {
    uint8_t *begin, *next;
} areas[3]; /* for the program, ld.so and libraries */

struct slot *volatile site_slot;

void sites_mapped(uintptr_t from, uintptr_t to)
{
    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++)
        if (!texts[i].to) {
            texts[i] = (struct text){from, to};
            return;
        }
}

/* Libraries are built for pages of 64 KiB: ld.so maps them whole, and takes away what lies between text and data. */
void sites_gone(uintptr_t from, uintptr_t to)
{
    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++) {
        struct text *t = &texts[i];
        if (t->from >= to || from >= t->to)
            continue;
        if (from > t->from)
            t->to = from;
        else
            *t = (struct text){0};
    }
}

/* Its stack tells a thread who it is: thread_self. But the child of a vfork has the thread pointer of its parent, whose
 * slot is not to be taken for its own. */
void thread_self_set(const void *slot)
{
    (void)slot;
    site_slot = NULL;
}

static bool is_text(uintptr_t at)
{
    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++)
        if (at >= texts[i].from && at < texts[i].to)
            return true;
    return false;
}

static struct area area_new(uintptr_t at)
{
    long got = RAW(SYS_mmap, at, AREA_BYTES, PROT_READ | PROT_WRITE | PROT_EXEC,
                   MAP_PRIVATE | MAP_ANONYMOUS | MAP_FIXED_NOREPLACE, -1, 0);
    return has_failed(got) ? (struct area){0} : (struct area){(uint8_t *)got, (uint8_t *)got};
}

void sites_begin(const struct image *program)
{
    const bool has_room_below = program->low >= 4 * AREA_BYTES;
    areas[0] = area_new(has_room_below ? down(program->low, AREA_BYTES) - 2 * AREA_BYTES
                                       : up(program->high, AREA_BYTES) + AREA_BYTES);
    areas[2] = area_new(IMAGES_END);
}

void sites_linker(const struct image *interpreter)
{
    areas[1] = area_new(down(interpreter->low, AREA_BYTES) - AREA_BYTES);
}

bool site_is_trampoline(uintptr_t pc)
{
    for (size_t i = 0; i < sizeof areas / sizeof *areas; i++)
        if (pc >= (uintptr_t)areas[i].begin && pc < (uintptr_t)areas[i].next)
            return true;
    return pc >= VDSO_PLACE && pc < SLOTS_PLACE;
}

/* ---- writing code ---- */

static uint32_t branch(const void *from, const void *to)
{
    return BRANCH | ((uint32_t)(((const uint8_t *)to - (const uint8_t *)from) >> 2) & 0x3ffffff);
}

static bool is_near(const void *from, const void *to)
{
    const long distance = (const uint8_t *)to - (const uint8_t *)from;
    return distance > -REACH && distance < REACH;
}

/* site_enter goes on at its fifth instruction; at the seventh, where it cannot tell whose call this is. Behind the code
 * it finds where the program goes on. Returns the end. */
static uint32_t *trampoline_write(uint32_t *at, const void *back)
{
    const uint64_t enter = (uint64_t)(uintptr_t)site_enter, behind = (uint64_t)(uintptr_t)back;
    const uint32_t code[] = {
        0xa9bf47f0,           /* stp x16, x17, [sp, #-16]! */
        0x10000070,           /* adr x16, the fifth */
        0x58000111,           /* ldr x17, =site_enter */
        0xd61f0220,           /* br x17 */
        0xa8c147f0,           /* ldp x16, x17, [sp], #16 */
        branch(at + 5, back), /* b back */
        0xa8c147f0,           /* ldp x16, x17, [sp], #16 */
        CALL,
        branch(at + 8, back),
        0xd4200020, /* brk #1 */
    };
    memcpy(at, code, sizeof code);
    memcpy(at + 10, &enter, sizeof enter);
    memcpy(at + 12, &behind, sizeof behind);
    return at + 14;
}

/* getrandom in user space keeps its state where no record sees it: whoever asks how large that is (glibc 2.41) hears
 * that there is none, and calls the kernel. */
static uint32_t *put_no_state(uint32_t *at)
{
    *at++ = 0xb100049f; /* cmn x4, #1 */
    *at++ = 0x54000061; /* b.ne behind this */
    *at++ = 0x928004a0; /* mov x0, #-ENOSYS */
    *at++ = RETURN;
    return at;
}

/* The functions that are asked for the time are long enough for a trampoline, the others may not be. */
size_t loader_clock_write(uint8_t *to, uint32_t nr)
{
    const bool is_long = nr == SYS_clock_gettime || nr == SYS_gettimeofday;
    uint32_t *const begin = (uint32_t *)(void *)to, *at = nr == SYS_getrandom ? put_no_state(begin) : begin;
    *at++ = 0xd2800008 | (uint32_t)native_number(nr) << 5; /* mov x8, #number */
    *at = is_long ? branch(at, at + 2) : CALL; /* before the place where a call returns stands what makes it anew */
    at[1] = RETURN;
    at = is_long ? trampoline_write(at + 2, at + 1) : at + 2;
    code_written(begin, at);
    return (size_t)(at - begin) * sizeof *at;
}

bool code_replace(uint32_t *at, uint32_t code)
{
    const uintptr_t page = down((uintptr_t)at, PAGE);
    if (!is_text((uintptr_t)at) || RAW(SYS_mprotect, page, PAGE, PROT_READ | PROT_WRITE | PROT_EXEC))
        return false;
    __atomic_store_n(at, code, __ATOMIC_RELEASE);
    code_written(at, at + 1);
    RAW(SYS_mprotect, page, PAGE, PROT_READ | PROT_EXEC);
    return true;
}

/* ---- the sites ---- */

static void rewrite(uint32_t *site)
{
    for (size_t i = 0; i < sizeof areas / sizeof *areas; i++) {
        uint8_t *const at = areas[i].next;
        if (!at || at + TRAMPOLINE > areas[i].begin + AREA_BYTES || !is_near(site, at))
            continue;
        areas[i].next += TRAMPOLINE;
        const uint32_t *end = trampoline_write((uint32_t *)(void *)at, site + 1);
        code_written(at, end);
        code_replace(site, branch(site, at));
        return;
    }
}

void site_trapped(const ucontext_t *frame, long nr)
{
    uint32_t *const site = (uint32_t *)frame_pc(frame) - 1;
    struct site *s = &sites[((uintptr_t)site * 0x9e3779b97f4a7c15ul) >> 54];
    (void)nr;
    slot_here()->pointer = (uintptr_t)thread_pointer();
    site_slot = slot_here();
    if (s->at != (uintptr_t)site)
        *s = (struct site){.at = (uintptr_t)site};
    if (++s->traps == TRAPS_BEFORE && is_text((uintptr_t)site) && *site == CALL)
        rewrite(site);
}

void site_settle(ucontext_t *frame)
{
    const uintptr_t pc = frame_pc(frame);
    uint32_t code;
    if (!site_is_trampoline(pc))
        return;
    memcpy(&code, (const void *)pc, sizeof code);
    frame_set_pc(frame, frame_next(frame, code));
}

/* The text may be gone, or have been written again. */
void sites_restore(void)
{
    for (size_t i = 0; i < sizeof areas / sizeof *areas; i++)
        for (uint8_t *at = areas[i].begin; at < areas[i].next; at += TRAMPOLINE) {
            uint32_t *back, now;
            memcpy(&back, at + 48, sizeof back);
            if (!shim_copy(&now, back - 1, sizeof now) && now == branch(back - 1, at))
                code_replace(back - 1, CALL);
        }
}

/* ---- from site_enter ---- */

/* What it does next: calls.c. */
struct site_answer {
    long result, end;
};
struct site_answer site_call(long nr, const long a[6]);

struct site_answer site_jumped(const struct site_saved *saved);
struct site_answer site_jumped(const struct site_saved *saved)
{
    struct slot *slot = slot_here();
    slot->back = saved->back;
    if (interrupt_steps_due()) /* they are counted from the last record */
        interrupt_steps_end(NULL);
    const struct site_answer answer = site_call(run_number((int)saved->x[8]), (const long *)saved->x);
    site_slot = slot; /* others may have run */
    return answer;
}
