/* Which lines of a Go test log and which fail it, by its source as the go command read it. */
#include "failure/go_source.h"

#include <stdlib.h>
#include <string.h>

#include "lib/check.h"
#include "trace/numbers.h"

static const char source[] = "package kv\n"
                             "func TestA(t *testing.T) {\n"
                             "\tt.Log(\"up\", err.Error())\n"
                             "\tt.Fatalf(\"%v\", fmt.Errorf(\"x\"))\n"
                             "\tlog.Fatal(\"no call of a test\")\n"
                             "\tt.Cleanup(func() { t.Log(1); t.Error(2) })\n"
                             "\trequire.NoError(t, err)\n"
                             "\tretry(t) // t.Fatal(err)\n"
                             "}\n";

static const char helpers[] =
    "func retry(t *testing.T) { t.Helper(); t.Log(\"failed\"); t.Errorf(\"%v is left\", x) }\n";

static struct trace_bytes bytes_of(const char *text, size_t length)
{
    return (struct trace_bytes){.data = (const uint8_t *)text, .length = length};
}

/* In pieces of `piece` bytes. */
static void read_file(struct go_source *g, const char *path, const char *text, size_t piece)
{
    struct trace_event open = {.code = SYS_openat, .call = SYS_openat, .result = 7, .complete = true};
    open.input[1] = bytes_of(path, strlen(path));
    go_source_see(g, &open);
    for (size_t at = 0; at < strlen(text); at += piece) {
        size_t rest = strlen(text) - at;
        struct trace_event read = {.code = SYS_read, .call = SYS_read, .argument = {7}, .complete = true};
        read.output[1] = bytes_of(text + at, rest < piece ? rest : piece);
        go_source_see(g, &read);
    }
    go_source_see(g, &(struct trace_event){.code = SYS_read, .call = SYS_read, .argument = {7}, .complete = true});
    const struct trace_event close = {.code = SYS_close, .call = SYS_close, .argument = {7}, .complete = true};
    go_source_see(g, &close);
}

static enum go_role role_at(struct go_source *g, const char *file, unsigned line, const char *text)
{
    return go_source_role(g, &(struct go_line){file, line, text, ROLE_UNKNOWN});
}

static void roles_check(struct go_source *g)
{
    assert_int_equal(role_at(g, "kv_test.go", 3, "up EOF"), ROLE_LOG);
    assert_int_equal(role_at(g, "/home/dev/kv/kv_test.go", 4, "x"), ROLE_FAILURE); /* go test -fullpath */
    assert_int_equal(role_at(g, "kv_test.go", 5, "no call of a test"), ROLE_UNKNOWN);
    assert_int_equal(role_at(g, "kv_test.go", 6, "1"), ROLE_UNKNOWN);
    assert_int_equal(role_at(g, "kv_test.go", 7, ""), ROLE_MAY_FAIL);
    assert_int_equal(role_at(g, "kv_test.go", 8, "failed"), ROLE_LOG);
    assert_int_equal(role_at(g, "kv_test.go", 8, "n1 is left"), ROLE_FAILURE);
    assert_int_equal(role_at(g, "kv_test.go", 8, "the first line of a value"), ROLE_FAILURE);
    assert_int_equal(role_at(g, "ring_test.go", 3, "up"), ROLE_UNKNOWN);
    assert_int_equal(go_source_former_role(g, &(struct go_line){"kv_test.go", 8, .text = "failed"}), ROLE_FAILURE);
}

static void lines(void **state)
{
    (void)state;
    for (size_t piece = 1; piece < 40; piece += 13) {
        struct go_source *g = go_source_create(NULL);
        read_file(g, "/home/dev/kv/kv_test.go", source, piece);
        read_file(g, "/home/dev/kv/aid.go", helpers, piece);
        roles_check(g);

        char *saved = go_source_save(g);
        struct go_source *elsewhere = go_source_create(NULL);
        go_source_load(elsewhere, saved);
        roles_check(elsewhere);
        go_source_destroy(elsewhere);
        go_source_destroy(g);
        free(saved);
    }
}

/* Packages may have files of one name. */
static void same_name(void **state)
{
    (void)state;
    struct go_source *g = go_source_create(NULL);
    read_file(g, "/home/dev/a/main_test.go", "\tt.Log(1)\n", 99);
    read_file(g, "/home/dev/b/main_test.go", "\tt.Error(1)\n", 99);
    assert_int_equal(role_at(g, "main_test.go", 1, "1"), ROLE_UNKNOWN);
    assert_int_equal(role_at(g, "/home/dev/b/main_test.go", 1, "1"), ROLE_FAILURE);
    go_source_destroy(g);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(lines), cmocka_unit_test(same_name)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
