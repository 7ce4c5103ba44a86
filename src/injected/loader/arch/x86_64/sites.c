/* System call instructions that trap often are rewritten to jumps, which cost a fraction of a trap.
 *
 * `syscall` has two bytes, a jump five. Two instructions cannot become one: a thread may stand between them, a branch
 * may lead there, and a signal frame may return there. So one instruction of five bytes or more becomes one jump, and
 * all boundaries stay where they are:
 *
 *   before   mov $NUMBER, %eax; ...; syscall    The mov becomes a jump to a trampoline, which does what stands from
 * there up to the call, goes through site_enter, and on behind the syscall. Who comes to the syscall by another way
 * still traps. behind   syscall; cmp $-4096, %rax          The cmp becomes a jump to a trampoline, and then the syscall
 * becomes xor %ecx, %ecx. A system call leaves the address behind it in %rcx, which is never 0: so the trampoline knows
 * by %rcx whether the call was made and the cmp is due, or is still to be made.
 *
 * The two bytes behind which a call returns are in both cases ones that make it anew: signals rely on that
 * (handlers.c).
 *
 * The baton lets one thread at a time run code of the program, and that one is here: nobody is within an instruction.
 * membarrier(2) sees to what other processors have fetched. */
#include "loader/loader.h"

#include <linux/membarrier.h>
#include <sys/mman.h>

#define TRAPS_UNCOUNTED 32   /* the first of a process: memory for their counts costs more than short programs gain */
#define TRAPS_BEFORE 8       /* a site that is used less often is not worth the work */
#define TRAPS_BEHIND 64      /* here all of the text is searched first, some of it at each further trap: */
#define TRAPS_SIMULATED 1024 /* there a search costs as much as so many traps, and runs are short */
#define SEARCHED_AT_ONCE 262144 /* bytes, some 50 us. A program may have hundreds of megabytes, and not in memory */
#define TRAMPOLINE 64           /* bytes of one */
#define TRAMPOLINE_JUMP 48      /* where in it the address stands of the jump that leads there */
#define AREA_BYTES 65536
#define LOOK_BACK 24 /* bytes before a call that are searched for the constant */
#define SITES 2048   /* a power of 2 */

static struct text {
    uintptr_t from, to;
} texts[512] LARGE;
static size_t text_count; /* those behind were never used */

#define NEVER ((const uint8_t *)UINTPTR_MAX)

static struct site {
    uintptr_t at;
    uint32_t traps;
    const uint8_t *searched; /* up to here no branch leads behind the call */
} sites[SITES] LARGE;
static uint16_t site_number[SITES] LARGE; /* by address: which of `sites`, from 1 on; a newer one drives an older out */
static uint16_t site_count;

/* Memory for trampolines. A jump reaches 2 GiB: images have theirs in the address plan, a program has some beside it.
 */
static struct area {
    uint8_t *next, *end;
} for_images, for_program;

void sites_mapped(uintptr_t from, uintptr_t to)
{
    size_t i = 0;
    while (i < text_count && texts[i].to)
        i++;
    if (i == sizeof texts / sizeof *texts)
        return;
    texts[i] = (struct text){from, to};
    text_count += i == text_count;
}

void sites_gone(uintptr_t from, uintptr_t to)
{
    for (size_t i = 0; i < text_count; i++) {
        if (texts[i].from >= to || from >= texts[i].to)
            continue;
        texts[i] = (struct text){0};
        for (size_t k = 0; k < site_count; k++)
            if (sites[k].at >= from && sites[k].at < to)
                sites[k] = (struct site){0};
    }
}

static struct area area_new(uintptr_t at)
{
    long got = RAW(SYS_mmap, at, AREA_BYTES, PROT_READ | PROT_WRITE | PROT_EXEC,
                   MAP_PRIVATE | MAP_ANONYMOUS | MAP_FIXED_NOREPLACE, -1, 0);
    return has_failed(got) ? (struct area){0} : (struct area){(uint8_t *)got, (uint8_t *)got + AREA_BYTES};
}

void sites_begin(const struct image *program)
{
    bool has_room_below = program->low >= 4 * AREA_BYTES;
    for_program = area_new(has_room_below ? down(program->low, AREA_BYTES) - 2 * AREA_BYTES
                                          : up(program->high, AREA_BYTES) + AREA_BYTES);
    for_images = area_new(TRAMPOLINES_PLACE);
}

static bool is_in(const struct area *area, uintptr_t pc)
{
    return area->end && pc >= (uintptr_t)area->end - AREA_BYTES && pc < (uintptr_t)area->end;
}

bool site_is_trampoline(uintptr_t pc)
{
    return is_in(&for_images, pc) || is_in(&for_program, pc) || (pc >= VDSO_PLACE && pc < SLOTS_PLACE);
}

/* ---- writing code ---- */

static bool is_near(const void *from, const void *to)
{
    long distance = (const uint8_t *)to - (const uint8_t *)from;
    return distance > -0x7ffff000l && distance < 0x7ffff000l;
}

static uint8_t *put(uint8_t *to, const void *bytes, size_t n)
{
    return (uint8_t *)memcpy(to, bytes, n) + n;
}

/* The four bytes of a distance, which counts from behind them. */
static uint8_t *put_distance(uint8_t *at, const uint8_t *target)
{
    int32_t distance = (int32_t)(target - (at + 4));
    return put(at, &distance, 4);
}

static uint8_t *put_jump(uint8_t *at, const uint8_t *target)
{
    *at = 0xe9;
    return put_distance(at + 1, target);
}

/* lea `back`, %rcx; mov $site_enter, %r11; jmp *%r11 */
static uint8_t *put_enter(uint8_t *at, const uint8_t *back)
{
    uint64_t enter = (uint64_t)(uintptr_t)site_enter;
    at = put_distance(put(at, "\x48\x8d\x0d", 3), back);
    at = put(put(at, "\x49\xbb", 2), &enter, 8);
    return put(at, "\x41\xff\xe3", 3);
}

/* getrandom in user space keeps its state where no record sees it: whoever asks how large that is (glibc 2.41) hears
 * that there is none, and calls the kernel. */
static uint8_t *put_no_state(uint8_t *at)
{
    at = put(at, "\x49\x83\xf8\xff\x75\x08", 6);           /* cmp $-1, %r8; jne behind this */
    return put(at, "\x48\xc7\xc0\xda\xff\xff\xff\xc3", 8); /* mov $-ENOSYS, %rax; ret */
}

size_t loader_clock_write(uint8_t *at, uint32_t nr)
{
    uint8_t *p = put(put(nr == SYS_getrandom ? put_no_state(at) : at, "\xb8", 1), &nr, 4);
    uint8_t *behind = p + 20 + 2; /* put_enter writes 20 bytes, `syscall` has 2 */
    p = put_enter(p, behind);
    return (size_t)(put(p, "\x0f\x05\xc3", 3) - at);
}

/* What `replace` needs is to be had at once now, and costs 5 ms when there are threads: then the kernel waits until
 * each processor has been elsewhere. */
void sites_shared(void)
{
    RAW(SYS_membarrier, MEMBARRIER_CMD_REGISTER_PRIVATE_EXPEDITED_SYNC_CORE, 0);
}

/* A processor sees what it has written itself. */
static void replace(uint8_t *at, const void *new, size_t n)
{
    put(at, new, n);
    if (baton_threads > 1 && RAW(SYS_membarrier, MEMBARRIER_CMD_PRIVATE_EXPEDITED_SYNC_CORE, 0)) {
        sites_shared();
        RAW(SYS_membarrier, MEMBARRIER_CMD_PRIVATE_EXPEDITED_SYNC_CORE, 0);
    }
}

/* ---- finding the instruction ---- */

/* A move or xor between registers that leaves `kept` alone: its length, else 0. A trampoline can do it as well. */
static size_t register_move(const uint8_t *p, int kept)
{
    size_t prefix = (*p & 0xf0) == 0x40;
    bool is_move = p[prefix] == 0x89 || p[prefix] == 0x31;
    bool is_between_registers = p[prefix + 1] >= 0xc0;
    int target = (p[prefix + 1] & 7) + (prefix && *p & 1 ? 8 : 0);
    return is_move && is_between_registers && target != kept ? prefix + 2 : 0;
}

/* Only such moves stand between `p` and the call. */
static bool leads_to(const uint8_t *p, const uint8_t *site, int kept)
{
    while (p < site) {
        size_t length = register_move(p, kept);
        if (!length)
            return false;
        p += length;
    }
    return p == site;
}

/* Could the five bytes be the end of a longer instruction? They look like mov of a constant to a register, and the
 * register has that value. As the end of a longer one, b8 to bf would say that the same register is an address, which a
 * small constant cannot be. What is left are prefixes that mean another register, lea, and mov of a constant to memory.
 */
static bool may_be_an_end(const uint8_t *p)
{
    bool is_other_register = (p[-1] & 0xf0) == 0x40 || (p[-2] & 0xf1) == 0x41;
    bool is_indexed = (p[-1] & 0xc7) == 0x84 || p[-1] == 0x8d;
    bool is_to_memory = (p[-2] == 0xc7 && (p[-1] & 0xc0) == 0x40) || (p[-3] == 0xc7 && (p[-2] & 0xc7) == 0x44);
    return is_other_register || is_indexed || is_to_memory;
}

/* The instruction before the call that puts a constant into a register; its end is 5 bytes behind what `p` is in here.
 */
static uint8_t *constant_before(uint8_t *site, const greg_t *r, long nr)
{
    const greg_t none = -1;
    const greg_t value[8] = {nr,   none,       r[REG_RDX], r[REG_RBX],
                             none, r[REG_RBP], r[REG_RSI], r[REG_RDI]}; /* as instructions number them */
    for (uint8_t *p = site - 5; p >= site - LOOK_BACK; p--) {
        uint32_t constant;
        memcpy(&constant, p + 1, sizeof constant);
        int target = *p & 7;
        bool is_short = (*p & 0xf8) == 0xb8;
        bool is_long = p[-2] == 0x48 && p[-1] == 0xc7 && (*p & 0xf8) == 0xc0; /* mov $N, %rax, as Go writes it */
        if ((!is_short && !is_long) || constant >= 0x8000 || value[target] != (greg_t)constant ||
            !leads_to(p + 5, site, target))
            continue;
        if (is_long)
            return p - 2;
        return may_be_an_end(p) ? NULL : p;
    }
    return NULL;
}

/* cmp $-4096, %rax or cmp $-4095, %rax: 48 3d and the constant. */
static bool is_comparison(const uint8_t *p)
{
    return p[0] == 0x48 && p[1] == 0x3d && (p[2] & 0xfe) == 0 && p[3] == 0xf0 && p[4] == 0xff && p[5] == 0xff;
}

/* Could a short branch lead to `target`? */
static bool is_reached_nearby(const struct text *text, const uint8_t *target)
{
    const uint8_t *from = (const uint8_t *)text->from, *to = (const uint8_t *)text->to - 6;
    from = target - 130 > from ? target - 130 : from;
    to = target + 130 < to ? target + 130 : to;
    for (const uint8_t *p = from; p < to; p++) {
        bool is_short_branch = *p == 0xeb || (*p & 0xf0) == 0x70 || (*p & 0xfc) == 0xe0;
        if (is_short_branch && p + 2 + (int8_t)p[1] == target)
            return true;
    }
    return false;
}

/* 1 or 0: eight of them are one branch. */
static unsigned leads(const uint8_t *p, uint32_t wanted)
{
    uint32_t distance;
    memcpy(&distance, p, sizeof distance);
    return distance == wanted;
}

/* The first byte from `p` on behind which four stand that lead to `target`, counted from their end; `to`: there is
 * none. A megabyte is searched, in a program that waits for it. */
static const uint8_t *distance_to(const uint8_t *target, const uint8_t *p, const uint8_t *to)
{
    uint32_t wanted = (uint32_t)(target - p) - 5;
    for (; p + 8 <= to; p += 8, wanted -= 8) {
        if (leads(p + 1, wanted) | leads(p + 2, wanted - 1) | leads(p + 3, wanted - 2) | leads(p + 4, wanted - 3) |
            leads(p + 5, wanted - 4) | leads(p + 6, wanted - 5) | leads(p + 7, wanted - 6) | leads(p + 8, wanted - 7))
            break;
    }
    while (p < to && !leads(p + 1, wanted))
        p++, wanted--;
    return p;
}

/* Goes on searching for a branch to what stands behind the call. Every byte is taken for the beginning of one, so that
 * some that are none count too: then the site stays as it is. True: all is searched, and there is none. */
static bool is_unreached(const struct text *text, struct site *s)
{
    const uint8_t *target = (const uint8_t *)s->at + 2, *end = (const uint8_t *)text->to - 6;
    const uint8_t *p = s->searched ? s->searched : (const uint8_t *)text->from + 1;
    const uint8_t *to = end - p > SEARCHED_AT_ONCE ? p + SEARCHED_AT_ONCE : end;
    bool is_reached = !s->searched && is_reached_nearby(text, target);
    for (; p < to && !is_reached; p++) {
        p = distance_to(target, p, to);
        is_reached = p < to && (*p == 0xe9 || *p == 0xe8 || ((*p & 0xf0) == 0x80 && p[-1] == 0x0f));
    }
    s->searched = is_reached ? NEVER : p;
    return !is_reached && p >= end;
}

/* ---- rewriting ---- */

static void trampoline_note(uint8_t *trampoline, const uint8_t *jump)
{
    memcpy(trampoline + TRAMPOLINE_JUMP, &jump, sizeof jump);
}

static void rewrite_before(uint8_t *site, uint8_t *mov, uint8_t *trampoline)
{
    uint8_t jump[5];
    trampoline_note(trampoline, mov);
    put_enter(put(trampoline, mov, (size_t)(site - mov)), site + 2);
    jump[0] = 0xe9;
    int32_t distance = (int32_t)(trampoline - (mov + 5));
    memcpy(jump + 1, &distance, 4);
    replace(mov, jump, sizeof jump);
}

static void rewrite_behind(uint8_t *site, uint8_t *trampoline)
{
    uint8_t *cmp = site + 2, *end = cmp + 6, jump[5] = {0xe9};
    trampoline_note(trampoline, cmp);
    uint8_t *p = put(trampoline, "\xe3\x0b", 2); /* jrcxz over the next eleven bytes: the call is to be made */
    p = put_jump(put(p, cmp, 6), end);
    put_enter(p, cmp);
    int32_t distance = (int32_t)(trampoline - (cmp + 5));
    memcpy(jump + 1, &distance, 4);
    replace(cmp, jump, sizeof jump);
    replace(site, "\x31\xc9", 2); /* xor %ecx, %ecx */
}

/* The instruction that becomes a jump: one before the call, or NULL for the one behind it. False: there is none, or
 * none yet. */
static bool find_instruction(const struct text *text, struct site *s, const greg_t *r, long nr, uint8_t **before)
{
    uint8_t *site = (uint8_t *)s->at;
    bool is_due = !(s->traps & (s->traps - 1)); /* the registers may show more later */
    *before = is_due && s->at - LOOK_BACK - 3 >= text->from ? constant_before(site, r, nr) : NULL;
    if (*before)
        return true;
    const unsigned enough = simulated ? TRAPS_SIMULATED : TRAPS_BEHIND;
    return s->traps >= enough && s->searched != NEVER && is_comparison(site + 2) && is_unreached(text, s);
}

static bool rewrite(uint8_t *site, uint8_t *mov)
{
    struct area *area = is_near(site, (void *)TRAMPOLINES_PLACE) ? &for_images : &for_program;
    uint8_t *trampoline = area->next;
    if (!trampoline || trampoline + TRAMPOLINE > area->end || !is_near(site, trampoline))
        return false;
    uintptr_t from = down((uintptr_t)(mov ? mov : site), PAGE), to = up((uintptr_t)site + 8, PAGE);
    if (RAW(SYS_mprotect, from, to - from, PROT_READ | PROT_WRITE | PROT_EXEC))
        return false;
    area->next += TRAMPOLINE;
    if (mov)
        rewrite_before(site, mov, trampoline);
    else
        rewrite_behind(site, trampoline);
    RAW(SYS_mprotect, from, to - from, PROT_READ | PROT_EXEC);
    return true;
}

/* ---- and back ---- */

/* The text may be gone, or have been written again: then nothing leads to the trampoline. */
static void restore(const uint8_t *trampoline)
{
    uint8_t *jump, now[5], expected[5] = {0xe9};
    memcpy(&jump, trampoline + TRAMPOLINE_JUMP, sizeof jump);
    int32_t distance = (int32_t)(trampoline - (jump + 5));
    memcpy(expected + 1, &distance, sizeof distance);
    if (shim_copy(now, jump, sizeof now) || memcmp(now, expected, sizeof now))
        return;
    const bool is_behind = trampoline[0] == 0xe3;
    const uintptr_t from = down((uintptr_t)jump - 2, PAGE), to = up((uintptr_t)jump + 5, PAGE);
    if (RAW(SYS_mprotect, from, to - from, PROT_READ | PROT_WRITE | PROT_EXEC))
        return;
    memcpy(jump, trampoline + (is_behind ? 2 : 0), sizeof now);
    if (is_behind)
        memcpy(jump - 2, "\x0f\x05", 2);
    RAW(SYS_mprotect, from, to - from, PROT_READ | PROT_EXEC);
}

static void area_restore(const struct area *area)
{
    for (const uint8_t *t = area->end - AREA_BYTES; area->end && t < area->next; t += TRAMPOLINE)
        restore(t);
}

/* Whoever has entered by a function of the loader's, or of the vDSO's copy, has no red zone in use. */
static void enter_plainly(void)
{
    static const uint8_t code[] = {0x51, 0x0f, 0x05, 0xc3}; /* push %rcx; syscall; ret */
    const uintptr_t at = (uintptr_t)site_enter, from = down(at, PAGE), to = up(at + sizeof code, PAGE);
    if (!RAW(SYS_mprotect, from, to - from, PROT_READ | PROT_WRITE | PROT_EXEC))
        memcpy((void *)at, code, sizeof code);
    RAW(SYS_mprotect, from, to - from, PROT_READ | PROT_EXEC);
}

void sites_restore(void)
{
    area_restore(&for_images);
    area_restore(&for_program);
    cpuid_disarm();
    tsc_disarm();
    enter_plainly();
}

/* ---- ld.so ---- */

static uintptr_t linker_from, linker_to;

void sites_linker(const struct image *interpreter)
{
    linker_from = interpreter->low;
    linker_to = interpreter->high;
}

static bool is_plain_call(const uint8_t *p)
{
    uint32_t number;
    memcpy(&number, p + 1, sizeof number);
    return *p == 0xb8 && p[5] == 0x0f && p[6] == 0x05 && number < CALL_MAX && !may_be_an_end(p);
}

/* ld.so makes nearly all of its calls from one page, that of its mmap, each a few times: they are rewritten together. A
 * copy of a page costs more than the one or two traps of its other pages. There the number stands right before the
 * call, which needs no further proof. */
static void page_rewrite(uintptr_t at)
{
    static bool is_done;
    const uintptr_t page = down(at, PAGE);
    const bool is_inner = page > linker_from && page + PAGE <= linker_to;
    if (!is_inner || baton_threads > 1 || is_done)
        return;
    is_done = true;
    if (RAW(SYS_mprotect, page, PAGE, PROT_READ | PROT_WRITE | PROT_EXEC))
        return;
    for (uint8_t *p = (uint8_t *)page, *end = p + PAGE - 7; p < end; p++) {
        if (!is_plain_call(p) || for_images.next + TRAMPOLINE > for_images.end)
            continue;
        rewrite_before(p + 5, p, for_images.next);
        for_images.next += TRAMPOLINE;
    }
    RAW(SYS_mprotect, page, PAGE, PROT_READ | PROT_EXEC);
}

static struct site *site_find(uintptr_t at)
{
    uint16_t *number = &site_number[(at * 0x9e3779b97f4a7c15ul) >> 53];
    if (!*number)
        *number = ++site_count;
    struct site *s = &sites[*number - 1];
    if (s->at != at)
        *s = (struct site){.at = at};
    return s;
}

void site_trapped(const ucontext_t *frame, long nr)
{
    uintptr_t at = frame_pc(frame) - 2;
    uint8_t *site = (uint8_t *)at, *before;
    static unsigned uncounted;
    if (nr == SYS_mmap)
        page_rewrite(at);
    if (uncounted < TRAPS_UNCOUNTED) {
        uncounted++;
        return;
    }
    struct site *s = site_find(at);
    if (++s->traps < TRAPS_BEFORE)
        return;
    for (size_t i = 0; i < text_count; i++) {
        bool is_here = at >= texts[i].from && at + 8 <= texts[i].to;
        if (!is_here || site[0] != 0x0f || site[1] != 0x05 ||
            !find_instruction(&texts[i], s, frame->uc_mcontext.gregs, nr, &before))
            continue;
        if (rewrite(site, before))
            *s = (struct site){.at = at};
        else
            s->searched = NEVER;
        return;
    }
}
