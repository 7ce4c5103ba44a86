/* What is kept of the messages and stacks of Go and Java. */
#include "failure/passage.h"

#include <stdio.h>
#include <stdlib.h>

#include "lib/check.h"
#include "util/alloc.h"

#define GOROUTINE                                                                                                      \
    "goroutine 7 [chan receive]:\nsync.(*Once).Do(0x1)\n\t/go/src/sync/once.go:6 +0x1d\n"                              \
    "example.com/kv.(*Log).At.func2(...)\n    /ci/kv/log.go:5\ncreated by example.com/kv.Open in goroutine 1\n"        \
    "\t/ci/kv/log.go:9 +0x2\n"
#define JAVA "shop.LogTest.append -- Time elapsed: 3" JAVA_HEADING_END "\n"

static void a_message_ends_with_its_indentation(void **state)
{
    (void)state;
    struct failure f;
    failure_read_test(&f, "    a_test.go:3: the child said:\n        panic: no disk\n            b_test.go:4: nested\n"
                          "node.go:7: a log\n    build.c:8: of a compiler\n    a_test.go:9: second\n");
    assert_int_equal(f.passages, 2);
    assert_string_equal(passage_text(&f.passage[0]->text), "the child said:\npanic: no disk\nb_test.go:4: nested\n");
    assert_int_equal(f.passage[1]->at.line, 9);
    assert_null(failure_passage(&f, PASSAGE_GO_CRASH));
    failure_fini(&f);
}

static void a_message_may_follow_any_output(void **state)
{
    (void)state;
    static const char *const outputs[] = {"<?xml version=\"1.0\"?>\n<config>\n", "Error: dial failed\n",
                                          "Traceback (most recent call last):\n"};
    for (size_t i = 0; i < sizeof outputs / sizeof *outputs; i++) {
        struct failure f;
        char *text = xasprintf("=== RUN   TestA\n%s    a_test.go:3: no leader\n", outputs[i]);
        failure_read_test(&f, text);
        assert_int_equal(f.passages, 1);
        assert_string_equal(f.passage[0]->first, "no leader");
        failure_fini(&f);
        free(text);
    }
}

static void testify_has_labels(void **state)
{
    (void)state;
    struct failure f;
    char text[64];
    failure_read_test(
        &f, "    a_test.go:4: \n\tError Trace:\t/ci/aid.go:2\n\t\t/ci/a_test.go:4\n\tError:\n\t\tlists  differ\n"
            "\t\textra elements in list A:\n\t\t(string) \"n1\"\n\tTest: \tTestA\n\tMessages: \tafter\n"
            "\t\tthe restart\n");
    const struct passage *p = f.passage[0];
    assert_true(f.passages == 1 && p->is_of_testify && p->stack->frames == 2);
    assert_string_equal(p->stack->frame->site.file, "aid.go");
    assert_string_equal(passage_text(&p->remark), "after the restart ");
    passage_text_flatten(&p->text, text, sizeof text);
    assert_string_equal(text, "lists differ after the restart");
    failure_fini(&f);
}

static void a_crash_has_its_goroutines(void **state)
{
    (void)state;
    struct failure f;
    failure_read_test(&f, "fatal error: concurrent map writes\nfatal error: concurrent map writes\n"
                          "    a_test.go:3: of another test\n\n" GOROUTINE "\n" GOROUTINE);
    const struct passage *p = failure_passage(&f, PASSAGE_GO_CRASH);
    assert_true(f.passages == 2 && p->stacks == 2 && p->stack->frames == 2);
    assert_true(p->stack->frame[0].is_library && !p->stack->frame[1].is_library);
    assert_string_equal(p->stack->frame[1].site.function, "At");
    assert_string_equal(p->creators.word[0], "Open");
    failure_fini(&f);

    failure_read_test(&f, "PASSgoleak: found unexpected goroutines:\n" GOROUTINE);
    assert_int_equal(failure_passage(&f, PASSAGE_GO_LEAK)->creators.count, 1);
    failure_fini(&f);
}

static void an_exception_has_its_causes(void **state)
{
    (void)state;
    struct failure f;
    failure_read_test(
        &f, "java.io.IOException: only logged\n\tat shop.Log.open(Log.java:1)\n" JAVA
            "shop.Full: two\n  lines\n\tat java.lang.Thread.sleep(Native Method)\n\tat shop.Log.add(Log.java:7)\n"
            "Caused by: shop.Disk: other\nlines\n\tat shop.Disk.put(Disk.java:2)\n\t... 2 more\n"
            "a log\n\tat shop.Log.open(Log.java:1)\n");
    const struct passage *p = f.passage[0];
    assert_true(f.passages == 1 && p->stacks == 2 && p->stack[0].frames == 2 && p->stack[1].frames == 1);
    assert_string_equal(p->first, "shop.Full");
    assert_string_equal(passage_text(&p->text), "shop.Full: two lines ");
    assert_false(p->is_assertion || p->lacks_message);
    failure_fini(&f);

    failure_read_test(&f, JAVA "    java.lang.AssertionError at Unsafe.java:-2\n");
    assert_true(f.passages == 1 && f.passage[0]->is_assertion && f.passage[0]->lacks_message);
    failure_fini(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_message_ends_with_its_indentation),
        cmocka_unit_test(a_message_may_follow_any_output),
        cmocka_unit_test(testify_has_labels),
        cmocka_unit_test(a_crash_has_its_goroutines),
        cmocka_unit_test(an_exception_has_its_causes),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
