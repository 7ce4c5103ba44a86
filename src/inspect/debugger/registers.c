/* The registers as a client sees them: their description, and their order in the packets g and G. */
#include <string.h>

#include "debugger/debugger.h"

enum source { GENERAL, FLAGS, THREAD_POINTER, FLOAT, CONSTANT };

/* Registers NAME`first` and following, or with a count of 0 the one register NAME. */
struct group {
    const char *feature, *name, *type;
    unsigned bits;
    enum source source;
    int from; /* the DWARF number, the offset in the floating-point area, or the value */
    unsigned first, count;
    unsigned bytes; /* in the floating-point area, if fewer than the register has */
};

#pragma GCC diagnostic ignored "-Wmissing-field-initializers"
#ifdef __aarch64__
#define ARCHITECTURE "aarch64"
#define FEATURE "org.gnu.gdb.aarch64."
static const struct group groups[] = {
    {"core", "x", "int64", 64, GENERAL, 0, 0, 31}, {"core", "sp", "data_ptr", 64, GENERAL, 31},
    {"core", "pc", "code_ptr", 64, GENERAL, 32},   {"core", "cpsr", "int32", 32, FLAGS},
    {"fpu", "v", "uint128", 128, FLOAT, 0, 0, 32}, {"fpu", "fpsr", "int32", 32, FLOAT, 512},
    {"fpu", "fpcr", "int32", 32, FLOAT, 516},      {"tls", "tpidr", "data_ptr", 64, THREAD_POINTER},
};
#else
#define ARCHITECTURE "i386:x86-64"
#define FEATURE "org.gnu.gdb.i386."
static const struct group groups[] = {
    {"core", "rax", "int64", 64, GENERAL, 0},
    {"core", "rbx", "int64", 64, GENERAL, 3},
    {"core", "rcx", "int64", 64, GENERAL, 2},
    {"core", "rdx", "int64", 64, GENERAL, 1},
    {"core", "rsi", "int64", 64, GENERAL, 4},
    {"core", "rdi", "int64", 64, GENERAL, 5},
    {"core", "rbp", "data_ptr", 64, GENERAL, 6},
    {"core", "rsp", "data_ptr", 64, GENERAL, 7},
    {"core", "r", "int64", 64, GENERAL, 8, 8, 8},
    {"core", "rip", "code_ptr", 64, GENERAL, 16},
    {"core", "eflags", "int32", 32, FLAGS},
    {"core", "cs", "int32", 32, CONSTANT, 0x33},
    {"core", "ss", "int32", 32, CONSTANT, 0x2b},
    {"core", "ds", "int32", 32, CONSTANT},
    {"core", "es", "int32", 32, CONSTANT},
    {"core", "fs", "int32", 32, CONSTANT},
    {"core", "gs", "int32", 32, CONSTANT},
    {"core", "st", "i387_ext", 80, FLOAT, 32, 0, 8},
    {"core", "fctrl", "int32", 32, FLOAT, 0, .bytes = 2},
    {"core", "fstat", "int32", 32, FLOAT, 2, .bytes = 2},
    {"core", "ftag", "int32", 32, CONSTANT, 0xffff},
    {"core", "fiseg", "int32", 32, CONSTANT},
    {"core", "fioff", "int32", 32, FLOAT, 8},
    {"core", "foseg", "int32", 32, CONSTANT},
    {"core", "fooff", "int32", 32, FLOAT, 16},
    {"core", "fop", "int32", 32, FLOAT, 6, .bytes = 2},
    {"sse", "xmm", "vec128", 128, FLOAT, 160, 0, 16},
    {"sse", "mxcsr", "int32", 32, FLOAT, 24},
    {"linux", "orig_rax", "int64", 64, CONSTANT, -1},
    {"segments", "fs_base", "int64", 64, THREAD_POINTER},
    {"segments", "gs_base", "int64", 64, CONSTANT},
};
#endif
#define GROUPS (sizeof groups / sizeof *groups)
#define FLOAT_STRIDE 16

static const char vector_type[] =
    "<vector id=\"v4f\" type=\"ieee_single\" count=\"4\"/><vector id=\"v2d\" type=\"ieee_double\" count=\"2\"/>"
    "<union id=\"vec128\"><field name=\"v4_float\" type=\"v4f\"/><field name=\"v2_double\" type=\"v2d\"/>"
    "<field name=\"uint128\" type=\"uint128\"/></union>";

/* delve finds registers only in files that target.xml includes. */
bool registers_describe(const char *annex, FILE *out)
{
    bool is_known = !strcmp(annex, "target.xml");
    if (is_known) {
        fputs("<?xml version=\"1.0\"?><!DOCTYPE target SYSTEM \"gdb-target.dtd\"><target><architecture>" ARCHITECTURE
              "</architecture><osabi>GNU/Linux</osabi>",
              out);
        for (size_t i = 0; i < GROUPS; i++) {
            if (!i || strcmp(groups[i].feature, groups[i - 1].feature))
                fprintf(out, "<xi:include href=\"%s\"/>", groups[i].feature);
        }
        return fputs("</target>", out) >= 0;
    }

    for (const struct group *g = groups; g < groups + GROUPS; g++) {
        if (strcmp(g->feature, annex))
            continue;
        if (!is_known)
            fprintf(out, "<?xml version=\"1.0\"?><!DOCTYPE feature SYSTEM \"gdb-target.dtd\"><feature name=\"%s%s\">%s",
                    FEATURE, annex, strcmp(g->type, "vec128") ? "" : vector_type);
        is_known = true;
        if (!g->count)
            fprintf(out, "<reg name=\"%s\" bitsize=\"%u\" type=\"%s\"/>", g->name, g->bits, g->type);
        for (unsigned i = 0; i < g->count; i++)
            fprintf(out, "<reg name=\"%s%u\" bitsize=\"%u\" type=\"%s\"/>", g->name, g->first + i, g->bits, g->type);
    }
    return is_known && fputs("</feature>", out) >= 0;
}

static size_t transfer(struct tracer_registers *r, uint8_t *floats, uint8_t *packet, bool into_packet)
{
    size_t at = 0;
    for (const struct group *g = groups; g < groups + GROUPS; g++) {
        for (unsigned i = 0; i < (g->count ?: 1); i++, at += g->bits / 8) {
            int64_t constant = g->from;
            void *place = &constant;
            if (g->source == GENERAL)
                place = &r->value[g->from + (int)i];
            else if (g->source == FLOAT)
                place = floats + g->from + FLOAT_STRIDE * i;
            else if (g->source != CONSTANT)
                place = g->source == FLAGS ? &r->flags : &r->thread_pointer;
            memcpy(into_packet ? packet + at : place, into_packet ? place : packet + at, g->bytes ?: g->bits / 8);
        }
    }
    return at;
}

size_t registers_encode(const struct tracer_registers *r, const uint8_t *floats, uint8_t out[REGISTERS_MOST])
{
    memset(out, 0, REGISTERS_MOST);
    return transfer((struct tracer_registers *)(uintptr_t)r, (uint8_t *)(uintptr_t)floats, out, true);
}

void registers_decode(const uint8_t from[REGISTERS_MOST], struct tracer_registers *r, uint8_t *floats)
{
    transfer(r, floats, (uint8_t *)(uintptr_t)from, false);
}
