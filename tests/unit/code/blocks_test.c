/* The control flow of small functions. Instruction N is at address START + N. */
#include "code/blocks.h"

#include <string.h>

#include "lib/check.h"

#define START 0x1000
#define TABLE 0x2000
#define PANIC 0x3000
#define MOST 10

static const int32_t distances[] = {START + 3 - TABLE, START + 4 - TABLE, START + 3 - TABLE, 0};

static size_t table_read(void *context, uint64_t address, void *to, size_t size)
{
    (void)context;
    if (address < TABLE || address + size > TABLE + sizeof distances)
        return 0;
    memcpy(to, (const char *)distances + (address - TABLE), size);
    return size;
}

static bool never_returns(void *context, uint64_t function)
{
    (void)context;
    return function == PANIC;
}

/* Each instruction has two characters: its kind, and its target. */
static struct insn insn_parse(const char *text, size_t number)
{
    static const char letters[] = ".bjcrla";
    static const uint8_t kinds[] = {INSN_OTHER, INSN_BRANCH, INSN_JUMP, INSN_CALL, INSN_RETURN, INSN_ADDRESS, INSN_ADD};
    struct insn insn = {.pc = START + number, .length = 1, .base = INSN_NO_REGISTER, .index = INSN_NO_REGISTER};
    insn.kind = kinds[strchr(letters, text[0]) - letters];
    if (text[1] == 'p') {
        insn.target = PANIC;
    } else if (text[1] == 't') { /* lea 1, TABLE; add 0, 1; jmp 0 */
        insn.displacement = text[0] == 'l' ? TABLE : 0;
        insn.operand[0] =
            (struct insn_operand){.place = INSN_REGISTER, .reg = text[0] == 'l', .is_written = text[0] != 'j'};
        insn.operand[1] = (struct insn_operand){.place = INSN_REGISTER, .reg = 1};
    } else if (text[1] == 'u') { /* lea 0, TABLE */
        insn.displacement = TABLE;
        insn.operand[0] = (struct insn_operand){.place = INSN_REGISTER, .is_written = true};
    } else if (text[1] != ' ') {
        insn.target = START + (uint64_t)(text[1] - '0');
    }
    return insn;
}

static struct blocks blocks_of(const char *text)
{
    struct insn insn[MOST];
    struct blocks b;
    const size_t count = strlen(text) / 2;
    for (size_t i = 0; i < count; i++)
        insn[i] = insn_parse(text + 2 * i, i);
    blocks_find(&b, insn, count, &(struct blocks_program){table_read, never_returns, NULL});
    return b;
}

/* `expected` has a character for each block: the first instruction of its join, '-' for none, or '!' if it is doomed.
 */
static void joins_check(const char *text, const char *expected)
{
    char found[MOST + 1] = "";
    struct blocks b = blocks_of(text);
    for (size_t i = 0; i < b.count; i++) {
        const uint32_t join = b.block[i].join;
        found[i] = b.block[i].is_doomed ? '!' : join == BLOCK_NONE ? '-' : (char)('0' + b.block[join].first);
    }
    blocks_fini(&b);
    assert_string_equal(found, expected);
}

static void ways_join(void **state)
{
    (void)state;
    joins_check("", "");
    joins_check("b3. j4. r ", "444-");
    joins_check("b2r r ", "---");
    joins_check("b3. j0r ", "30-");
    joins_check("b9r ", "--"); /* a conditional tail call */
}

static void a_check_guards_only_its_panic(void **state)
{
    (void)state;
    joins_check("b2cpr ", "2!-");
    joins_check("bpr ", "1-");
    joins_check("b3b4. r c ", "323-!"); /* Nothing follows the last call. */

    struct blocks b = blocks_of("b2. cp");
    assert_true(b.block[0].is_doomed);
    assert_int_equal(b.block[0].join, 2);
    blocks_fini(&b);
}

static void an_endless_loop_has_joins(void **state)
{
    (void)state;
    joins_check("b0j2b4. j1", "1-441");
    joins_check("j4b3. j4j1", "4334-"); /* Its head is at its end. */
}

static void a_table_gives_the_ways_of_a_jump(void **state)
{
    (void)state;
    struct blocks b = blocks_of("ltatjtj6j6. r ");
    assert_int_equal(b.block[0].nexts, 2);
    assert_int_equal(b.block[b.block[0].next[1]].first, 4);
    assert_int_equal(b.block[b.block[0].join].first, 6);
    blocks_fini(&b);
    joins_check("luatjtj6j6. r ", "6666-");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(ways_join),
        cmocka_unit_test(a_check_guards_only_its_panic),
        cmocka_unit_test(an_endless_loop_has_joins),
        cmocka_unit_test(a_table_gives_the_ways_of_a_jump),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
