/* Both of Rust's manglings give a function one name. The symbols are from Rust 1.95 and 1.100. */
#include "program/rust.h"

#include <string.h>

#include "lib/check.h"

static const char *name_of(const char *symbol)
{
    static char name[256];
    assert_true(rust_name(symbol, name, sizeof name));
    return name;
}

static const char *plain_of(const char *name)
{
    static char plain[256];
    rust_name_plain(name, plain, sizeof plain);
    return plain;
}

static void v0_is_spelled_like_legacy(void **state)
{
    (void)state;
    static const struct {
        const char *symbol, *legacy;
    } rows[] = {
        {"_RINvCsl5F9gJGGYrM_5my_kv4freeINtB2_6ServerhEEB2_", "my_kv::free"},
        {"_RNvMs7_Csl5F9gJGGYrM_5my_kvNtB5_5Plain4step", "my_kv::Plain::step"},
        {"_RNCNCINvMs6_Csl5F9gJGGYrM_5my_kvINtBa_6ServerhE4stepReE00Ba_",
         "my_kv::Server<T>::step::{{closure}}::{{closure}}"},
        {"_RNvXCsl5F9gJGGYrM_5my_kvINtB2_6ServerhENtB2_4Node6commitB2_", "<my_kv::Server<T> as my_kv::Node>::commit"},
        {"_RNvXs3_Csl5F9gJGGYrM_5my_kvmNtB5_4Node6commit", "<u32 as my_kv::Node>::commit"},
        {"_RNvMs8_Csl5F9gJGGYrM_5my_kvDNtB5_5Node2EL_3ond", "<dyn my_kv::Node2>::ond"},
        {"_RNCNvYINtCsl5F9gJGGYrM_5my_kv6ServerhENtB7_4Node4dflt0B7_", "my_kv::Node::dflt::{{closure}}"},
        {"_RNvMs_NtCsl5F9gJGGYrM_5my_kv5otherINtB6_6ServerhE3farB6_", "my_kv::other::<impl my_kv::Server<T>>::far"},
        {"_RNvXs0_NtCsl5F9gJGGYrM_5my_kv5otherNtB7_5PlainNtNtCsiNekjdl96nZ_4core3fmt7Display3fmt",
         "my_kv::other::<impl core::fmt::Display for my_kv::Plain>::fmt"},
    };
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        assert_string_equal(name_of(rows[i].symbol), plain_of(rows[i].legacy));
        if (!strstr(rows[i].legacy, "<T>"))
            assert_string_equal(name_of(rows[i].symbol), rows[i].legacy);
    }
}

static void printed_names_lose_their_arguments(void **state)
{
    (void)state;
    assert_string_equal(plain_of("<kv::Node<fn() -> u8>>::step::<&str>::{closure#12}"), "kv::Node::step::{{closure}}");
    assert_string_equal(plain_of("<kv::Log<T> as core::convert::From<u8>>::from"),
                        "<kv::Log as core::convert::From>::from");
    assert_string_equal(plain_of("kv::Node<kv::Di"), "kv::Node");
    assert_string_equal(plain_of("<kv::Node as kv::{closure#1"), "<kv::Node as kv::{closure#1");
    assert_string_equal(plain_of(""), "");
}

static void other_symbols_are_refused(void **state)
{
    (void)state;
    char name[64];
    assert_false(rust_name("_ZN4raft6Server5grantEm", name, sizeof name));
    assert_false(rust_name("_Reset", name, sizeof name));
    assert_false(rust_name("_RNvMNtCs", name, sizeof name));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(v0_is_spelled_like_legacy),
        cmocka_unit_test(printed_names_lose_their_arguments),
        cmocka_unit_test(other_symbols_are_refused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
