/* From the bytes of an instruction to what the machine does for it, and to its description for drd. */
#include <fnmatch.h>

#include "machine/machine.h"

#define IS(name) ZYDIS_MNEMONIC_##name
#define CATEGORY(name) ZYDIS_CATEGORY_##name
#define DWARF_XMM 17

enum trait {
    SIGNED = 1,
    CLEARS = 2, /* With two equal operands, the result does not depend on them. */
    SHIFTS = 4,
    MASKS = 8,
    REVERSES = 16,
    DIVIDES = 32,
    TESTS_BIT = 64,
    STEERED_BY_LAST = 128, /* operand, unless that is an immediate */
    STEERED_BY_SECOND = 256,
    IS_LOGICAL = 512,
    PACKS = 1024,
};

/* The first matching row counts. The patterns are for fnmatch(3), and omit the "v" of AVX. */
static const struct rule {
    const char *names;
    enum action action;
    enum insn_kind kind;
    unsigned traits;
} rules[] = {
    {"mov movzx mov[au]p[sd] movdq[au] movnt* lddqu", DO_MOVE, INSN_MOVE, 0},
    {"movsx movsxd cbw cwde cdqe", DO_MOVE, INSN_MOVE, SIGNED},
    {"mov[dq] movs[sd] mov[hl]p[sd]", DO_SHUFFLE, INSN_MOVE, 0},
    {"cmov*", DO_SELECT, INSN_SELECT, 0},
    {"xchg", DO_EXCHANGE, INSN_MOVE, 0},
    {"cmpxchg", DO_EXCHANGE_IF, INSN_OTHER, 0},
    {"xadd", DO_EXCHANGE_ADD, INSN_ADD, 0},
    {"lea", DO_ADDRESS, INSN_ADDRESS, 0},
    {"push", DO_PUSH, INSN_PUSH, 0},
    {"pop", DO_POP, INSN_POP, 0},
    {"pushfq", DO_PUSH_FLAGS, INSN_PUSH, 0},
    {"popfq", DO_POP_FLAGS, INSN_POP, 0},
    {"leave", DO_LEAVE, INSN_POP, 0},
    {"jmp", DO_JUMP, INSN_JUMP, 0},
    {"jecxz loop*", DO_UNKNOWN, INSN_BRANCH, 0},
    {"j*", DO_BRANCH, INSN_BRANCH, 0},
    {"call", DO_CALL, INSN_CALL, 0},
    {"ret", DO_RETURN, INSN_RETURN, 0},
    {"syscall", DO_SYSCALL, INSN_OTHER, 0},
    {"ud? int3 hlt", DO_UNKNOWN, INSN_TRAP, 0},
    {"nop endbr* pause prefetch* ?fence rdssp?", DO_NOTHING, INSN_NOP, 0},
    {"cld std", DO_DIRECTION, INSN_OTHER, 0},
    {"xsave* fxsave*", DO_SAVE_VECTORS, INSN_OTHER, 0},
    {"xrstor* fxrstor*", DO_LOAD_VECTORS, INSN_OTHER, 0},
    {"zeroupper zeroall", DO_CLEAR_UPPER, INSN_NOP, 0},
    {"add inc", DO_COMPUTE, INSN_ADD, 0},
    {"sub dec", DO_COMPUTE, INSN_SUBTRACT, CLEARS},
    {"xor sbb", DO_COMPUTE, INSN_OTHER, CLEARS},
    {"and", DO_COMPUTE, INSN_OTHER, MASKS},
    {"s[ah]r s[ah]rx shl shlx", DO_COMPUTE, INSN_OTHER, SHIFTS},
    {"bswap movbe", DO_COMPUTE, INSN_OTHER, REVERSES},
    {"div idiv", DO_COMPUTE, INSN_OTHER, DIVIDES},
    {"bt[crs]", DO_COMPUTE, INSN_OTHER, TESTS_BIT},
    {"set*", DO_COMPUTE, INSN_SET, 0},
    {"cmp comis? ucomis?", DO_COMPARE, INSN_COMPARE, 0},
    {"test", DO_COMPARE, INSN_TEST, MASKS},
    {"bt", DO_COMPARE, INSN_TEST, TESTS_BIT},
    {"pxor xorp?", DO_LANES, INSN_OTHER, CLEARS | IS_LOGICAL},
    {"pand* por andp? andnp? orp?", DO_LANES, INSN_OTHER, IS_LOGICAL},
    {"psub* pcmpeq? pcmpgt?", DO_LANES, INSN_OTHER, CLEARS},
    {"pack*", DO_SHUFFLE, INSN_OTHER, PACKS},
    {"ro[lr] rorx", DO_ROTATE, INSN_OTHER, 0},
    {"permd permps", DO_SHUFFLE, INSN_OTHER, STEERED_BY_SECOND},
    {"pshufb permilp? *blendv*", DO_SHUFFLE, INSN_OTHER, STEERED_BY_LAST},
    {"*unpck* *shuf* perm* *blend* *broadcast* palignr ps?ldq pinsr? pextr? insert[fip]* extract* pmov?x* mov*dup "
     "movhlps movlhps",
     DO_SHUFFLE, INSN_OTHER, 0},
    {"padd* pmin* pmax* pmul* ps[lr][al]* addp? subp? mulp? divp?", DO_LANES, INSN_OTHER, 0},
    /* These have effects or inputs besides their operands. */
    {"cpuid rd* wr* sys* int* iret* in out enter xbegin xend xabort xlat *gather*", DO_UNKNOWN, INSN_OTHER, 0},
    {"*", DO_COMPUTE, INSN_OTHER, 0},
};

static bool rule_matches(const struct rule *rule, const char *name)
{
    for (const char *at = rule->names; *at; at += *at == ' ') {
        char pattern[16] = "";
        memcpy(pattern, at, strcspn(at, " "));
        if (!fnmatch(pattern, name, 0))
            return true;
        at += strlen(pattern);
    }
    return false;
}

static const struct rule *rule_of(ZydisMnemonic mnemonic)
{
    static const struct rule *known[ZYDIS_MNEMONIC_MAX_VALUE + 1];
    for (const struct rule *rule = rules; !known[mnemonic]; rule++) {
        const char *name = ZydisMnemonicGetString(mnemonic);
        if (rule_matches(rule, name + (*name == 'v')))
            known[mnemonic] = rule;
    }
    return known[mnemonic];
}

static uint8_t cell_of(ZydisRegister reg)
{
    static const uint8_t by_encoding[8] = {RAX, RCX, RDX, RBX, RSP, RBP, RSI, RDI};
    const ZydisRegister whole = ZydisRegisterGetLargestEnclosing(ZYDIS_MACHINE_MODE_LONG_64, reg);
    if (whole >= ZYDIS_REGISTER_RAX && whole <= ZYDIS_REGISTER_R15)
        return whole < ZYDIS_REGISTER_R8 ? by_encoding[whole - ZYDIS_REGISTER_RAX] : whole - ZYDIS_REGISTER_RAX;
    if (whole >= ZYDIS_REGISTER_ZMM0 && whole <= ZYDIS_REGISTER_ZMM15)
        return CELL_VECTOR + whole - ZYDIS_REGISTER_ZMM0;
    return ZydisRegisterGetClass(reg) == ZYDIS_REGCLASS_X87 ? CELL_X87 : CELL_NONE;
}

static void address_read(struct decoded *d, const ZydisDecodedOperand *o)
{
    d->base = cell_of(o->mem.base);
    d->index = cell_of(o->mem.index);
    d->scale = o->mem.scale;
    d->displacement = (int64_t)(o->mem.disp.value + (o->mem.base == ZYDIS_REGISTER_RIP ? d->pc + d->length : 0));
    d->is_thread_local = o->mem.segment == ZYDIS_REGISTER_FS;
    d->memory_size = MIN(o->size / 8, UINT8_MAX);
}

/* False: it has no cell, or does not fit into one. */
static bool operand_add(struct decoded *d, const ZydisDecodedOperand *o)
{
    struct operand p = {.cell = CELL_NONE, .size = MIN(o->size / 8, UINT8_MAX)};
    const bool is_hidden = o->visibility == ZYDIS_OPERAND_VISIBILITY_HIDDEN;
    p.is_read = o->actions & ZYDIS_OPERAND_ACTION_MASK_READ;
    p.is_written = o->actions & ZYDIS_OPERAND_ACTION_MASK_WRITE;
    if (o->type == ZYDIS_OPERAND_TYPE_IMMEDIATE) {
        p.cell = CELL_IMMEDIATE;
        p.size = d->operands ? MIN(d->operand[0].size, 8) : 8;
        d->immediate = (int64_t)(o->imm.value.u + (o->imm.is_relative ? d->pc + d->length : 0));
    } else if (o->type == ZYDIS_OPERAND_TYPE_MEMORY && !is_hidden) {
        p.cell = CELL_MEMORY;
        address_read(d, o);
    } else if (o->type == ZYDIS_OPERAND_TYPE_REGISTER) {
        p.cell = cell_of(o->reg.value);
        p.offset = o->reg.value >= ZYDIS_REGISTER_AH && o->reg.value <= ZYDIS_REGISTER_BH;
        if (p.cell == CELL_NONE) /* The flags and the status words need none. */
            return is_hidden;
    }
    if (p.cell == CELL_NONE || d->operands == OPERANDS)
        return false;
    d->operand[d->operands++] = p;
    return p.size && p.size <= CELL_BYTES;
}

static bool ends_with_equal_registers(const struct decoded *d)
{
    if (d->operands < 2)
        return false;
    const struct operand *last = &d->operand[d->operands - 1];
    return last->cell < CELL_X87 && last->cell == last[-1].cell && last->offset == last[-1].offset;
}

/* Zydis gives 4 bytes for paddb, but the name's suffix tells. */
static uint8_t element_size(const char *name)
{
    const char *last = name + strlen(name) - 1;
    if (*last == 'q' || !strcmp(last - 1, "pd"))
        return 8;
    return *last == 'b' ? 1 : *last == 'w' ? 2 : 4;
}

/* Decides on which operands, and on which of their bytes, the result depends. */
static void sources_choose(struct decoded *d, const struct zydis *z, unsigned traits)
{
    struct operand *p = d->operand, *last = &p[MAX(d->operands, 1) - 1];
    const bool has_immediate = last->cell == CELL_IMMEDIATE;
    const bool saturates =
        (z->is.mnemonic == IS(OR) && d->immediate == -1) || (z->is.mnemonic == IS(AND) && !d->immediate);
    if ((traits & CLEARS && ends_with_equal_registers(d)) || (has_immediate && saturates))
        last->is_read = last[-1].is_read = false;
    if (z->is.mnemonic == IS(TEST) && ends_with_equal_registers(d))
        last->is_read = false;

    if (traits & MASKS && has_immediate && d->immediate)
        d->focus = __builtin_ctzll(d->immediate) / 8 % p->size;
    if (traits & (SHIFTS | TESTS_BIT) && has_immediate && z->is.mnemonic != IS(SHL))
        d->focus = (uint8_t)d->immediate / 8 % p->size;
    if (traits & REVERSES)
        d->focus = p->size - 1;
    if (traits & (STEERED_BY_LAST | STEERED_BY_SECOND))
        d->selector = traits & STEERED_BY_LAST ? last - p : 1;
    if (traits & DIVIDES) { /* The dividend comes first. Its upper half is only an extension. */
        const struct operand divisor = p[0];
        p[0] = p[1];
        p[1] = divisor;
        p[2].is_read = false;
    }
    if (d->action == DO_LANES && !(traits & IS_LOGICAL))
        d->element = element_size(ZydisMnemonicGetString(z->is.mnemonic));
    if (traits & PACKS)
        d->element = 2 * element_size(ZydisMnemonicGetString(z->is.mnemonic));
    if (d->action == DO_ROTATE && (!has_immediate || d->immediate % 8 || p->size < 4))
        d->action = DO_COMPUTE;
    d->is_shift = traits & (SHIFTS | DIVIDES);
    d->is_bit_string = traits & TESTS_BIT && d->memory_size && !has_immediate;
}

/* The first operand is at rdi. The second is at rsi, or is rax. */
static void string_read(struct decoded *d, const struct zydis *z)
{
    const bool stores = (z->is.opcode | 1) == 0xa5 || (z->is.opcode | 1) == 0xab;
    const bool scans = z->is.mnemonic == IS(CMPSB) || z->is.mnemonic == IS(SCASB);
    d->action = stores ? DO_STRING : scans ? DO_SCAN : DO_UNKNOWN;
    d->repeats = z->is.attributes & (ZYDIS_ATTRIB_HAS_REP | ZYDIS_ATTRIB_HAS_REPE | ZYDIS_ATTRIB_HAS_REPNE);
    d->condition = !(z->is.attributes & ZYDIS_ATTRIB_HAS_REPNE); /* It goes on while the bytes are equal. */
    d->element = z->is.operand_width / 8;
    d->base = RDI;
    d->operands = 2;
    d->operand[0] = (struct operand){.cell = CELL_MEMORY, .size = d->element, .is_written = stores};
    d->operand[1] =
        (struct operand){.cell = z->is.opcode < 0xa8 ? CELL_MEMORY : RAX, .size = d->element, .is_read = true};
}

static bool needs_stub(enum action action)
{
    return action >= DO_COMPUTE || action == DO_EXCHANGE_IF || action == DO_EXCHANGE_ADD;
}

static void action_choose(struct decoded *d, const struct zydis *z, bool has_cells)
{
    const bool is_usual = (z->is.encoding == ZYDIS_INSTRUCTION_ENCODING_LEGACY || d->is_vex) &&
                          z->is.meta.branch_type != ZYDIS_BRANCH_TYPE_FAR && z->is.meta.category != CATEGORY(SYSTEM);
    d->action = rule_of(z->is.mnemonic)->action;
    if (z->is.meta.category == CATEGORY(STRINGOP))
        string_read(d, z);
    else if (!is_usual || (!has_cells && (needs_stub(d->action) || d->action == DO_MOVE)))
        d->action = DO_UNKNOWN;
    if (z->is.attributes & ZYDIS_ATTRIB_HAS_SEGMENT_GS) /* Only DRD uses this register. */
        d->action = DO_GATE;

    if (z->is.mnemonic == IS(JRCXZ))
        d->condition = CONDITION_NO_COUNT;
    if (d->action == DO_CLEAR_UPPER)
        d->element = z->is.mnemonic == IS(VZEROALL) ? CELL_BYTES : CELL_BYTES / 2;
    if (d->action == DO_SAVE_VECTORS || d->action == DO_LOAD_VECTORS)
        d->element = *ZydisMnemonicGetString(z->is.mnemonic) == 'x' ? CELL_BYTES : CELL_BYTES / 2;
}

static uint8_t dwarf_number(uint8_t cell)
{
    if (cell >= CELL_X87)
        return INSN_NO_REGISTER;
    return cell < CELL_VECTOR ? cell : cell - CELL_VECTOR + DWARF_XMM;
}

static void describe(const struct decoded *d, const struct zydis *z, struct insn *out)
{
    const struct rule *rule = rule_of(z->is.mnemonic);
    *out = (struct insn){.pc = d->pc,
                         .displacement = d->displacement,
                         .base = dwarf_number(d->base),
                         .index = dwarf_number(d->index),
                         .scale = d->scale,
                         .length = d->length,
                         .kind = d->action == DO_STRING ? INSN_MOVE : rule->kind,
                         .condition = z->is.opcode % 16};
    if (z->is.raw.imm[0].is_relative)
        out->target = d->immediate;
    else
        out->immediate = d->immediate;

    const bool hides_stack = out->kind >= INSN_PUSH;
    for (size_t i = 0; i < INSN_OPERANDS && i < (hides_stack ? z->is.operand_count_visible : d->operands); i++) {
        const struct operand *p = &d->operand[i];
        const enum insn_place other = p->cell == CELL_MEMORY ? INSN_MEMORY : INSN_IMMEDIATE;
        out->operand[i] = (struct insn_operand){p->cell <= CELL_X87 ? INSN_REGISTER : other, dwarf_number(p->cell),
                                                p->size, p->is_read, p->is_written};
    }

    const struct insn_operand immediate = {INSN_IMMEDIATE, INSN_NO_REGISTER, d->operand[0].size, true, false};
    if (z->is.mnemonic == IS(INC) || z->is.mnemonic == IS(DEC)) {
        out->immediate = 1;
        out->operand[1] = immediate;
    } else if (rule->traits & CLEARS && ends_with_equal_registers(d) && !d->reads_flags) {
        out->kind = INSN_MOVE;
        out->immediate = strstr(ZydisMnemonicGetString(z->is.mnemonic), "cmpeq") ? -1 : 0;
        out->operand[0].is_read = false;
        out->operand[1] = immediate;
        out->operand[2] = (struct insn_operand){0};
    }
}

static bool instruction_read(struct decoded *d, const uint8_t *code, size_t size, struct zydis *z,
                             struct insn *described)
{
    ZydisDecoder decoder;
    ZydisDecoderInit(&decoder, ZYDIS_MACHINE_MODE_LONG_64, ZYDIS_STACK_WIDTH_64);
    d->base = d->index = CELL_NONE;
    if (!ZYAN_SUCCESS(ZydisDecoderDecodeFull(&decoder, code, size, &z->is, z->operand))) {
        d->action = DO_UNKNOWN;
        *described = (struct insn){
            .pc = d->pc, .base = INSN_NO_REGISTER, .index = INSN_NO_REGISTER, .length = 1, .kind = INSN_TRAP};
        return false;
    }

    const ZydisAccessedFlags *flags = z->is.cpu_flags;
    d->length = z->is.length;
    d->condition = z->is.opcode % 16;
    d->is_vex = z->is.encoding == ZYDIS_INSTRUCTION_ENCODING_VEX;
    d->is_short_address = z->is.address_width == 32;
    d->is_signed = rule_of(z->is.mnemonic)->traits & SIGNED;
    d->reads_flags = flags && flags->tested;
    d->writes_flags = flags && flags->modified | flags->set_0 | flags->set_1 | flags->undefined;
    bool has_cells = true;
    for (size_t i = 0; i < z->is.operand_count; i++)
        has_cells &= operand_add(d, &z->operand[i]);
    action_choose(d, z, has_cells);
    describe(d, z, described);
    return true;
}

void decode(struct decoded *d, const uint8_t *code, size_t size, struct insn *described)
{
    struct zydis z;
    if (instruction_read(d, code, size, &z, described) && needs_stub(d->action)) {
        sources_choose(d, &z, rule_of(z.is.mnemonic)->traits);
        stub_make(d, &z, code);
    }
}

size_t decode_all(uint64_t pc, const uint8_t *code, size_t size, struct insn *out)
{
    struct zydis z;
    size_t count = 0;
    for (size_t at = 0; at < size; at += out[count++].length)
        instruction_read(&(struct decoded){.pc = pc + at}, code + at, size - at, &z, &out[count]);
    return count;
}
