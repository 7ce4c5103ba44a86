/* Which frames SOURCE shows first, and how it labels them. */
#include <stdlib.h>
#include <string.h>

#include "doc/draw.h"
#include "lib/check.h"
#include "sections/raft.h"
#include "verdict/verdict.h"

static char *source_text(enum replay_site site, const char *const *function, size_t count)
{
    static const struct verdict_style plain = {"", "", "", "", "", "", .width = 0};
    static struct verdict v;
    v = (struct verdict){.site = site, .frames = count};
    for (size_t i = 0; i < count; i++) {
        v.frame[i] = (struct replay_frame){.file = "/src/a.go", .line = (unsigned)i + 1, .object = "kv"};
        strcpy(v.frame[i].function, function[i]);
    }

    char *text = NULL;
    size_t size;
    FILE *out = open_memstream(&text, &size);
    struct doc d = {0};
    decision_source_section(&d, &v);
    doc_text(&d, &plain, out);
    doc_fini(&d);
    fclose(out);
    return text;
}

static const char *const stack[] = {
    "go.etcd.io/bbolt.(*Tx).Commit",
    "github.com/hashicorp/raft-boltdb.(*BoltStore).StoreLogs",
    "github.com/hashicorp/raft.(*Raft).appendEntries",
    "github.com/hashicorp/raft.(*Raft).run",
};

static void a_disk_write_begins_at_the_raft_library(void **state)
{
    (void)state;
    char *text = source_text(SITE_DISK_WRITE, stack, 4);
    assert_string_equal(text, "SOURCE     raft.(*Raft).appendEntries  a.go:3  <- raft.(*Raft).run\n"
                              "           This is the stack of the disk write. The bug may be elsewhere.\n");
    free(text);
}

static void the_storage_layer_is_second_best(void **state)
{
    (void)state;
    char *text = source_text(SITE_DISK_WRITE, stack, 2);
    assert_ptr_equal(strstr(text, "SOURCE     raft-boltdb.(*BoltStore).StoreLogs  a.go:2"), text);
    free(text);
}

static void a_mark_keeps_its_own_frame(void **state)
{
    (void)state;
    char *text = source_text(SITE_OTHER, stack, 3);
    assert_ptr_equal(strstr(text, "SOURCE     bbolt.(*Tx).Commit  a.go:1"), text);
    assert_null(strstr(text, "This is the stack"));
    free(text);
}

static void generic_functions_lose_their_shapes(void **state)
{
    (void)state;
    static const char *const name[][2] = {
        {"example.org/kv/server.(*queue[go.shape.*uint8]).pop", "server.(*queue[...]).pop"},
        {"example.org/kv.drain[go.shape.[]example.org/kv.entry,go.shape.int].func1", "kv.drain[...].func1"},
        {"kv.(*queue[...]).pop", "kv.(*queue[...]).pop"},
        {"kv.drain[go.shape.struct { Index uint64; Data []ui", "kv.drain[...]"},
    };
    for (size_t i = 0; i < sizeof name / sizeof *name; i++)
        assert_string_equal(verdict_go_name(name[i][0]).text, name[i][1]);

    const struct replay_frame cxx = {.function = "kv::Log::operator[]", .file = "/src/log.cc"};
    assert_string_equal(verdict_function_name(&cxx).text, "kv::Log::operator[]");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_disk_write_begins_at_the_raft_library),
        cmocka_unit_test(the_storage_layer_is_second_best),
        cmocka_unit_test(a_mark_keeps_its_own_frame),
        cmocka_unit_test(generic_functions_lose_their_shapes),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
