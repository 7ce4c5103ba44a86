/* The variables of a line of source, and the lines that are shown with it. */
#include "source/syntax.h"

#include <stdio.h>

#include "lib/check.h"

static void finds_the_operands_of_a_line(void **state)
{
    static const char *const cases[][2] = {
        {"if !w.isReady() && len(w.queue) > max { // not: this", "w len(w.queue) max"},
        {"n = l.nodes[t].next", "=n l.nodes[t].next t"},
        {"got, err := peers[i+1].Call(ctx, \"a.b\", 'x', 1e9).Value", "=got =err peers[i+1] i ctx"},
        {"send(Vote{Term: r.term, From: id})", "Vote r.term id"},
        {"if (read(fd, &size, 8) != p->header.size)", "fd =size p->header.size"},
        {"assert!(log.len() == State::last(&'a x));", "log.len() a x"},
        {"return xs[lo:hi]", "xs lo hi"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct line_operand operand[LINE_OPERANDS];
        const size_t count = syntax_operands(cases[i][0], operand);
        char all[200] = "";
        for (size_t k = 0, used = 0; k < count; k++)
            used += (size_t)snprintf(all + used, sizeof all - used, "%s%s%s", k ? " " : "",
                                     operand[k].is_set ? "=" : "", operand[k].text);
        assert_string_equal(all, cases[i][1]);
    }
}

static void shortens_an_operand_to_its_variable(void **state)
{
    static const char *const steps[] = {"a->b[c.d].e", "a->b[c.d]", "a->b", "a"};
    struct line_operand operand = {.text = "len(a->b[c.d].e)"};
    (void)state;
    for (size_t i = 0; i < sizeof steps / sizeof *steps; i++) {
        assert_true(syntax_operand_shorten(&operand));
        assert_string_equal(operand.text, steps[i]);
    }
    assert_false(syntax_operand_shorten(&operand));
}

static void names_the_variable_that_two_lines_share(void **state)
{
    static const struct {
        struct line_pair pair;
        const char *variable;
    } cases[] = {
        {{"r.out <- term", "if got := <-node.out; got != term {", true}, "r.out"},
        {{"r.log = append(r.log, e)", "return len(peer.log)", true}, "r.log"},
        {{"r.match[id]++", "low := r.match[0]", true}, "r.match"},
        {{"atomic.AddInt32(&open, step)", "step := atomic.LoadInt32(&open)", true}, "open"},
        {{"err = r.store.Put(k)", "v, err := r.store.Get(k)", false}, "r.store"},
        {{"node->term = term;", "return *p;", true}, "node->term"},
        {{"self.queue.push(x);", "assert_eq!(s.queue.len(), 1);", true}, "self.queue"},
        {{"r.sent = flush()", "check()", false}, ""},
        {{"atomic.StoreInt32(p, 1)", "if atomic.LoadInt32(p) == 0 {", true}, ""},
        {{"r.a++; r.b++", "return r.a + r.b", true}, ""},
        {{"apply(t, n)", "count(t, n)", true}, ""},
        {{"", "", true}, ""},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct line_operand variable;
        assert_string_equal(syntax_shared_variable(&cases[i].pair, &variable) ? variable.text : "", cases[i].variable);
    }
}

static void chooses_the_lines_that_explain_a_place(void **state)
{
    static const char text[] = "func f() {\r\n\tgot := g()\r\n\tif got != 1 {\n\t\tfail(got,\n\t\t\t2)\n\t}\n"
                               "\tselect {\n\tcase <-a:\n\t\tb()\n\tcase <-c:\n\t}\n}";
    static const struct {
        enum excerpt_role role;
        unsigned line;
        const char *lines;
    } cases[] = {
        {EXCERPT_FAILURE, 4, "2 got := g()|3 if got != 1 {|4   fail(got,|5     2)|"},
        {EXCERPT_DELAY, 9, "9 b()|"},
        {EXCERPT_WAITER, 7, "7 select {|8 case <-a:|10 case <-c:|"},
        {EXCERPT_FAILURE, 12, "12 }|"},
        {EXCERPT_FAILURE, 13, ""},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct excerpt x = {.role = cases[i].role, .place.line = cases[i].line};
        char all[200] = "";
        syntax_lines_choose(&x, text);
        for (size_t k = 0, used = 0; k < x.lines; k++)
            used += (size_t)snprintf(all + used, sizeof all - used, "%u %.40s|", x.line[k].number, x.line[k].text);
        assert_string_equal(all, cases[i].lines);
    }
}

static void shows_the_guards_that_leave_early(void **state)
{
    /* The place is the last line. */
    static const struct {
        const char *file, *text, *lines;
    } cases[] = {
        {"a.c", "{\nif (a) {\nlog();\nbreak;\n}\nx = 1;", "if (a) { ... break }|"},
        {"a.c", "{\nif (a) // why\n  continue;\nif (b) goto out;\nx = 1;", "if (a) ... continue|if (b) goto out;|"},
        {"a.c", "{\nif (a ||\n  b)\n{\n  return 0;\n}\nx = 1;", "if (a |||  b) ... return|"},
        {"a.cc", "{\nif (a)\n  throw e;\nif (b) {\n  x = 1;", "if (a) ... throw|if (b) {|"},
        {"a.c", "{\nif (a)\n  return;\nif (b)\n  return;\nif (c)\n  return;\nif (d)\n  return;\nx = 1;",
         "if (b) ... return|if (c) ... return|if (d) ... return|"},
        {"a.go", "{\nif v, ok := f(); !ok {\ng()\nreturn\n} else if v {\ncontinue\n}\nx = 1",
         "if v, ok := f(); !ok { ... return }|} else if v { ... continue }|"},
        {"a.rs", "{\nlet Some(v) = f() else {\nreturn;\n};\ng(v)?;\n{}\nx = 1;",
         "let Some(v) = f() else { ... return }|g(v)?;|"},
        {"a.rs", "{\nif let V { a } = v {\nreturn a\n}\nx = 1;", "if let V { a } = v { ... return }|"},

        /* None of these decides whether the place runs. */
        {"a.c", "f() {\nif (a)\nreturn;\n}\ng()\n{\nx = 1;", ""},
        {"a.c", "{\nfor (;;) {\nif (a)\nbreak;\n}\nx = 1;", ""},
        {"a.c", "{\nfor (;;)\n  if (a)\n    break;\nx = 1;", ""},
        {"a.c", "{\nif (a) {\nputs(\"return\"); /* break */\nreturns++;\n}\nx = 1;", ""},
        {"a.c", "{\nif (a) {\nwhile (b) {\nbreak;\n}\n}\nx = 1;", ""},
        {"a.c", "{\nif (a)\n  goto out;\nout:\n;\nx = 1;", ""},
        {"a.go", "switch {\ncase a:\n\tif b {\n\t\treturn\n\t}\ncase c:\n\tx = 1", "case c:|"},
        {"a.go", "{\nif a {\ngo func() {\nreturn\n}()\n}\nx = 1", ""},
        {"a.rs", "{\nlet v = if a {\n1\n} else {\n2\n};\nlet w = f()?;\n{}\nx = 1;", ""},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct excerpt x = {.role = EXCERPT_CAUSE, .place = replay_frame_at("", cases[i].file, 1)};
        char all[400] = "";
        for (const char *at = cases[i].text; *at; at++)
            x.place.line += *at == '\n';
        syntax_lines_choose(&x, cases[i].text);
        for (size_t k = 0, used = 0; k + 1 < x.lines; k++)
            used += (size_t)snprintf(all + used, sizeof all - used, "%.60s|", x.line[k].text);
        assert_string_equal(all, cases[i].lines);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(finds_the_operands_of_a_line),
        cmocka_unit_test(shortens_an_operand_to_its_variable),
        cmocka_unit_test(names_the_variable_that_two_lines_share),
        cmocka_unit_test(chooses_the_lines_that_explain_a_place),
        cmocka_unit_test(shows_the_guards_that_leave_early),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
