/* Go's table of functions: one of each version, made here, and what is left of it when it is cut or twisted.
 * tests/cluster/etcd_rollback.sh reads a real one. */
#include "program/pclntab.h"

#include <stdlib.h>
#include <string.h>

#include "lib/check.h"

#define TEXT 0x401000u
#define TREES 0x500000u
#define SIZE 512

/* Values along main.main, 64 bytes long, as pairs of a change (twice its size, less one if it is down) and a number of bytes. From 16
 * to 32 stands a call of os.Sync that was put inline. */
static const uint8_t values[] = {
    0,                                  /* no table is at 0 */
    2, 4, 48, 60, 0,                    /* 1: the frame: 0, then 24 */
    2, 16, 2, 16, 1, 32, 0,             /* 6: the file: 0, 1, 0 */
    42, 8, 2, 8, 27, 16, 30, 32, 0,     /* 13: the line: 20, 21, 7, 22 */
    0, 16, 2, 16, 1, 32, 0,             /* 22: the call: none, 0, none */
    0x82, 0x80, 1, 64, 0,               /* 29: the frame of main.other: 8192 */
};
static const char names[] = "main.main\0main.other\0os.Sync", files[] = "main.go\0os/file.go";
enum { NAMES = 80, FILES = 120, UNITS = 144, VALUES = 160, INDEX = 200, RECORD = 64, RECORDS = 144 };

static void put(uint8_t *at, uint64_t value, size_t width)
{
    memcpy(at, &value, width);
}

static void put_header(uint8_t *t, enum pclntab_version version)
{
    static const uint32_t magic[] = { [PCLNTAB_1_16] = 0xfffffffa, 0xfffffff0, 0xfffffff1 };
    const uint64_t with_text[] = { 2, 2, TEXT, NAMES, UNITS, FILES, VALUES, INDEX }, without[] = { 2, 2, NAMES, UNITS, FILES, VALUES, INDEX };
    put(t, magic[version], 4);
    t[6] = 1;
    t[7] = 8;
    if (version == PCLNTAB_1_16)
        memcpy(t + 8, without, sizeof without);
    else
        memcpy(t + 8, with_text, sizeof with_text);
}

/* struct _func of the two functions, behind its entry. */
static void put_record(uint8_t *at, enum pclntab_version version, bool other)
{
    const uint32_t field[] = { other ? 10 : 0, 0, 0, other ? 29 : 1, other ? 0 : 6, other ? 0 : 13, 3, 0 };
    memcpy(at, field, sizeof field);
    at += sizeof field + (version == PCLNTAB_1_20 ? 4 : 0);
    at[1] = other ? 3 : 0;
    at[3] = other ? 0 : 4;
    put(at + 4 + 2 * 4, 22, 4); /* the third table: calls */
    if (version == PCLNTAB_1_16)
        put(at + 4 + 3 * 4 + 3 * 8, TREES + 0x40, 8);
    else
        put(at + 4 + 3 * 4 + 3 * 4, 0x40, 4);
}

static void make(uint8_t t[SIZE], enum pclntab_version version)
{
    size_t half = version == PCLNTAB_1_16 ? 8 : 4;
    memset(t, 0, SIZE);
    put_header(t, version);
    memcpy(t + NAMES, names, sizeof names);
    memcpy(t + FILES, files, sizeof files);
    put(t + UNITS + 4, 8, 4);
    memcpy(t + VALUES, values, sizeof values);
    for (size_t i = 0; i < 3; i++) {
        size_t record = RECORD + i * (RECORDS - RECORD);
        put(t + INDEX + 2 * i * half, (version == PCLNTAB_1_16 ? TEXT : 0) + 64 * i, half);
        if (i == 2)
            break;
        put(t + INDEX + (2 * i + 1) * half, record, half);
        put_record(t + INDEX + record + half, version, i == 1);
    }
}

static void expect(const struct pclntab *t, uint64_t offset, const char *file, unsigned line, int32_t frame)
{
    struct pclntab_function f;
    unsigned found = 0;
    assert_true(pclntab_find(t, TEXT + offset, &f));
    assert_string_equal(pclntab_name(t, &f), "main.main");
    assert_string_equal(pclntab_line(t, &f, TEXT + offset, &found), file);
    assert_int_equal(found, line);
    assert_int_equal(pclntab_frame(t, &f, TEXT + offset), frame);
}

static void places(void **state)
{
    (void)state;
    uint8_t bytes[SIZE];
    struct pclntab t;
    struct pclntab_function f;
    unsigned line;
    for (enum pclntab_version v = PCLNTAB_1_16; v <= PCLNTAB_1_20; v++) {
        make(bytes, v);
        assert_true(pclntab_open(&t, bytes, SIZE));
        expect(&t, 0, "main.go", 20, 0);
        expect(&t, 15, "main.go", 21, 24);
        expect(&t, 16, "os/file.go", 7, 24);
        expect(&t, 63, "main.go", 22, 24);
        assert_false(pclntab_find(&t, TEXT - 1, &f));
        assert_false(pclntab_find(&t, TEXT + 128, &f));
        assert_true(pclntab_find(&t, TEXT + 127, &f));
        assert_string_equal(pclntab_name(&t, &f), "main.other");
        assert_int_equal(pclntab_frame(&t, &f, TEXT + 127), 8192);
        assert_null(pclntab_line(&t, &f, TEXT + 127, &line));
        assert_true(pclntab_is_first(&t, &f) && pclntab_changes_stack(&t, &f));
    }
}

static void inlined(void **state)
{
    (void)state;
    uint8_t bytes[SIZE], record[PCLNTAB_CALL] = { 0 };
    struct pclntab t;
    struct pclntab_function f;
    for (enum pclntab_version v = PCLNTAB_1_16; v <= PCLNTAB_1_20; v++) {
        uint64_t pc = TEXT + 20;
        make(bytes, v);
        assert_true(pclntab_open(&t, bytes, SIZE) && pclntab_find(&t, pc, &f));
        uint64_t trees = v == PCLNTAB_1_16 ? 0 : TREES;
        assert_int_equal(pclntab_call(&t, &f, TEXT + 15, trees), 0);
        assert_int_equal(pclntab_call(&t, &f, pc, trees), TREES + 0x40);
        put(record + (v == PCLNTAB_1_20 ? 4 : 12), 21, 4);
        put(record + (v == PCLNTAB_1_20 ? 8 : 16), 15, 4);
        assert_string_equal(pclntab_called(&t, &f, record, &pc), "os.Sync");
        assert_int_equal(pc, TEXT + 15);
    }
}

static void lookups(void **state)
{
    (void)state;
    static const unsigned expected[][3] = { { 0, 8, 20 }, { 8, 16, 21 }, { 16, 32, 7 }, { 32, 64, 22 } };
    uint8_t bytes[SIZE];
    struct pclntab t;
    struct pclntab_function f;
    uint64_t address;
    for (enum pclntab_version v = PCLNTAB_1_16; v <= PCLNTAB_1_20; v++) {
        make(bytes, v);
        assert_true(pclntab_open(&t, bytes, SIZE));
        assert_false(pclntab_lookup(&t, "main.mai", &f));
        assert_true(pclntab_lookup(&t, "main.other", &f));
        assert_true(f.entry == TEXT + 64 && f.end == TEXT + 128);
        assert_false(pclntab_function_at(&t, 2, &f));
        assert_true(pclntab_function_at(&t, 0, &f));
        assert_int_equal(pclntab_body(&t, &f), TEXT + 4);

        struct pclntab_lines l = pclntab_lines(&t, &f);
        for (size_t i = 0; i < 4; i++) {
            assert_true(pclntab_lines_next(&t, &l));
            assert_true(l.start == TEXT + expected[i][0] && l.end == TEXT + expected[i][1] && l.line == expected[i][2]);
        }
        assert_false(pclntab_lines_next(&t, &l));

        assert_int_equal(pclntab_addresses(&t, "file.go", 7, &address, 1), 1);
        assert_int_equal(address, TEXT + 16);
        assert_int_equal(pclntab_addresses(&t, "main.go", 20, &address, 1), 1);
        assert_int_equal(address, TEXT + 4);
        assert_int_equal(pclntab_addresses(&t, "ile.go", 7, &address, 1), 0);
        assert_int_equal(pclntab_addresses(&t, "main.go", 7, &address, 1), 0);
    }
}

/* All that can be asked. */
static void ask(const uint8_t *bytes, size_t size)
{
    struct pclntab t;
    struct pclntab_function f;
    uint8_t record[PCLNTAB_CALL];
    memset(record, 0x55, sizeof record);
    if (!pclntab_open(&t, bytes, size))
        return;
    for (uint64_t pc = TEXT; pc < TEXT + 128; pc += 9) {
        unsigned line;
        uint64_t caller;
        if (!pclntab_find(&t, pc, &f))
            continue;
        const char *file = pclntab_line(&t, &f, pc, &line);
        assert_true(strlen(pclntab_name(&t, &f)) < size && (!file || strlen(file) < size));
        assert_true(strlen(pclntab_called(&t, &f, record, &caller)) < size);
        pclntab_frame(&t, &f, pc);
        pclntab_call(&t, &f, pc, TREES);
        pclntab_changes_stack(&t, &f);
        pclntab_body(&t, &f);
    }
    pclntab_lookup(&t, "main.other", &f);
    pclntab_addresses(&t, "main.go", 21, NULL, 0);
}

/* Nothing is read outside: the sanitizers watch. */
static void damaged(void **state)
{
    (void)state;
    static const uint8_t twist[] = { 0x01, 0x80, 0xff };
    uint8_t bytes[SIZE];
    for (enum pclntab_version v = PCLNTAB_1_16; v <= PCLNTAB_1_20; v++) {
        make(bytes, v);
        for (size_t size = 0; size <= SIZE; size++) {
            uint8_t *cut = malloc(size + !size);
            memcpy(cut, bytes, size);
            ask(cut, size);
            free(cut);
        }
        for (size_t i = 0; i < SIZE * sizeof twist; i++) {
            uint8_t *twisted = malloc(SIZE);
            memcpy(twisted, bytes, SIZE);
            twisted[i / sizeof twist] ^= twist[i % sizeof twist];
            ask(twisted, SIZE);
            free(twisted);
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(places), cmocka_unit_test(inlined), cmocka_unit_test(lookups), cmocka_unit_test(damaged),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
