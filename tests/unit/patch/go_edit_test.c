#include "patch/go_edit.h"

#include <stdlib.h>

#include "lib/check.h"
#include "patch/go_recipe.h"
#include "patch/unified.h"
#include "patch/variants.h"
#include "util/alloc.h"
#include "util/text.h"
#include "util/units.h"

#define LATE (SITE_BIT(SITE_AFTER) | SITE_BIT(SITE_RETURN))

static unsigned kinds = ~LATE; /* of the sites that get a call */

/* `wanted` is a body in which "@" stands for each call that is added for the line with "//!". NULL: there is no site.
 */
static void edit_check(const char *body, const char *wanted)
{
    char *text = xasprintf("package p\n\n%s\n", body);
    unsigned line = 1;
    for (const char *at = text; !text_starts(at, "//!"); at++)
        line += *at == '\n';
    struct go_sites sites;
    assert_int_equal(go_sites_find(&sites, text, line), wanted != NULL);

    char *edited = go_edit_exact(&sites, &(struct variant){sites.kinds & kinds, 1, 1, 20});
    char *call = xasprintf("drdPause%u()", line);
    for (char *at; (at = strstr(edited, call));) {
        *at = '@';
        memmove(at + 1, at + strlen(call), strlen(at + strlen(call)) + 1);
    }
    *strstr(edited, "\n\nvar drdVisits") = '\0';
    assert_string_equal(strstr(edited, "\n\n") + 2, wanted ? wanted : body);
    free(call);
    free(edited);
    go_sites_fini(&sites);
    free(text);
}

/* For a body that only grows: the same, with the additions between the signs '$'. */
static void additions_check(const char *marked)
{
    char *body = xcalloc(strlen(marked) + 1, 1);
    char *wanted = xcalloc(strlen(marked) + 1, 1);
    bool is_added = false;
    for (const char *at = marked; *at; at++) {
        is_added ^= *at == '$';
        if (*at != '$')
            wanted[strlen(wanted)] = *at;
        if (*at != '$' && !is_added)
            body[strlen(body)] = *at;
    }
    edit_check(body, wanted);
    free(body);
    free(wanted);
}

static void a_statement_gets_the_call_before_its_first_line(void **state)
{
    (void)state;
    additions_check("func f() {\n\ta()\n\t$@; $b() //!\n}");
    additions_check("func f() {\n\t$@; $x := T{\n\t\tA: 1,\n\t\tB: g(), //!\n\t}\n}");
    additions_check("func f() {\n\t$@; $if a() &&\n\t\tb() { //!\n\t\tc()\n\t}\n}");
    additions_check("func f() {\n\t$@; $x := a.\n\t\tB() //!\n}");
    additions_check("var f = g(func() int {\n\t$@; $return 1 //!\n})");
    additions_check("func f() {\nagain:\n\t$@; $a() //!\n\tgoto again\n}");
}

static void strings_comments_and_types_are_no_blocks(void **state)
{
    (void)state;
    additions_check("func f() {\n\ta(\"}\\\"\", '}', '\\'', `{\n\\`) /* {\n*/ // }\n\t$@; $b() //!\n}");
    additions_check("func f() chan struct{} {\n\t$@; $return nil //!\n}");
    additions_check("func f() {\n\t$@; $all := []func(){\n\t\ta(), //!\n\t}\n}");
    additions_check("func f() {\n\tfor _, x := range []struct{ a int }{{1}} {\n\t\t$@; $b(x) //!\n\t}\n}");
    additions_check("func f() {\n\tif x := []int{1}; g(x) {\n\t\t$@; $b(x) //!\n\t}\n}");
    edit_check("var x = g() //!", NULL);
    edit_check("func f() {\n\ta()\n\t//!\n}", NULL);
}

static void a_header_has_its_own_sites(void **state)
{
    (void)state;
    additions_check("func f() {\n\t$@; $select {\n\tcase <-a:\n\tcase x := <-b[1:][0]:$ @;$ //!\n\t\tc(x)\n\t}\n}");
    additions_check("func f() {\n\tswitch {\n\tdefault:\n\t\t$@; $c() //!\n\t}\n}");
    additions_check("func f() {\n$@; $all:\n\tfor x := range c {$ @;$ //!\n\t\tcontinue all\n\t$@; $}\n}");
    additions_check("func f() {\n\t$@; $for a() {$ @;$ b() $; @; $} //!\n}");
    additions_check("func f() {\n\tif a {\n\t} else ${ @; $if x := g(); x { //!\n\t} else {\n\t}$ }$\n}");
}

static void a_function_has_an_entry_and_an_exit(void **state)
{
    (void)state;
    additions_check("func (s *S[T]) f(a func()) (n int) {$ @;$ //!\n\treturn 1\n}");
    additions_check("func f() {\n\t$@; $t.Cleanup(func() {$ @;$ a() }) //!\n}");
    additions_check("func f() {\n\t$@; $go func() {$ @;$ //!\n\t\ta()\n\t}()\n}");
    additions_check("func (s S) f() {\n\tdefer a()\n$@; $} //!");
    edit_check("func (s S) f() (n int) {\n\treturn 1\n} //!", NULL);
    additions_check("func f() {\n\t$@; $defer wg.Done()$; defer @$ //!\n}");
}

static void a_go_statement_still_evaluates_its_operands_at_once(void **state)
{
    (void)state;
    edit_check("func f() {\n\tgo s.run(i, nil, -1, g(a, b), rest...) //!\n}",
               "func f() {\n\t@; { drd0 := s.run; drd1 := i; drd4 := g(a, b); drd5 := rest; "
               "go func() { @; drd0(drd1, nil, -1, drd4, drd5...) }() } //!\n}");
    edit_check("func f() {\n\tgo close(c) //!\n}",
               "func f() {\n\t@; { drd1 := c; go func() { @; close(drd1) }() } //!\n}");
}

static void the_end_of_a_call_has_a_site_if_the_function_stays_valid(void **state)
{
    (void)state;
    kinds = LATE;
    additions_check("func f() {\n\tx := g( //!\n\t\t1)$; @$\n}");
    additions_check("func f() {\n\tif err := g(); err != nil { //!\n\t\treturn\n\t}$; @$\n}");
    additions_check("func f() int {\n\t$defer @; $return g() //!\n}");
    additions_check("func f() int {\n\tpanic(g()) //!\n}");
    additions_check("func f() int {\n\tif g() { //!\n\t\treturn 1\n\t} else {\n\t\treturn 2\n\t}\n}");
    kinds = ~LATE;
}

static void a_diff_keeps_line_ends(void **state)
{
    (void)state;
    static const char before[] = "package p // x\r\nfunc f() {\r\n\ta()\r\n}";
    struct go_sites sites;
    char *diff = NULL;
    size_t size;
    assert_true(go_sites_find(&sites, before, 3));
    char *after = go_edit_exact(&sites, &(struct variant){SITE_BIT(SITE_BEFORE), 2, 4, 20});
    FILE *out = xopen_memstream(&diff, &size);
    unified_print("a b/p.go", before, after, out);
    fclose(out);
    assert_non_null(strstr(diff, "\n+++ \"b/a b/p.go\"\n@@ -1,4 +1,13 @@\n-package p // x\r\n+package p; import ("));
    assert_non_null(strstr(diff, "\n+\tdrdPause3(); a()\r\n-}\n\\ No newline at end of file\n+}\r\n+\r\n+var "));
    assert_non_null(strstr(diff, "visit >= 2 && visit <= 4 {\r\n"));
    free(diff);
    free(after);
    go_sites_fini(&sites);
}

static void variants_stay_near_the_visit(void **state)
{
    (void)state;
    struct variant v[VARIANTS_MOST];
    struct variant_origin from = {SITE_BIT(SITE_BEFORE), 3000, false, false, 400 * MILLISECOND, 30 * MILLISECOND};
    const size_t count = variants_list(&from, v);
    assert_memory_equal(v, (&(struct variant){SITE_BIT(SITE_BEFORE), 3000, 3000, 60}), sizeof *v);
    for (size_t i = 0; i < count; i++)
        assert_in_range(v[i].last - v[i].first, 0, 6);

    from = (struct variant_origin){SITE_BIT(SITE_BEFORE) | SITE_BIT(SITE_STARTED), 2, true, false, SECOND, 10000};
    variants_list(&from, v);
    assert_memory_equal(v, (&(struct variant){SITE_BIT(SITE_STARTED), 1, 1, 20}), sizeof *v);
}

static void paths_are_relative_by_whole_names(void **state)
{
    (void)state;
    static const char *const rows[][3] = {
        {"/a/b", "/a/b", "."},          {"/a/b", "/a", ".."}, {"/a/b", "/a/b/c/d.go", "c/d.go"},
        {"/a/b", "/a/bc/d", "../bc/d"}, {"/", "/a", "a"},
    };
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        char *path = path_from(rows[i][0], rows[i][1]);
        assert_string_equal(path, rows[i][2]);
        free(path);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_statement_gets_the_call_before_its_first_line),
        cmocka_unit_test(strings_comments_and_types_are_no_blocks),
        cmocka_unit_test(a_header_has_its_own_sites),
        cmocka_unit_test(a_function_has_an_entry_and_an_exit),
        cmocka_unit_test(a_go_statement_still_evaluates_its_operands_at_once),
        cmocka_unit_test(the_end_of_a_call_has_a_site_if_the_function_stays_valid),
        cmocka_unit_test(a_diff_keeps_line_ends),
        cmocka_unit_test(variants_stay_near_the_visit),
        cmocka_unit_test(paths_are_relative_by_whole_names),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
