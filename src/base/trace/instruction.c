#include "trace/instruction.h"

#include <stddef.h>

#define LOOK_BACK 112 /* bytes that are decoded before the instruction in question */
#define PREFIXES_MOST 6

/* What follows each opcode:
 *   .  nothing      m  ModRM         b  1 byte       B  ModRM, 1 byte     w  2 bytes
 *   z  2 or 4 bytes Z  ModRM and z   q  z, or 8      t  ModRM, and b for test      T  ModRM, and z for test
 *   p  a prefix     v  VEX or EVEX   e  a second opcode byte
 *   x  invalid, or so rare in compiled code that it is a sign of data
 *   r  ModRM, and such a sign too */
static const char one_byte[] = "rmmmbzxxmmmmbzxe"
                               "rmrmxxxxrmrmxxxx"
                               "mmmmbzpxmmmmbzpx"
                               "mmmmbzpxmmmmbzpx"
                               "pppppppppppppppp"
                               "................"
                               "xxvmppppzZbBxxxx"
                               "bbbbbbbbbbbbbbbb"
                               "BZxBmmmmmmmmxmxm"
                               "..........xx..xx"
                               "xxxx....bz..xx.."
                               "bbbbbbbbqqqqqqqq"
                               "BBw.vvBZx.xx.bxx"
                               "mmmmxxxxmmmmmmmm"
                               "xxbbxxxxzzxbxxxx"
                               "pxpp.xtT..xx..mm";
static const char two_bytes[] = "xmxxx.xxxxx.xmxx"
                                "mmmmmmmmmmmmmmmm"
                                "xxxxxxxxmmmmmmmm"
                                "...xxxxxexexxxxx" /* wrmsr and rdmsr stand for replaced instructions */
                                "mmmmmmmmmmmmmmmm"
                                "mmmmmmmmmmmmmmmm"
                                "mmmmmmmmmmmmmmmm"
                                "BBBBmmm.xxxxmmmm"
                                "zzzzzzzzzzzzzzzz"
                                "mmmmmmmmmmmmmmmm"
                                "xx.mBmxxxxxmBmmm"
                                "mmxmxxmmmmBmmmmm"
                                "mmBmBBBm........"
                                "mmmmmmmmmmmmmmmm"
                                "mmmmmmmmmmmmmmmm"
                                "mmmmmmmmmmmmmmmx";

static size_t modrm_length(const uint8_t *p)
{
    const unsigned mode = *p >> 6;
    const bool has_index = mode != 3 && (*p & 7) == 4;
    const unsigned base = p[has_index] & 7;
    const bool has_long_offset = mode == 2 || (mode == 0 && base == 5);
    return 1 + has_index + (mode == 1) + 4 * has_long_offset;
}

/* Steps over an opcode of the maps 0f, 0f 38 and 0f 3a, which are numbered 1 to 3. */
static char form_in_map(unsigned map, const uint8_t **p)
{
    const uint8_t opcode = *(*p)++;
    switch (map) {
    case 1: return two_bytes[opcode];
    case 2: return 'm';
    case 3: return 'B';
    default: return 'x';
    }
}

/* Steps over the opcode, and returns what follows it. */
static char form_take(const uint8_t **p)
{
    const uint8_t first = *(*p)++;
    const uint8_t second = **p;
    switch (first) {
    case 0x0f:
        if (two_bytes[second] != 'e')
            return form_in_map(1, p);
        *p += 1;
        return form_in_map(second == 0x38 ? 2 : 3, p);
    case 0xc5: *p += 1; return form_in_map(1, p);
    case 0xc4: *p += 2; return form_in_map(second & 31, p);
    case 0x62: *p += 3; return form_in_map(second & 7, p);
    default: return one_byte[first];
    }
}

/* 0: no instruction that compilers write. */
static size_t instruction_length(const uint8_t *start, bool may_be_data)
{
    const uint8_t *p = start;
    bool is_short = false;
    bool is_wide = false;
    for (; one_byte[*p] == 'p' && p < start + PREFIXES_MOST + 1; p++) {
        is_short |= *p == 0x66;
        is_wide = (*p & 0xf8) == 0x48;
    }

    const char form = form_take(&p);
    const size_t so_far = (size_t)(p - start);
    const size_t word = is_short && !is_wide ? 2 : 4;
    const bool is_test = !(*p & 0x30);
    switch (form) {
    case '.': return so_far;
    case 'b': return so_far + 1;
    case 'w': return so_far + 2;
    case 'z': return so_far + word;
    case 'q': return so_far + (is_wide ? 8 : word);
    case 'm': return so_far + modrm_length(p);
    case 'r': return may_be_data ? 0 : so_far + modrm_length(p);
    case 'B': return so_far + modrm_length(p) + 1;
    case 'Z': return so_far + modrm_length(p) + word;
    case 't': return so_far + modrm_length(p) + is_test;
    case 'T': return so_far + modrm_length(p) + is_test * word;
    default: return 0;
    }
}

/* ---- moving an instruction ---- */

static int32_t distance_read(const uint8_t *p)
{
    int32_t distance;
    __builtin_memcpy(&distance, p, sizeof distance);
    return distance;
}

static unsigned operation_of(uint8_t modrm)
{
    return modrm >> 3 & 7;
}

static enum flow flow_of(unsigned opcode, uint8_t modrm)
{
    if ((opcode & ~15u) == 0x70 || (opcode & ~15u) == SECOND_MAP + 0x80)
        return FLOW_BRANCH;
    switch (opcode) {
    case 0xe8: return FLOW_CALL;
    case 0xe9:
    case 0xeb: return FLOW_JUMP;
    case 0xff: return operation_of(modrm) >= 2 && operation_of(modrm) <= 5 ? FLOW_UNKNOWN : FLOW_ON; /* indirect */
    case 0xc7: return modrm == 0xf8 ? FLOW_UNKNOWN : FLOW_ON;                                        /* xbegin */
    case 0xc2:                                                                                       /* returns */
    case 0xc3:
    case 0xcc: /* traps */
    case 0xcd:
    case 0xf4:
    case SECOND_MAP + 0x0b:
    case 0xe2: /* branches by %rcx */
    case 0xe3:
    case SECOND_MAP + 0x01: /* The gate answers these: rdtscp, syscall, rdtsc, cpuid, and their replacements. */
    case SECOND_MAP + 0x05:
    case SECOND_MAP + 0x30:
    case SECOND_MAP + 0x31:
    case SECOND_MAP + 0x32:
    case SECOND_MAP + 0xa2: return FLOW_UNKNOWN;
    default: return FLOW_ON;
    }
}

/* HotSpot reads or rewrites these instructions while its code runs. */
static bool is_patched_by_jvm(unsigned opcode, uint8_t modrm, size_t length)
{
    const bool is_safepoint_poll = opcode == 0x85 && modrm < 8;
    const bool is_entry_barrier = opcode == 0x81 && modrm == 0x7f;
    const bool is_call_marker = opcode == SECOND_MAP + 0x1f && length == 8;
    const bool is_object_address = (opcode & ~7u) == 0xb8 && length == 10;
    return is_safepoint_poll || is_entry_barrier || is_call_marker || is_object_address;
}

struct instruction instruction_read(const uint8_t *start)
{
    const uint8_t *p = start;
    while (one_byte[*p] == 'p' && p < start + PREFIXES_MOST + 1)
        p++;
    struct instruction i = {.flow = FLOW_UNKNOWN, .opcode_at = (uint8_t)(p - start)};
    i.opcode = *p == 0x0f ? SECOND_MAP + p[1] : *p;
    const size_t length = instruction_length(start, false);
    if (!length || length > INSTRUCTION_MOST)
        return i;

    const char form = form_take(&p);
    const bool has_modrm = form == 'm' || form == 'r' || form == 'B' || form == 'Z' || form == 't' || form == 'T';
    i.length = (uint8_t)length;
    i.modrm_at = has_modrm ? (uint8_t)(p - start) : 0;
    if (has_modrm && (*p & 0xc7) == 5) {
        i.distance_at = i.modrm_at + 1;
        i.distance = distance_read(p + 1);
    }

    i.flow = form == 'r' ? FLOW_UNKNOWN : flow_of(i.opcode, *p);
    if (i.flow == FLOW_ON) {
        /* A signal may come in the middle of a string instruction, which then seems to be visited twice. */
        i.is_movable = !instruction_is_string(&i) && !is_patched_by_jvm(i.opcode, *p, length);
    } else if (i.flow != FLOW_UNKNOWN) {
        i.is_movable = i.flow != FLOW_CALL;
        i.condition = i.opcode & 15;
        i.distance = form == 'b' ? (int8_t)*p : distance_read(p);
    }
    return i;
}

/* ---- finding the start of an instruction ---- */

/* Linkers fill the gap before a section with zeros. Other forms with 'r' are rare, but real. */
static size_t padded_length(const uint8_t *p)
{
    const size_t gap = 16 - (uintptr_t)p % 16;
    size_t zeros = 0;
    while (zeros < gap && !p[zeros])
        zeros++;
    return zeros == gap ? gap : instruction_length(p, zeros > 1);
}

/* Of any INSTRUCTION_MOST consecutive bytes of code, one starts an instruction. So decoding begins at each of them,
 * well before `at`. If some path arrives there and none steps over it, the true path arrives. In data, all paths soon
 * meet an opcode that code does not have. */
static bool paths_arrive(const uint8_t *text, const uint8_t *at, bool is_padded)
{
    enum { FAILS = 0, ARRIVES = 1, STEPS_OVER = 2 };
    const size_t farthest = at - text < LOOK_BACK ? (size_t)(at - text) : LOOK_BACK;
    uint8_t outcome[LOOK_BACK + 1]; /* by the distance from `at` */
    outcome[0] = ARRIVES;

    unsigned seen = FAILS;
    for (size_t distance = 1; distance <= farthest; distance++) {
        const size_t length = is_padded ? padded_length(at - distance) : instruction_length(at - distance, true);
        if (!length)
            outcome[distance] = FAILS;
        else
            outcome[distance] = length > distance ? STEPS_OVER : outcome[distance - length];
        if (distance + INSTRUCTION_MOST > farthest)
            seen |= outcome[distance];
    }
    return seen == ARRIVES;
}

bool instruction_starts_at(const uint8_t *text, const uint8_t *at)
{
    return paths_arrive(text, at, false);
}

bool instruction_starts_in_padded(const uint8_t *text, const uint8_t *at)
{
    return paths_arrive(text, at, false) || paths_arrive(text, at, true);
}
