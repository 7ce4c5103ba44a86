/* SHA-256 against the examples of FIPS 180-4's test vectors (NIST, "Secure Hash Standard" examples) and its own parts. */
#include <string.h>

#include "lib/check.h"
#include "util/sha256.h"

static void check_text(const char *text, const char *expected)
{
    uint8_t digest[SHA256_SIZE];
    char hex[SHA256_TEXT];
    sha256_of(text, strlen(text), digest);
    sha256_text(digest, hex);
    assert_string_equal(hex, expected);
}

static void known_answers(void **state)
{
    (void)state;
    check_text("", "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855");
    check_text("abc", "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad");
    check_text("abcdbcdecdefdefgefghfghighijhijkijkljklmklmnlmnomnopnopq",
               "248d6a61d20638b8e5c026930c3e6039a33ce45964ff2167f6ecedd419db06c1");
}

int main(void)
{
    const struct CMUnitTest tests[] = { cmocka_unit_test(known_answers) };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
