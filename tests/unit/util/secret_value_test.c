/* Which names and values DRD hides, and which it must show. */
#include <setjmp.h>
#include <stdarg.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "util/secret.h"
#include "util/secret_value.h"

static void names_count_in_any_spelling(void **unused)
{
    static const char *const secret[] = {"signingKey", "ACCESS_KEY", "accesskey", "x-api-key", "APIKey", "tls.key",
                                         "m_passwd",   "dbPass",     "DBPass2",   "pass_word", "JWT",    NULL};
    static const char *const ordinary[] = {"key",        "Keys",   "lastKey",  "keyStore", "passed",
                                           "bypass_wal", "author", "sessions", "",         NULL};
    (void)unused;
    for (const char *const *name = secret; *name; name++)
        assert_true(secret_is_name(*name, strlen(*name)) && secret_is_setting(*name, strlen(*name)));
    for (const char *const *name = ordinary; *name; name++)
        assert_false(secret_is_name(*name, strlen(*name)));
    assert_true(secret_is_setting("key", 3));
    assert_false(secret_is_setting("PWD", 3));
    assert_true(secret_is_setting("SESSION_ID", 10));
    assert_false(secret_is_setting("maxSessionTimeout", 17));
}

static void values_keep_their_structure(void **unused)
{
    static const char *const cases[][3] = {
        {"n.password", "= \"x\"", "= (masked)"},
        {"n.password", "\"\"", "\"\""},
        {"n.password", "\"cut sho", "(masked)"},
        {"n.password[1]", "114", "(masked)"},
        {"n.creds[0].user", "\"ann\"", "(masked)"},
        {"root.key", "\"a\"", "\"a\""},
        {"n.token", "7", "7"},
        {"n.token", "73519004", "(masked)"},
        {"n", "{creds:{a:\"} \\\"\" b:[\"x\"] ok:true} key:\"k\"}",
         "{creds:{a:(masked) b:[(masked)] ok:true} key:\"k\"}"},
        {"n", "{aesKey:[1 2 ...] next:[1 2]}", "{aesKey:(masked) next:[1 2]}"},
        {"n", "{secret:Some(\"x\") key:\"k\"}", "{secret:Some((masked)) key:\"k\"}"},
        {"n", "[\"api.key\"] = \"x\", [\"a\"] = \"y\"", "[\"api.key\"] = (masked), [\"a\"] = \"y\""},
        {"n", "{'pwd': 'x', 'a': 'y'}", "{'pwd': (masked), 'a': 'y'}"},
        {"tokens", "+ \"ann\":1 \"0123456789abcdef\":2", "+ \"ann\":1 (masked):2"},
        {"n", "\"user=a password=b c\"", "\"user=a password=***\""},
        {"n", "\"{\\\"pwd\\\":1}\"", "\"{\\\"pwd\\\":**\""},
        {"n", "\"bad token: expired\"", "\"bad token: expired\""},
        {"n", "\"redis://u:abcd@h\"", "\"redis://u:MASK@h\""},
        {"n", "\"<DEFGHIJKLM>\"", "\"<MASK0000xx>\""},
        {"n", "[66 67 68 69 70 71 72 73 ...]", "(masked)"},
        {"n", "\"127.0.0.1:9000\"", "\"127.0.0.1:9000\""},
    };
    (void)unused;
    secret_remember(&(struct secret){"A_TOKEN", "ABCDEFGHIJKLMNOP", "MASK0000xxxxxxxx", 16});
    secret_remember(&(struct secret){"AUTH_URL", "http://127.0.0.1:80", "MASK0001xxxxxxxxxxx", 19});
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        char *shown = secret_value_shown(cases[i][0], cases[i][1]);
        char *again = secret_value_shown(cases[i][0], shown);
        assert_string_equal(shown, cases[i][2]);
        assert_string_equal(again, shown); /* Stored values pass the rule twice. */
        free(shown);
        free(again);
    }
}

/* A value may be cut anywhere, and the sanitizer sees a read behind its end. */
static void no_beginning_of_a_value_shows_a_secret(void **unused)
{
    static const char value[] = "{a:[1 2] creds:map[\"k\":{b:\"Z\\\"Z\"}] c:\"pwd=Z\"}";
    (void)unused;
    for (size_t length = 0; length < sizeof value; length++) {
        char *cut = strndup(value, length);
        char *shown = secret_value_shown("n", cut);
        assert_null(strchr(shown, 'Z'));
        free(shown);
        free(cut);
    }
}

static void a_secret_is_noticed_anywhere_in_a_text(void **unused)
{
    static const char *const doubtful[] = {"set user=ann password=ZZZZ", "{\"apiKey\":\"ZZZZ\"}", "db://ann:ZZZZ@host"};
    static const char harmless[] = "set user=ann key=7 token:7";
    (void)unused;
    for (size_t i = 0; i < sizeof doubtful / sizeof *doubtful; i++)
        assert_true(secret_may_be_in(doubtful[i], strlen(doubtful[i])));
    assert_false(secret_may_be_in(harmless, strlen(harmless)));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(names_count_in_any_spelling),
        cmocka_unit_test(values_keep_their_structure),
        cmocka_unit_test(no_beginning_of_a_value_shows_a_secret),
        cmocka_unit_test(a_secret_is_noticed_anywhere_in_a_text),
    };
    clearenv();
    return cmocka_run_group_tests(tests, NULL, NULL);
}
