/* The flags and configuration files that a user passes to etcd. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>
#include <unistd.h>

#include <cmocka.h>

#include "simulate/chance.h"
#include "util/temporary.h"
#include "util/text.h"
#include "workload/etcd/user_settings.h"

static struct user_settings u;
static struct drd_error e;

static bool file_read(const char *text)
{
    const int fd = temporary_descriptor();
    assert_int_equal(write(fd, text, strlen(text)), strlen(text));
    char path[TEXT_MAX];
    snprintf(path, sizeof path, "/proc/self/fd/%d", fd);
    user_settings_fini(&u);
    const bool is_read = user_settings_read(&u, (char *[]){"--config-file", path, NULL}, &e);
    close(fd);
    return is_read;
}

static void flags_have_three_forms(void **state)
{
    (void)state;
    assert_true(user_settings_read(&u, (char *[]){"--a=1", "-b", "2", "--c", "--a", "3", NULL}, &e));
    assert_false(u.is_file);
    assert_string_equal(user_setting(&u, "a"), "3");
    assert_string_equal(user_setting(&u, "b"), "2");
    assert_string_equal(user_setting(&u, "c"), "true");
    assert_null(user_setting(&u, "d"));
    user_settings_fini(&u);
    assert_false(user_settings_read(&u, (char *[]){"--config-file=x", "--a=1", NULL}, &e));
    assert_string_equal(e.message, "etcd ignores all flags beside --config-file; move them into x");
}

static void files_keep_their_nested_lines(void **state)
{
    (void)state;
    assert_true(file_read("---\r\n# c\r\n'name': \"a\" # d\r\ntls:\r\n  name: b\r\nlog-outputs:\r\n- stderr\r\n"));
    assert_int_equal(u.count, 3);
    assert_string_equal(user_setting(&u, "name"), "a");
    assert_string_equal(u.setting[1].lines, "tls:\n  name: b\n");
    assert_string_equal(u.setting[2].lines, "log-outputs:\n- stderr\n");

    assert_true(file_read("{\"unsafe-no-fsync\": true,\n \"log-outputs\": [\"stderr\"]}"));
    assert_string_equal(user_setting(&u, "unsafe-no-fsync"), "true");
    assert_string_equal(u.setting[1].lines, "log-outputs: [\"stderr\"]\n");

    assert_false(file_read("a: 1\nnonsense\n"));
    assert_true(text_ends(e.message, ":2: expected NAME: VALUE, or a file of valid JSON"));
}

static void any_text_is_read_or_refused(void **state)
{
    (void)state;
    static const char letters[] = "a: \n\n-#\"{}\t";
    struct chance c;
    chance_init(&c, 1, 0);
    for (int round = 0; round < 500; round++) {
        char text[24] = "";
        for (size_t i = chance_below(&c, sizeof text); i--;)
            text[i] = letters[chance_below(&c, sizeof letters - 1)];
        e.exit_code = 0;
        const bool is_read = file_read(text);
        assert_int_equal(is_read, !e.exit_code);
        for (size_t i = 0; i < u.count; i++)
            assert_true(text_ends(u.setting[i].lines, "\n"));
    }
    user_settings_fini(&u);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(flags_have_three_forms),
        cmocka_unit_test(files_keep_their_nested_lines),
        cmocka_unit_test(any_text_is_read_or_refused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
