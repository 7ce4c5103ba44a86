/* TLS records: cut anywhere, with padding and key updates, and damaged at random. cli/raft/tls.sh has real ones. */
#include "formats/tls.h"

#include <nettle/gcm.h>
#include <stdlib.h>
#include <string.h>

#include "lib/check.h"
#include "trace/splitmix.h"

#define GREETING "STARTTLS\r\n"
#define TEXT "first, second, third"

static const struct tls_key keys[] = {
    {.key = "not this one", .iv = "iv", .key_length = 32, .iv_length = 12},
    {.key = "nor this", .iv = "iv", .key_length = 16, .iv_length = 4},
    {.key = "handshake", .iv = "one", .key_length = 16, .iv_length = 12},
    {.key = "application", .iv = "two", .key_length = 16, .iv_length = 12},
    {.key = "updated", .iv = "three", .key_length = 16, .iv_length = 12},
};
#define KEYS (sizeof keys / sizeof *keys)

static const struct tls_key *candidate(void *count, size_t i)
{
    return i < *(size_t *)count ? &keys[i] : NULL;
}

/* `inner` ends with the type and the padding. */
static void seal(struct buffer *wire, size_t key, uint8_t number, const char *inner, size_t length)
{
    uint8_t record[100] = {23, 3, 3, 0, (uint8_t)(length + 16)};
    uint8_t nonce[12];
    struct gcm_aes128_ctx c;
    memcpy(nonce, keys[key].iv, sizeof nonce);
    nonce[11] ^= number;
    gcm_aes128_set_key(&c, keys[key].key);
    gcm_aes128_set_iv(&c, sizeof nonce, nonce);
    gcm_aes128_update(&c, 5, record);
    gcm_aes128_encrypt(&c, length, record + 5, (const uint8_t *)inner);
    gcm_aes128_digest(&c, 16, record + 5 + length);
    buffer_add(wire, record, 5 + length + 16);
}

/* The second hello answers a HelloRetryRequest. *updated is where the last key begins. */
static struct buffer wire_make(size_t *updated)
{
    static const uint8_t hello[] = {22, 3, 1, 0, 6, 1, 0, 0, 2, 3, 3};
    static const uint8_t change_cipher[] = {20, 3, 3, 0, 1, 1};
    struct buffer wire = {0};
    buffer_add(&wire, GREETING, strlen(GREETING));
    buffer_add(&wire, hello, sizeof hello);
    buffer_add(&wire, change_cipher, sizeof change_cipher);
    buffer_add(&wire, hello, sizeof hello);
    seal(&wire, 2, 0, "finished\26", 9);
    seal(&wire, 3, 0, "first, \27", 8);
    seal(&wire, 3, 1, "\27", 1);
    seal(&wire, 3, 2, "second, \27\0\0\0", 12);
    seal(&wire, 3, 3, "key update\26", 11);
    *updated = wire.length;
    seal(&wire, 4, 0, "third\27", 6);
    return wire;
}

static struct tls_stream feed(const struct buffer *wire, size_t step, size_t known)
{
    struct tls_stream s = {0};
    for (size_t at = 0; at < wire->length; at += step)
        tls_stream_feed(&s, wire->data + at, wire->length - at < step ? wire->length - at : step, candidate, &known);
    return s;
}

static void the_text_is_the_same_wherever_the_wire_is_cut(void **state)
{
    (void)state;
    size_t updated;
    struct buffer wire = wire_make(&updated);
    for (size_t step = 1; step <= wire.length; step++) {
        struct tls_stream s = feed(&wire, step, KEYS);
        assert_int_equal(s.state, TLS_RECORDS);
        assert_int_equal(s.plain.length, strlen(TEXT));
        assert_memory_equal(s.plain.data, TEXT, strlen(TEXT));
        assert_int_equal(tls_stream_plain_at(&s, strlen(GREETING)), 0);
        assert_int_equal(tls_stream_plain_at(&s, wire.length - 1), strlen("first, second, "));
        assert_int_equal(tls_stream_plain_at(&s, wire.length), strlen(TEXT));
        tls_stream_fini(&s);
    }
    free(wire.data);
}

static void a_missing_key_ends_the_text_at_its_record(void **state)
{
    (void)state;
    size_t updated;
    struct buffer wire = wire_make(&updated);
    struct tls_stream s = feed(&wire, 7, KEYS - 1);
    assert_int_equal(s.state, TLS_BROKEN);
    assert_int_equal(s.readable, updated);
    assert_int_equal(s.plain.length, strlen("first, second, "));
    tls_stream_fini(&s);
    free(wire.data);
}

static void a_connection_without_a_hello_is_given_up(void **state)
{
    (void)state;
    uint8_t bytes[2 * TLS_GREETING_MAX];
    struct tls_stream s = feed(&(struct buffer){memset(bytes, 22, sizeof bytes), sizeof bytes, 0}, 100, KEYS);
    assert_int_equal(s.state, TLS_FOREIGN);
    tls_stream_fini(&s);
}

static void damage_never_gives_wrong_text(void **state)
{
    (void)state;
    size_t updated;
    size_t shortened = 0;
    uint64_t seed = 1;
    struct buffer wire = wire_make(&updated);
    for (int round = 0; round < 3000; round++) {
        struct buffer damaged = {0};
        buffer_add(&damaged, wire.data, wire.length);
        for (int i = 0; i <= round % 3; i++) {
            const uint64_t random = splitmix_next(&seed);
            damaged.data[(random >> 8) % wire.length] = (uint8_t)(round % 2 ? random : random % 24);
        }
        struct tls_stream s = feed(&damaged, 1 + splitmix_next(&seed) % wire.length, KEYS);
        assert_true(s.plain.length <= strlen(TEXT) && s.readable <= s.fed);
        assert_true(!s.plain.length || memmem(TEXT, strlen(TEXT), s.plain.data, s.plain.length));
        shortened += s.plain.length < strlen(TEXT);
        tls_stream_fini(&s);
        free(damaged.data);
    }
    assert_true(shortened > 2000);
    free(wire.data);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_text_is_the_same_wherever_the_wire_is_cut),
        cmocka_unit_test(a_missing_key_ends_the_text_at_its_record),
        cmocka_unit_test(a_connection_without_a_hello_is_given_up),
        cmocka_unit_test(damage_never_gives_wrong_text),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
