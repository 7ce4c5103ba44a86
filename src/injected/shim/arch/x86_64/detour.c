/* A jump from the program's code to a stub (detour_stub.S). There is one at a time, and it is gone before another
 * thread runs.
 *
 * The jump may cover several short instructions. Where one of them started, the jump's distance has a byte that is a
 * privileged instruction. So a branch into the jump faults, and continues in the stub's copy. */
#include "shim/preempt.h"

#include <sys/mman.h>

#include "trace/instruction.h"
#include "shim/door.h"

#define DATA_BEFORE 4608 /* bytes from struct detour to the stub, as in detour_stub.S */
#define STUB_MEMORY (4 * PAGE_BYTES)
#define NEARBY 128    /* bytes: the reach of a short branch */
#define AHEAD_MOST 48 /* instructions that are considered for a site */
#define GUESSES_MOST 4
#define ENTERED_MOST 16 /* faults by branches into the jump */
#define OPCODE_JUMP 0xe9
#define OPCODE_RETURN 0xc3
#define OPCODE_HALT 0xf4
#define REGISTER_RCX 1
#define FLAGS_ARITHMETIC 0x8d5
#define FLAG_TRAP 0x100

extern const uint8_t detour_stub[], detour_stub_trap[], detour_stub_entry[], detour_stub_filter[], detour_stub_end[];

_Static_assert(sizeof(struct detour) <= DATA_BEFORE - PAGE_BYTES, "the data must not reach the stub's page");

/* The instructions from detour_stub_filter on. */
struct __attribute__((packed)) filter {
    uint8_t skip, skipped_bytes;
    uint8_t load[2];
    uint64_t key;
    uint8_t crc_prefix, crc_rex, crc_opcode[3], crc_operands;
    uint8_t narrow[3];
    uint8_t add[2];
    uint32_t minus_hash;
    uint8_t branch[2];
};

struct detour *volatile detour;

static struct {
    uint64_t goal; /* of detour_count_to */
    uint32_t entered_within;
    bool reports_all;
    bool has_jump;
    bool was_read_only;
} state;

/* ---- choosing a site ---- */

/* Returns the length of the instructions that a jump at `code` would cover, or 0 if they cannot run elsewhere. */
static size_t covered_length(const uint8_t *code)
{
    size_t length = 0;
    while (length < DETOUR_JUMP) {
        const struct instruction i = instruction_read(code + length);
        length += i.length;
        if (!i.is_movable || (i.flow == FLOW_JUMP && length < DETOUR_JUMP))
            return 0;
    }
    return length;
}

/* Any byte counts as the start of a branch. `code` has NEARBY bytes on both sides. */
static bool has_branch_into_jump(const uint8_t *code)
{
    unsigned starts = 0;
    for (size_t at = instruction_read(code).length; at < DETOUR_JUMP; at += instruction_read(code + at).length)
        starts |= 1u << at;

    for (const uint8_t *p = code - NEARBY; starts && p < code + NEARBY; p++) {
        const size_t target = (size_t)(p + 2 + (int8_t)p[1] - code);
        const bool is_branch = *p == 0xeb || (*p & 0xf0) == 0x70;
        if (is_branch && target < DETOUR_JUMP && starts >> target & 1)
            return true;
    }
    return false;
}

/* Another process may be executing that memory. */
static bool is_shared(uintptr_t at)
{
    for (const struct mapping *m = mapping_table; m < mapping_table + mapping_count; m++)
        if (m->common && m->is_told && at - m->at < m->length)
            return true;
    return false;
}

/* A backward branch is taken three times of four, and a forward branch once. */
static uintptr_t next_guess(uintptr_t pc, const struct instruction *i)
{
    static uint64_t luck;
    luck = digest_add(luck, pc);
    const bool is_likely_way = luck >> 62;
    const bool is_taken = i->flow == FLOW_BRANCH ? is_likely_way == (i->distance < 0) : i->flow != FLOW_ON;
    return pc + i->length + (is_taken ? (uintptr_t)i->distance : 0);
}

/* Returns the length of a string instruction, of a move into %rax, or of vzeroupper; otherwise 0. */
static size_t stackless_length(const uint8_t *code)
{
    const size_t opcode_at = (code[1] & 0xf0) == 0x40 ? 2 : 1;
    if (code[0] == 0xf3 && code[opcode_at] >= 0xa4 && code[opcode_at] <= 0xab)
        return opcode_at + 1;
    const bool is_move = (code[0] & 0xfb) == 0x48 && code[1] == 0x89 && (code[2] & 0xc7) == 0xc0;
    return is_move || !memcmp(code, "\xc5\xf8\x77", 3) ? 3 : 0;
}

/* A large memcpy or memset spends its time in one instruction right before the return. There is no room for a jump, so
 * the walk starts in the caller. */
static uintptr_t walk_start(const ucontext_t *frame)
{
    uint8_t code[INSTRUCTION_MOST] = {0};
    shim_copy(code, (void *)frame_pc(frame), sizeof code);
    size_t at = 0;
    while (at + 3 < sizeof code && stackless_length(code + at))
        at += stackless_length(code + at);

    uintptr_t caller;
    const bool returns = code[at] == OPCODE_RETURN && !shim_copy(&caller, (void *)frame_stack(frame), sizeof caller);
    return returns ? caller : frame_pc(frame);
}

bool detour_is_possible_at(uintptr_t pc, struct detour_code *found)
{
    uint8_t around[2 * NEARBY + 2] = {0};
    uint8_t *code = around + NEARBY;
    shim_copy(around, (void *)(pc - NEARBY), NEARBY);
    shim_copy(code, (void *)pc, NEARBY + 2);

    const size_t length = covered_length(code);
    const bool is_on_one_page = pc % PAGE_BYTES <= PAGE_BYTES - DETOUR_JUMP;
    if (!length || length > sizeof found->byte || !is_on_one_page || has_branch_into_jump(code) || is_shared(pc))
        return false;

    *found = (struct detour_code){.length = (uint8_t)length};
    memcpy(found->byte, code, length);
    return true;
}

static uintptr_t site_find(uintptr_t pc, struct detour_code *found)
{
    for (int n = 0; n < AHEAD_MOST && !loader_has(pc) && !is_shared(pc); n++) {
        if (detour_is_possible_at(pc, found))
            return pc;

        uint8_t code[2 * INSTRUCTION_MOST] = {0};
        shim_copy(code, (void *)pc, INSTRUCTION_MOST);
        const struct instruction i = instruction_read(code);
        if (i.flow == FLOW_UNKNOWN)
            return 0;
        pc = next_guess(pc, &i);
    }
    return 0;
}

uintptr_t detour_find(const ucontext_t *frame, struct detour_code *found)
{
    return site_find(walk_start(frame), found);
}

uintptr_t detour_find_elsewhere(const ucontext_t *frame, struct detour_code *found)
{
    for (int i = 0; i < GUESSES_MOST; i++) {
        const uintptr_t pc = elsewhere_guess(frame);
        const uintptr_t site = pc ? site_find(pc, found) : 0;
        if (site)
            return site;
    }
    return 0;
}

bool detour_fits(uintptr_t site, const struct detour_code *code)
{
    uint8_t now[sizeof code->byte];
    return !shim_copy(now, (void *)site, code->length) && !memcmp(now, code->byte, code->length);
}

/* Follows the backward branches and all jumps, and no others. */
bool detour_is_in_short_loop(void)
{
    uint8_t around[2 * SAME_LOOP + 2 * INSTRUCTION_MOST] = {0};
    if (shim_copy(around, (void *)(detour->site - SAME_LOOP), sizeof around))
        return false;
    memcpy(around + SAME_LOOP, detour->code.byte, detour->code.length);

    size_t at = SAME_LOOP;
    for (int n = 0; n < AHEAD_MOST && at < 2 * SAME_LOOP; n++) {
        const struct instruction i = instruction_read(around + at);
        if (i.flow == FLOW_UNKNOWN || i.flow == FLOW_CALL)
            return false;
        const bool is_taken = i.flow == FLOW_JUMP || (i.flow == FLOW_BRANCH && i.distance < 0);
        at += i.length + (is_taken ? (size_t)i.distance : 0);
        if (at == SAME_LOOP)
            return true;
    }
    return false;
}

/* ---- the stub ---- */

static uint8_t *stub_of(const struct detour *d)
{
    return (uint8_t *)(uintptr_t)d + DATA_BEFORE;
}

/* False: the target is out of reach. */
static bool distance_put(uint8_t *at, const uint8_t *instruction_end, uintptr_t target)
{
    const int64_t distance = (int64_t)(target - (uintptr_t)instruction_end);
    memcpy(at, &distance, sizeof(int32_t));
    return distance == (int32_t)distance;
}

/* Returns the end of the copy, or NULL. Short branches become long ones. */
static uint8_t *instruction_copy(uint8_t *to, const uint8_t *code, const struct instruction *i, uintptr_t from)
{
    const uintptr_t target = from + i->length + (uintptr_t)i->distance;
    if (i->flow == FLOW_ON) {
        memcpy(to, code, i->length);
        return !i->distance_at || distance_put(to + i->distance_at, to + i->length, target) ? to + i->length : NULL;
    }

    if (i->flow == FLOW_BRANCH) {
        *to++ = 0x0f;
        *to++ = 0x80 | i->condition;
    } else {
        *to++ = OPCODE_JUMP;
    }
    return distance_put(to, to + sizeof(int32_t), target) ? to + sizeof(int32_t) : NULL;
}

static bool instructions_copy(struct detour *d, uint8_t *to)
{
    uint8_t code[sizeof d->code.byte + INSTRUCTION_MOST] = {0};
    memcpy(code, d->code.byte, sizeof d->code.byte);
    if (covered_length(code) != d->code.length)
        return false;

    for (size_t at = 0; at < DETOUR_JUMP && to;) {
        const struct instruction i = instruction_read(code + at);
        d->copy[at] = (uintptr_t)to;
        to = instruction_copy(to, code + at, &i, d->site + at);
        at += i.length;
    }
    if (!to)
        return false;
    d->back = (uintptr_t)to;
    *to = OPCODE_JUMP;
    return distance_put(to + 1, to + DETOUR_JUMP, d->site + d->code.length);
}

static void countdown_set(void)
{
    const uint64_t visits = detour_visits();
    uint64_t next = state.goal > visits ? state.goal : 0;
    if (detour->pause > visits && (!next || detour->pause < next))
        next = detour->pause;
    detour->base = next;
    detour->left = next - visits;
}

void detour_count_to(uint64_t visit)
{
    state.goal = visit;
    countdown_set();
}

/* The stub calls this. True: it traps. */
static bool visit_report(const struct visit *v)
{
    __atomic_store_n(&detour->is_quiet, !state.reports_all, __ATOMIC_RELAXED);
    __atomic_signal_fence(__ATOMIC_SEQ_CST);
    if (shim_world != WORLD_TRACE)
        return preempt_visit(v);

    detour->is_found = preempt_replay_visit(v);
    countdown_set();
    return detour->is_found || detour_visits() == detour->pause;
}

static bool is_privileged(uint8_t opcode)
{
    const bool is_port_access = (opcode & 0x7c) == 0x6c;
    return is_port_access || opcode == OPCODE_HALT || opcode == 0xfa || opcode == 0xfb; /* cli, sti */
}

/* The jump's last byte decides where the stub is. NULL: there is no room, or the copies do not reach back. */
static struct detour *stub_create(uintptr_t site, const struct detour_code *code, uint8_t last_byte)
{
    const int32_t distance = (int32_t)((uint32_t)last_byte << 24 | OPCODE_HALT * 0x010101u);
    const uintptr_t entry = site + DETOUR_JUMP + (uintptr_t)distance;
    uint8_t *stub = (uint8_t *)((entry + 7) & ~7ul) - (detour_stub_entry - detour_stub);
    const uintptr_t from = ((uintptr_t)stub - DATA_BEFORE) & ~(PAGE_BYTES - 1);
    const int flags = MAP_PRIVATE | MAP_ANONYMOUS | MAP_FIXED_NOREPLACE;
    if (RAW(SYS_mmap, from, STUB_MEMORY, PROT_READ | PROT_WRITE | PROT_EXEC, flags, -1, 0) != (long)from)
        return NULL;

    struct detour *d = (struct detour *)(stub - DATA_BEFORE);
    *d = (struct detour){
        .is_quiet = 1,
        .visit = (uintptr_t)visit_report,
        .from = from,
        .to = from + STUB_MEMORY,
        .entry = entry,
        .trap = (uintptr_t)(stub + (detour_stub_trap - detour_stub)),
        .site = site,
        .code = *code,
        .jump = {OPCODE_JUMP, OPCODE_HALT, OPCODE_HALT, OPCODE_HALT, last_byte},
    };
    const size_t size = (size_t)(detour_stub_end - detour_stub);
    memcpy(stub, detour_stub, size);
    if (instructions_copy(d, stub + size) && (!d->copy[DETOUR_JUMP - 1] || is_privileged(last_byte)))
        return d;
    RAW(SYS_munmap, from, STUB_MEMORY);
    return NULL;
}

/* Privileged bytes come first, since they suit every site. */
static struct detour *stub_place(uintptr_t site, const struct detour_code *code)
{
    static uint8_t last_good;
    struct detour *d = stub_create(site, code, last_good);
    for (unsigned i = 0; i < 2 * 256 && !d; i++) {
        last_good = (uint8_t)i;
        if (is_privileged(last_good) == (i < 256))
            d = stub_create(site, code, last_good);
    }
    return d;
}

static bool page_protect(uintptr_t at, int protection)
{
    return !RAW(SYS_mprotect, at & ~(PAGE_BYTES - 1), PAGE_BYTES, PROT_READ | PROT_EXEC | protection);
}

/* The page stays writable until detour_clear. */
static bool site_write(uintptr_t site, const uint8_t *bytes)
{
    if (!shim_copy((void *)site, bytes, DETOUR_JUMP))
        return true;
    state.was_read_only = page_protect(site, PROT_WRITE);
    return !shim_copy((void *)site, bytes, DETOUR_JUMP);
}

bool detour_set(uintptr_t site, const struct detour_code *code, bool is_for_tracer)
{
    struct detour *d = stub_place(site, code);
    if (!d)
        return false;

    memset(&state, 0, sizeof state);
    state.has_jump = !is_for_tracer && site_write(site, d->jump);
    detour = d;
    if (!state.has_jump && !is_for_tracer)
        detour_clear();
    return detour;
}

/* The program may have written new code there. */
static bool is_jump_there(const struct detour *d)
{
    return state.has_jump && !memcmp((void *)d->site, d->jump, DETOUR_JUMP);
}

void detour_clear(void)
{
    const struct detour *d = detour;
    if (!d)
        return;

    detour = NULL;
    if (is_jump_there(d))
        site_write(d->site, d->code.byte);
    if (state.was_read_only)
        page_protect(d->site, 0);
    RAW(SYS_munmap, d->from, STUB_MEMORY);
}

bool detour_has(uintptr_t pc)
{
    return detour && pc - detour->from < STUB_MEMORY;
}

/* ---- the filter ---- */

/* The stub has saved %rcx before it filters. */
static uint64_t key_in_stub(uint64_t key)
{
    return key == REGISTER_RCX ? (uintptr_t)&detour->saved_rcx : key;
}

static uint32_t checksum(uint64_t seed, uint64_t value)
{
    __asm__("crc32q %1, %0" : "+r"(seed) : "r"(value));
    return (uint32_t)seed;
}

uint32_t detour_hash(uint64_t value)
{
    return checksum(0, value);
}

void detour_filter(enum detour_filter filter, uint64_t key, uint32_t hash)
{
    struct filter *f = (struct filter *)(stub_of(detour) + (detour_stub_filter - detour_stub));
    state.reports_all = filter == FILTER_ALL;
    if (state.reports_all)
        detour_wake();
    if (filter == FILTER_ALL || filter == FILTER_NONE) {
        f->skipped_bytes = sizeof *f - offsetof(struct filter, load);
        return;
    }

    /* The stub seeds its checksum with the key. A CRC is linear, so the seed's share can be added here. */
    f->key = key_in_stub(key);
    const uint32_t wanted = hash ^ checksum(f->key, 0);
    const bool is_register = f->key < VISIT_REGISTERS;
    const uint8_t whole[] = {0x48, 0x89, 0xc9};       /* mov %rcx, %rcx */
    const uint8_t lowest_byte[] = {0x0f, 0xb6, 0xc9}; /* movzbl %cl, %ecx */
    f->skipped_bytes = 0;
    f->crc_rex = is_register ? 0x48 | (uint8_t)(key >> 3) : 0x48;
    f->crc_operands = is_register ? 0xc8 | (key & 7) : 0x09;
    memcpy(f->narrow, filter == FILTER_EQUAL ? whole : lowest_byte, sizeof f->narrow);
    f->minus_hash = -(filter == FILTER_EQUAL ? wanted : wanted & 0xff);
}

/* ---- faults ---- */

/* A copied instruction has faulted, and the program's handler must see the original. */
static void fault_translate(siginfo_t *info, ucontext_t *frame)
{
    const uintptr_t pc = frame_pc(frame);
    for (size_t i = 0; i < DETOUR_JUMP; i++) {
        if (!detour->copy[i] || pc != detour->copy[i])
            continue;
        frame_set_pc(frame, detour->site + i);
        if ((uintptr_t)info->si_addr == pc)
            info->si_addr = (void *)(detour->site + i);
    }
}

bool detour_trapped(siginfo_t *info, ucontext_t *frame)
{
    if (!detour || !state.has_jump)
        return false;

    const uintptr_t offset = frame_pc(frame) - detour->site;
    if (frame_pc(frame) == detour->trap) {
        frame_set_pc(frame, detour->site);
        if (shim_world == WORLD_TRACE)
            preempt_replay_stop(frame);
        else
            preempt_stop(frame);
        return true;
    }

    const bool is_within_jump = offset && offset < DETOUR_JUMP && detour->copy[offset] && is_jump_there(detour);
    if (!is_within_jump)
        fault_translate(info, frame);
    else if (shim_world != WORLD_TRACE && ++state.entered_within > ENTERED_MOST)
        preempt_drop_site();
    else
        frame_set_pc(frame, detour->copy[offset]);
    return is_within_jump;
}

uint32_t frame_flags(const ucontext_t *frame)
{
    return frame->uc_mcontext.gregs[REG_EFL] & FLAGS_ARITHMETIC;
}

void frame_set_flags(ucontext_t *frame, uint32_t flags)
{
    greg_t *all = &frame->uc_mcontext.gregs[REG_EFL];
    *all = (*all & ~FLAGS_ARITHMETIC) | (flags & FLAGS_ARITHMETIC);
}

bool frame_is_stepping(const ucontext_t *frame)
{
    return frame->uc_mcontext.gregs[REG_EFL] & FLAG_TRAP;
}
