#include "util/text.h"

#include <stdlib.h>
#include <string.h>

#include "lib/check.h"

static void sizes(void **state)
{
    (void)state;
    char t[TEXT_MAX];
    assert_string_equal(text_size(0, t, sizeof t), "0 bytes");
    assert_string_equal(text_size(1, t, sizeof t), "1 byte");
    assert_string_equal(text_size(1023, t, sizeof t), "1023 bytes");
    assert_string_equal(text_size(1024, t, sizeof t), "1.0 KiB");
    assert_string_equal(text_size(1048575, t, sizeof t), "1.0 MiB");
    assert_string_equal(text_size(UINT64_MAX, t, sizeof t), "16.0 EiB");
}

static void durations(void **state)
{
    (void)state;
    char t[TEXT_MAX];
    assert_string_equal(text_duration(0, t, sizeof t), "0 s");
    assert_string_equal(text_duration(890, t, sizeof t), "890 ns");
    assert_string_equal(text_duration(12300, t, sizeof t), "12.3 us");
    assert_string_equal(text_duration(4500000, t, sizeof t), "4.50 ms");
    assert_string_equal(text_duration(12345000000, t, sizeof t), "12.345 s");
    assert_string_equal(text_duration(184000000000, t, sizeof t), "3 min 04 s");
    assert_string_equal(text_duration(7500000000000, t, sizeof t), "2 h 05 min");
}

static void counts(void **state)
{
    (void)state;
    char t[TEXT_MAX];
    assert_string_equal(text_count(0, t, sizeof t), "0");
    assert_string_equal(text_count(999, t, sizeof t), "999");
    assert_string_equal(text_count(1000, t, sizeof t), "1,000");
    assert_string_equal(text_count(UINT64_MAX, t, sizeof t), "18,446,744,073,709,551,615");
}

static void quotes(void **state)
{
    (void)state;
    char t[32];
    assert_string_equal(text_quote("", 0, t, sizeof t), "\"\"");
    assert_string_equal(text_quote("a\"\n\0\xff", 5, t, sizeof t), "\"a\\\"\\n\\0\\xff\"");
    assert_string_equal(text_quote("0123456789", 10, t, 14), "\"0123456\"...");
    assert_string_equal(text_quote("x", 1, t, 1), "");
    assert_string_equal(text_quote("\xff\xff\xff", 3, t, 14), "\"\\xff\"...");
}

static void dumps(void **state)
{
    (void)state;
    char *text;
    size_t size;
    FILE *out = open_memstream(&text, &size);
    text_hexdump("0123456789abcdefg\n", 18, "  ", out);
    fclose(out);
    assert_string_equal(text, "  000000  30 31 32 33 34 35 36 37  38 39 61 62 63 64 65 66  0123456789abcdef\n"
                              "  000010  67 0a                                             g.\n");
    free(text);
}

static void words_of_a_shell(void **state)
{
    static const char *const words[][2] = {
        {"runs/a.drd", "runs/a.drd"}, {"n1@17", "n1@17"}, {"", "''"}, {"two words", "'two words'"}, {"it's", "'it'\\''s'"},
        {"$(id)", "'$(id)'"}, {"#tag", "'#tag'"}, {"n1#2", "n1#2"}, {"-o", "'-o'"}, {"a\033[31m", "'a?[31m'"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof words / sizeof *words; i++) {
        char *text;
        size_t size;
        FILE *out = open_memstream(&text, &size);
        text_shell(words[i][0], out);
        fclose(out);
        assert_string_equal(text, words[i][1]);
        free(text);
    }
}

static void members(void **state)
{
    (void)state;
    char t[TEXT_MAX];
    assert_string_equal(text_members(3, 121, t, sizeof t), "3 nodes and 121 other processes");
    assert_string_equal(text_members(1, 1, t, sizeof t), "1 node and 1 other process");
    assert_string_equal(text_members(3, 0, t, sizeof t), "3 nodes");
    assert_string_equal(text_members(0, 1, t, sizeof t), "1 process");
    assert_string_equal(text_members(0, 40, t, sizeof t), "40 processes");
}

static void ends(void **state)
{
    (void)state;
    char t[40];
    text_end(-1, t, sizeof t);
    assert_string_equal(t, "ends");
    text_end(3 << 8, t, sizeof t);
    assert_string_equal(t, "exits with status 3");
    text_end(9, t, sizeof t);
    assert_string_equal(t, "is killed by signal 9");
}

static void plain(void **state)
{
    (void)state;
    char *t = NULL;
    size_t size = 0;
    FILE *out = open_memstream(&t, &size);
    text_plain("n1\033[31m\n\177 x", out);
    fclose(out);
    assert_string_equal(t, "n1\\x1b[31m\\n\\x7f x");
    free(t);
}

static void visible(void **state)
{
    (void)state;
    static const struct {
        const char *text, *shown;
        size_t most, columns;
    } cases[] = {
        {"plain", "plain", 0, 5},
        {"\xe4\xb8\xad\xe6\x96\x87", "\xe4\xb8\xad\xe6\x96\x87", 0, 4},  /* two characters of two columns */
        {"e\xcc\x81", "e\xcc\x81", 0, 1},                                /* an accent that combines */
        {"a\xff", "a\\xff", 0, 5},                                       /* no UTF-8 */
        {"\xc2\x9b" "2J", "\\x9b2J", 0, 6},                              /* CSI in one character */
        {"\xe2\x80\xae" "abc", "\\u202eabc", 0, 9},                      /* right to left from here on */
        {"abcdefgh", "abcdefgh", 8, 8},
        {"abcdefghi", "abcde...", 8, 8},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        char *t = text_visible(cases[i].text, strlen(cases[i].text), cases[i].most);
        assert_string_equal(t, cases[i].shown);
        assert_int_equal(text_columns(t), cases[i].columns);
        free(t);
    }
}

static void signals(void **state)
{
    char out[TEXT_MAX];
    (void)state;
    assert_string_equal(text_signal(9, out, sizeof out), "SIGKILL");
    assert_string_equal(text_signal(40, out, sizeof out), "signal 40"); /* real-time signals have no names */
}

static void copies(void **state)
{
    char out[8], number[TEXT_MAX];
    (void)state;
    text_copy("n1", out, sizeof out);
    assert_string_equal(out, "n1");
    text_copy("127.0.0.1:8300", out, sizeof out);
    assert_string_equal(out, "127.0.0");
    text_number(0, number, sizeof number);
    assert_string_equal(number, "0");
    text_number(UINT64_MAX, number, sizeof number);
    assert_string_equal(number, "18446744073709551615");
    text_number(UINT64_MAX, out, sizeof out);
    assert_string_equal(out, "1844674");
}

static void escapes(void **state)
{
    (void)state;
    uint32_t code;
    char bytes[5] = "";
    assert_int_equal(text_code_unescape("\\ud83d\\ude00!", &code), 12);
    assert_int_equal(text_code_put(bytes, code), 4);
    assert_string_equal(bytes, "\xf0\x9f\x98\x80");
    assert_int_equal(text_code_unescape("\\u00E9f", &code), 6);
    assert_int_equal(code, 0xe9);
    assert_int_equal(text_code_unescape("\\U0010ffff", &code), 10);
    static const char *const wrong[] = {"", "\\u12", "\\u0000", "\\ud83d", "\\ude00\\ude00", "\\U00110000", "\\u+123"};
    for (size_t i = 0; i < sizeof wrong / sizeof *wrong; i++)
        assert_int_equal(text_code_unescape(wrong[i], &code), 0);
}

static void distances(void **state)
{
    (void)state;
    assert_int_equal(text_distance("Explain", "explain"), 0);
    assert_int_equal(text_distance("expalin", "explain"), 2);
    assert_int_equal(text_distance("", "log"), 3);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(sizes), cmocka_unit_test(durations), cmocka_unit_test(counts), cmocka_unit_test(members),
        cmocka_unit_test(quotes), cmocka_unit_test(dumps),
        cmocka_unit_test(words_of_a_shell), cmocka_unit_test(ends), cmocka_unit_test(signals), cmocka_unit_test(plain), cmocka_unit_test(visible), cmocka_unit_test(copies),
        cmocka_unit_test(escapes), cmocka_unit_test(distances),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
