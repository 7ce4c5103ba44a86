/* What a report is made of: cleaned text and packed data. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <zlib.h>

#include "lib/check.h"
#include "page/html.h"

static void text_that_steers_becomes_visible(void **state)
{
    static const struct {
        const char *in, *out;
    } rows[] = {
        {"plain \"x=A\" <b>", "plain \"x=A\" <b>"}, {"tab\there", "tab\\x09here"}, {"\x1b[31m",
                                                                                    "\\x1b[31m"}, {"a\xff\xc0\xaf",
                                                                                          "a\\xff\\xc0\\xaf"},
        {"\xe2\x80\xaetxt", "\\u202etxt"}, {"\xe2\x81\xa6x\xe2\x81\xa9", "\\u2066x\\u2069"}, {"\xef\xbb\xbf",
                                                                                          "\\ufeff"}, {"\xc2\x85", "\\x85"},
        {"\xed\xa0\x80", "\\xed\\xa0\\x80"}, {"Grüße, 日本", "Grüße, 日本"}, {"\xf3\xa0\x80\x81", "\\ue0001"}, {"cut \xe2\x80",
                                                                                          "cut \\xe2\\x80"},
    };
    char out[256];
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        html_clean(rows[i].in, out, sizeof out);
        assert_string_equal(out, rows[i].out);
    }
    html_clean("\xe2\x80\xae\xe2\x80\xae", out, 8); /* cut between characters, never within what stands for one */
    assert_string_equal(out, "\\u202e");
}

static void markup_is_escaped(void **state)
{
    char *text = NULL;
    size_t size;
    FILE *out = open_memstream(&text, &size);
    (void)state;
    html_put(out, "</script><a href='x' title=\"y\">&\x1b");
    fclose(out);
    assert_string_equal(text, "&lt;/script&gt;&lt;a href=&#39;x&#39; title=&quot;y&quot;&gt;&amp;\\x1b");
    free(text);
}

static size_t base64_decode(const char *text, uint8_t *out)
{
    static const char digits[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
    size_t used = 0;
    for (; *text; text += 4) {
        uint32_t three = 0;
        size_t missing = (text[2] == '=') + (text[3] == '=');
        for (int i = 0; i < 4; i++)
            three = three << 6 | (text[i] == '=' ? 0 : (uint32_t)(strchr(digits, text[i]) - digits));
        for (size_t i = 0; i < 3 - missing; i++)
            out[used++] = (uint8_t)(three >> (16 - 8 * i));
    }
    return used;
}

static void what_is_packed_comes_back(void **state)
{
    (void)state;
    for (size_t length = 0; length < 5000; length = 3 * length + 1) {
        uint8_t *data = calloc(1, length + 1), *packed = malloc(2 * length + 100), *back = malloc(length + 1);
        char *text = NULL;
        size_t size;
        FILE *out = open_memstream(&text, &size);
        for (size_t i = 0; i < length; i++)
            data[i] = (uint8_t)(i * i >> 3);
        assert_true(html_pack(data, length, out));
        fclose(out);
        assert_int_equal(size % 4, 0);
        z_stream z = {.next_in = packed, .avail_in = (uInt)base64_decode(text, packed), .next_out = back,
                      .avail_out = (uInt)length + 1};
        assert_int_equal(inflateInit2(&z, 15 + 16), Z_OK);
        assert_int_equal(inflate(&z, Z_FINISH), Z_STREAM_END);
        assert_int_equal(z.total_out, length);
        assert_memory_equal(back, data, length);
        inflateEnd(&z);
        free(text);
        free(data);
        free(packed);
        free(back);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(text_that_steers_becomes_visible),
        cmocka_unit_test(markup_is_escaped),
        cmocka_unit_test(what_is_packed_comes_back),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
