#include "util/secret.h"

#include <stdlib.h>
#include <string.h>

#include "lib/check.h"
#include "util/alloc.h"

#define BASE64 "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/"

/* The expected texts leave out base64, and a value that several rules find. */
static void found_print(void *text, const struct secret *s)
{
    char **found = text;
    char *one = xasprintf("<%.*s>", (int)s->length, s->value);
    assert_memory_not_equal(s->value, s->placeholder, s->length);
    const bool is_encoded = strspn(one + 1, BASE64) == s->length;
    if (!is_encoded && !strstr(*found, one)) {
        char *all = xasprintf("%s%s", *found, one);
        free(*found);
        *found = all;
    }
    free(one);
}

static void assert_finds(const char *variable, const char *wanted)
{
    char *found = xstrdup("");
    secrets_find(variable, strlen(variable), false, found_print, &found);
    assert_string_equal(found, wanted);
    free(found);
}

static void names(void **state)
{
    (void)state;
    assert_finds("API_TOKEN=made-up-4711", "<made-up-4711>");
    assert_finds("API_TOKEN=short", "");
    assert_finds("TOKEN_FILE=/run/secrets/token", "");
    assert_finds("SSH_KEY=line one\n\"two\"", "<line one\n\"two\"><line one\\n\\\"two\\\">");
}

static void urls(void **state)
{
    (void)state;
    assert_finds("DATABASE_URL=postgres://app:made-up-pw@db/app", "<made-up-pw>");
    assert_finds("A=redis://:made-up-pw@db:6379", "<made-up-pw>");
    assert_finds("A=amqp://app:made@up%2Fpw@db/", "<made@up%2Fpw><made@up/pw>");
    assert_finds("A=amqp://app:brief@db/", "<://app:brief@>");
    assert_finds("A=nats://a:first-made-up@n1,nats://a:second-made-up@n2", "<first-made-up><second-made-up>");
    assert_finds("A=https://made-up-token-0123456789@git.example/r", "<made-up-token-0123456789>");
    assert_finds("A=jdbc:postgresql://db/app?user=application&password=made-up-pw&ssl=true", "<made-up-pw>");
    assert_finds("DSN=mysql://a:made-up-pw@db", "<mysql://a:made-up-pw@db><made-up-pw>");

    assert_finds("A=postgres://postgres:postgres@localhost/test?sslkey=/etc/client.key", "");
    assert_finds("A=ssh://git@git.example:2222/team/project", "");
    assert_finds("A=https://registry.example:8443/@scope/package", "");
    assert_finds("A=://", "");
    assert_finds("A=x://:@?", "");
}

static void settings(void **state)
{
    (void)state;
    assert_finds("MYSQL_PWD=made-up-pw", "<made-up-pw>");
    assert_finds("A=Server=db;Pwd=made;up,pw;User Id=app", "<made;up,pw>");
    assert_finds("A=db:6379,password=made-up-pw,ssl=true", "<made-up-pw>");
    assert_finds("A={\n  \"job\": \"build-and-test\",\n  \"token\": \"made-up-1\"\n}", "<made-up-1>");
    assert_finds("GIT_CONFIG_VALUE_0=AUTHORIZATION: basic bWU6bWFkZS11cC1wdw==", "<bWU6bWFkZS11cC1wdw==><made-up-pw>");

    assert_finds("PWD=/Users/Ann/project", "");
    assert_finds("OLDPWD=/Users/Ann/project", "");
    assert_finds("A=token: rename the field", "");
    assert_finds("A=password=${DB_PASSWORD} key=users/0123456789abcdef", "");
    assert_finds("A=\"token\":\\", "");
    assert_finds("A=authorization:", "");
}

static void remember(void *context, const struct secret *s)
{
    (void)context;
    secret_remember(s);
}

/* Writes `text` in pieces of every size, and expects `wanted`, in which '*' stands for any other byte. */
static void assert_streams(const char *text, const char *wanted)
{
    const size_t length = strlen(text);
    for (size_t piece = 1; piece <= length; piece++) {
        char *got = NULL;
        size_t size;
        FILE *out = secret_stream(xopen_memstream(&got, &size));
        for (size_t at = 0; at < length; at += piece) {
            fwrite(text + at, 1, piece < length - at ? piece : length - at, out);
            fflush(out);
        }
        assert_int_equal(fclose(out), 0);
        assert_int_equal(size, length);
        for (size_t i = 0; i < length; i++)
            assert_true(wanted[i] == '*' ? got[i] != text[i] : got[i] == wanted[i]);
        free(got);
    }
}

static void streams(void **state)
{
    (void)state;
    static const char *const variables[] = {"A_TOKEN=ooh-ooh-oops", "B_TOKEN=put-ooh-ooh-oops-in", "C_KEY=it's-mighty",
                                            "D_KEY=spoon-spoons", "E_KEY=10000000"};
    for (size_t i = 0; i < sizeof variables / sizeof *variables; i++)
        secrets_find(variables[i], strlen(variables[i]), false, remember, NULL);

    assert_streams("ooh-ooh-ooh-oops, ooh", "ooh-************, ooh");
    assert_streams("put-ooh-ooh-oops-in put-ooh-ooh-oops", "******************* put-************");
    assert_streams("-- 'it'\\''s-mighty'\n", "-- '**************'\n");
    assert_streams("spoon-spoons.", "************."); /* It ends as it begins. */
    assert_streams("\"ns\":100000000", "\"ns\":100000000");
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(names), cmocka_unit_test(urls), cmocka_unit_test(settings),
                                       cmocka_unit_test(streams)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
