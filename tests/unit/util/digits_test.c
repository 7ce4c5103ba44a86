#include "util/digits.h"

#include "lib/check.h"

static void hexadecimal_digits_come_in_pairs(void **state)
{
    (void)state;
    char text[8];
    uint8_t bytes[3];
    assert_ptr_equal(hex_write("\0\xab\x10", 3, text), text + 6);
    assert_string_equal(text, "00ab10");
    assert_int_equal(hex_read("00Ab1", bytes, sizeof bytes), 2);
    assert_memory_equal(bytes, "\0\xab", 2);
    assert_int_equal(hex_read("01020304", bytes, sizeof bytes), 3);
    assert_int_equal(hex_read("0x12", bytes, sizeof bytes), 0);
}

static void base64_is_padded(void **state)
{
    (void)state;
    char text[9];
    assert_string_equal(base64_write("raft", 4, text), "cmFmdA==");
    assert_string_equal(base64_write("", 0, text), "");
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(hexadecimal_digits_come_in_pairs),
                                       cmocka_unit_test(base64_is_padded)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
