/* Comments, literals and functions in each language, and in random text. */
#include "syntax/scan.h"

#include <stdlib.h>
#include <string.h>

#include "lib/check.h"
#include "source/check_mark.h"
#include "syntax/code_lines.h"
#include "syntax/go_functions.h"
#include "syntax/go_tokens.h"
#include "util/alloc.h"

static void prose_becomes_blank(void **state)
{
    (void)state;
    static const char *const cases[][3] = {
        {"a.go", "f(`a\\`, '\"') // \"\ng", "f(`  `, ' ')     \ng"},
        {"a.go", "\"//\\\"\" /* /*\n*/ x", "\"    \"      \n   x"},
        {"a.rs", "/* /* */ */ &'a T, 'b'", "            &'a T, ' '"},
        {"a.rs", "r#\"a\"b\"# \"c\nd\" r#fn", "r#\"   \"# \" \n \" r#fn"},
        {"a.cc", "R\"x()\")x\" 1'000 // c", "R\"x(  )x\" 1'000     "},
        {"a.c", "#error don't\nx", "#error don' \nx"},
        {"a.py", "a // '#' # b\n'''c'\n'''", "a // ' '    \n'''  \n'''"},
        {"A.java", "\"\"\"\n\"a\"\"\" b", "\"\"\"\n  \"\"\" b"},
        {"a.js", "'a//b' `\\``", "'    ' `  `"},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        char *code = syntax_blank_prose(syntax_language_of(cases[i][0]), xstrdup(cases[i][1]));
        assert_string_equal(code, cases[i][2]);
        free(code);
    }
}

static void lines_read_as_if_they_had_no_comments(void **state)
{
    (void)state;
    struct code_lines *l = code_lines_read(SYNTAX_C, "  if (/* a */ x /* b */ > f(\"//\" /**/)) { /* c\nd\n*/ y; // e");
    assert_int_equal(l->count, 3);
    assert_string_equal(l->line[0], "if (x > f(\"//\")) {");
    assert_string_equal(l->line[1], "");
    assert_string_equal(l->line[2], "y;");
    free(l);
}

static void go_has_functions_methods_and_closures(void **state)
{
    (void)state;
    const char *code = "type hook func(int) error\n"
                       "func (r *T) a(f func()) interface{} {\n b := func(){ run(func() {}) }\n}\n"
                       "func external()\n"
                       "func c[T any](\n x T,\n) struct{ n int } { defunc() }\n";
    struct go_definition d = {0};
    assert_true(go_definition_next(code, &d) && *d.name == 'a' && d.is_method && code[d.end - 1] == '\n');
    assert_true(go_definition_next(code, &d) && *d.name == 'b' && d.is_closure);
    assert_true(go_definition_next(code, &d) && *d.name == 'c' && d.end + 2 == strlen(code));
    assert_false(go_definition_next(code, &d));
}

/* Each function has the same check twice, so the mark of the second covers the lines above it. */
static void comments_and_logs_change_no_mark(void **state)
{
    (void)state;
    static const struct {
        const char *file, *head, *check, *comment, *three_lines;
    } cases[] = {
        {"a.go", "func f() {", "same(t, a, b)", "/* x */", "note(t,\n \"so far\")\n t.Log(a)"},
        {"a.go", "func f() {", "t.Error(\"not equal\")", "// x", "/*\nold()\n*/"},
        {"a.c", "void f(void) {", "CHECK(a == '\"');", "// x", "puts(\"x\");\n\n fprintf(stderr, \"{\");"},
        {"a.cc", "void f() {", "CHECK(a);", "/* x */", "std::cerr << a\n << std::endl;\n LOG(INFO) << std::hex;"},
        {"a.rs", "fn f() {", "assert_eq!(a, b);", "/* /* x */ */", "println!(\"{a}\");\n\n info!(\"so far\");"},
        {"a.py", "def f():", "assert a == '\"'", "# x", "print(a)\n# y\n logging.info('z')"},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        const char *file = cases[i].file, *check = cases[i].check, *comment = cases[i].comment;
        char *plain = xasprintf("%s\n a = 1\n %s\n a = 2\n %s\n", cases[i].head, check, check);
        char *noisy = xasprintf("%s %s\n a = 1\n %s\n a = 2\n %s\n %s %s\n", cases[i].head, comment, check,
                                cases[i].three_lines, check, comment);
        assert_int_equal(check_mark(file, noisy, 8), check_mark(file, plain, 5));
        assert_int_equal(check_mark(file, plain, 5), check_mark_former(plain, 5));
        assert_int_not_equal(check_mark(file, noisy, 8), check_mark(file, noisy, 3));
        free(plain);
        free(noisy);
    }
}

static char *random_text(unsigned *seed)
{
    static const char *const pieces[] = {"/*",         "*/", "//", "#", "\"",   "'",      "`",    "\\",  "\n",
                                         " ",          "r",  "R",  "(", ")",    "{",      "}",    "[",   "func",
                                         "func f() {", ":=", "1",  ".", "\xc3", "\"\"\"", "log(", " << "};
    char text[512] = "";
    char *end = text;
    for (int i = rand_r(seed) % 40; i > 0; i--)
        end = stpcpy(end, pieces[(size_t)rand_r(seed) % (sizeof pieces / sizeof *pieces)]);
    return xstrdup(text); /* The sanitizer then notices a read beyond its end. */
}

static void random_text_keeps_its_offsets(void **state)
{
    (void)state;
    unsigned seed = 1;
    const unsigned long rounds = strtoul(getenv("DRD_TEST_ROUNDS") ?: "20000", NULL, 10);
    for (unsigned long round = 0; round < rounds; round++) {
        const enum syntax_language language = round % (SYNTAX_PYTHON + 1);
        char *text = random_text(&seed);
        char *code = syntax_blank_prose(language, xstrdup(text));
        for (size_t i = 0; text[i]; i++)
            assert_true(code[i] == text[i] || (code[i] == ' ' && text[i] != '\n'));
        for (size_t at = 0; text[at]; at += syntax_token_at(language, text + at).length)
            assert_int_equal(code[at], syntax_token_at(language, text + at).kind == SYNTAX_COMMENT ? ' ' : text[at]);
        for (struct go_definition d = {0}; go_definition_next(code, &d);)
            assert_true(code[d.start] == '{' && d.start < d.end && d.end <= strlen(code));

        struct go_tokens tokens;
        go_tokens_read(&tokens, text);
        assert_int_equal(tokens.token[tokens.count - 1].at, strlen(text));
        assert_int_equal(check_mark("a.go", text, 99), 0);
        check_mark("a.go", text, 2);
        free(tokens.token);
        free(code_lines_read(language, text));
        free(code);
        free(text);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(prose_becomes_blank),
        cmocka_unit_test(lines_read_as_if_they_had_no_comments),
        cmocka_unit_test(go_has_functions_methods_and_closures),
        cmocka_unit_test(comments_and_logs_change_no_mark),
        cmocka_unit_test(random_text_keeps_its_offsets),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
