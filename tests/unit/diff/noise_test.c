/* Which values count as noise, and which are hidden as secrets. */
#include "diff/noise.h"

#include <stdlib.h>
#include <string.h>

#include "diff/secrets.h"
#include "lib/check.h"
#include "util/alloc.h"

static void assert_masked(const struct noise *n, const char *text, enum noise_level level, const char *wanted)
{
    char *masked = noise_mask(n, text, level);
    assert_string_equal(masked, wanted);
    free(masked);
}

static void values_with_a_telling_form(void **unused)
{
    static const char *const cases[][2] = {
        {"/tmp/tmp.Qx81mZk0aB/n1", "/tmp/*/n1"},
        {"/tmp/tmpk_3x9wqa/db", "/tmp/*/db"},
        {"/tmp/cluster.MLIxto/n1", "/tmp/*/n1"},
        {"--id=0b0e7c2e-61f4-4c0e-9d53-3f6a1d2e9b10", "--id=*"},
        {"at 2026-03-01T10:11:12.345Z", "at *Z"},
        {"log-20260301-101112.txt", "log-*.txt"},
        {"since=1772359872 1772359872123456789", "since=* *"},
        {"member 91bc3c398fb3c146", "member *"},
        {"--cluster-token\nabc", "--cluster-token\n*"},
        {"job-18234", "job-*"},
        {"{\"requestId\": 88123, \"pid\": 7}", "{\"requestId\": *, \"pid\": *}"},
    };
    const struct noise n = {.run = {{.began = 1772359000}, {.began = 1772360000}}};
    (void)unused;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++)
        assert_masked(&n, cases[i][0], NOISE_SETTING, cases[i][1]);
    assert_masked(&n, "revision 18234 took 1.25 s on 127.0.0.1, 3 peers", NOISE_OUTPUT,
                  "revision * took * s on 127.0.0.1, 3 peers");
}

static void settings_stay(void **unused)
{
    static const char *const cases[] = {"--timeout 5000",    "--quota=2147483648",   "--id 2",         "-n5000",
                                        "--seed 1772359872", "127.0.0.1:23001",      "/tmp/slow.conf", "-Xmx2048m",
                                        "v3.4.23",           "TestSnapshotV2Restore"};
    const struct noise n = {.run = {{.began = 1772359000}, {.began = 1772360000}}};
    (void)unused;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++)
        assert_masked(&n, cases[i], NOISE_SETTING, cases[i]);
}

static void values_that_a_run_generated(void **unused)
{
    struct noise n = {.run = {{.directory = xstrdup("/ci/17")}, {.directory = xstrdup("/ci/18")}}};
    (void)unused;
    set_add(&n.run[0].names, map_key("raft-abcdef", 11));
    set_add(&n.run[1].pids, 4711);
    set_add(&n.run[1].assigned_ports, 41234);
    assert_masked(&n, "/ci/17/raft-abcdef.log 4711 41234 4712", NOISE_SETTING, "*/*.log * * 4712");

    set_add(&n.run[0].chosen_ports, 7101);
    set_add(&n.run[1].chosen_ports, 8101);
    assert_masked(&n, "7101 host:8102 9000", NOISE_SETTING, "* host:* 9000");
    for (int side = 0; side < 2; side++)
        set_add(&n.run[side].chosen_ports, 7102); /* With fixed ports, a port that changed is a difference. */
    assert_masked(&n, "7101 host:8101", NOISE_SETTING, "7101 host:8101");
    noise_fini(&n);
}

static void values_that_a_script_computed(void **unused)
{
    struct noise n = {0};
    (void)unused;
    noise_see_given(&n.run[0], "LIMIT=1234 NAME=x7k2p9");
    assert_masked(&n, "N=32630 C=OaGNXacr D=q8w7e6", NOISE_SETTING, "N=* C=* D=*");
    assert_masked(&n, "1234 x7k2p9 5000 4096 FastMode sha256 host:23001", NOISE_SETTING,
                  "1234 x7k2p9 5000 4096 FastMode sha256 host:23001");
    noise_fini(&n);
}

static void secrets_are_hidden(void **unused)
{
    static const char *const cases[][2] = {
        {"-H\nX-Job: made-up-value", "-H\nX-Job: ***"},
        {"cut at made-up-va", "cut at ***"},
        {"second line", "***"},
        {"--db-password\nhunter2\n--limit\n3", "--db-password\n***\n--limit\n3"},
        {"{\"apiKey\": \"abc\", \"limit\": 3}", "{\"apiKey\": \"***\", \"limit\": 3}"},
        {"URL=postgres://me:abc@db/x", "URL=postgres://***@db/x"},
        {"/home/dev/kv sync=true", "/home/dev/kv sync=true"},
        {"PATH=/usr/bin", "PATH=/usr/bin"},
    };
    struct secrets s = {0};
    (void)unused;
    secrets_see(&s, "CI_JOB_TOKEN=made-up-value");
    secrets_see(&s, "DEPLOY_KEY=first line\nsecond line");
    secrets_see(&s, "XAUTHORITY=/home/dev/.Xauthority");
    secrets_see(&s, "AUTH_ENABLED=true");
    secrets_see(&s, "PWD=/usr/bin");
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        char *hidden = secrets_hide(&s, cases[i][0]);
        assert_string_equal(hidden, cases[i][1]);
        free(hidden);
    }
    secrets_fini(&s);
}

static size_t count_lines(const char *text)
{
    size_t count = 0;
    for (; *text; text++)
        count += *text == '\n';
    return count;
}

/* A quotation takes line N of the hidden text for line N of the masked text. */
static void any_text_keeps_its_lines(void **unused)
{
    static const char *const pieces[] = {"\n",    "=",          ":",        " ",   "\"",   "/",   "-",
                                         ".",     "://",        "@",        "7",   "4711", "aBc", "id",
                                         "token", "2026-03-01", "10:11:12", "tmp", "\xff"};
    struct noise n = {.run = {{.directory = xstrdup("/7\n")}, {.directory = xstrdup("/id")}}};
    struct secrets s = {0};
    unsigned seed = 1;
    (void)unused;
    noise_see_given(&n.run[0], "4711");
    secrets_see(&s, "KEY=aBc7\n4711");
    for (int round = 0; round < 5000; round++) {
        char *text = xstrdup("");
        for (int i = rand_r(&seed) % 16; i > 0; i--) {
            char *longer = xasprintf("%s%s", text, pieces[(size_t)rand_r(&seed) % (sizeof pieces / sizeof *pieces)]);
            free(text);
            text = longer;
        }
        char *masked = noise_mask(&n, text, round % 2 ? NOISE_OUTPUT : NOISE_SETTING);
        char *hidden = secrets_hide(&s, text);
        assert_int_equal(count_lines(masked), count_lines(text));
        assert_int_equal(count_lines(hidden), count_lines(text));
        free(masked);
        free(hidden);
        free(text);
    }
    noise_fini(&n);
    secrets_fini(&s);
}

static void variables_that_drd_sets(void **unused)
{
    static const char *const cases[][2] = {
        {"GOFLAGS=-count=1", NULL},
        {"GOFLAGS=-count=1 -mod=mod", "GOFLAGS=-mod=mod"},
        {"GOFLAGS=-count=1 -parallel=8 -mod=mod", "GOFLAGS=-mod=mod"},
        {"GOFLAGS=-count=10", "GOFLAGS=-count=10"},
        {"ASAN_OPTIONS=detect_leaks=0", NULL},
        {"LSAN_OPTIONS=detect_leaks=0:verbosity=1", "LSAN_OPTIONS=verbosity=1"},
        {"OPENSSL_ia32cap=~0x4000000000000000", NULL},
        {"MODE=fast", "MODE=fast"},
    };
    (void)unused;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        char *given = noise_variable_as_given(cases[i][0]);
        assert_string_equal(given ? given : "", cases[i][1] ? cases[i][1] : "");
        free(given);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(values_with_a_telling_form),
        cmocka_unit_test(variables_that_drd_sets),
        cmocka_unit_test(settings_stay),
        cmocka_unit_test(values_that_a_run_generated),
        cmocka_unit_test(values_that_a_script_computed),
        cmocka_unit_test(secrets_are_hidden),
        cmocka_unit_test(any_text_keeps_its_lines),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
