/* The parsers of expressions and probe files. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/check.h"
#include "probe/file.h"
#include "probe/rows.h"
#include "util/alloc.h"
#include "util/textfile.h"

static bool no_names(void *context, struct reader *r, const char *name, struct value *out)
{
    (void)context, (void)name, (void)out;
    return reader_fails(r, PROBLEM_NAME, NULL);
}

static size_t no_memory(void *context, uint64_t address, void *to, size_t size)
{
    (void)context, (void)address, (void)to, (void)size;
    return 0;
}

static void expressions_have_their_values(void **state)
{
    static const char *const rows[][2] = {
        {"1 + 2 * 3 - 10", "-3"},
        {"(1 + 2) * 3 % 5", "4"},
        {"-7 / 2", "-3"},
        {"0xffffffffffffffff > -1", "true"},
        {"1 < 2 && not (2 <= 1) or missing", "true"},
        {"missing.field | 5", "5"},
        {"0 ? missing : min(4, max(1, 2))", "2"},
        {"\"abcdef\"[1:3]", "\"bc\""},
        {"\"ab\"[:8] == \"ab\" && len(\"a\\\"\") == 2", "true"},
        {"1 / 0", "division by zero"},
        {"missing", "no variable missing"},
        {"(1).field", "int has no field field"},
    };
    struct reader *r = calloc(1, sizeof *r);
    (void)state;
    r->read = no_memory;
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        const char *at = rows[i][0];
        struct expr *x = expr_parse(&at, NULL);
        struct buffer text = {0};
        struct value v;
        char got[100];
        assert_non_null(x);
        assert_string_equal(at, "");
        if (expr_eval(x, r, &(struct expr_scope){no_names, .context = NULL}, &v)) {
            value_text(r, v, 16, &text);
            snprintf(got, sizeof got, "%.*s", (int)text.length, (char *)text.data);
        } else {
            problem_text(r, got, sizeof got);
        }
        assert_string_equal(got, rows[i][1]);
        free(text.data);
        expr_free(x);
        reader_reset(r);
    }
    free(r);
}

static size_t own_memory(void *context, uint64_t address, void *to, size_t size)
{
    (void)context;
    memcpy(to, (const void *)(uintptr_t)address, size);
    return size;
}

static bool root_find(void *root, struct reader *r, const char *name, struct value *out)
{
    (void)r, (void)name;
    *out = *(struct value *)root;
    return true;
}

/* A struct of two numbers. */
static struct type *pair_make(struct types *all, const char *first, const char *second)
{
    struct type *t = type_make(all, TYPE_STRUCT, "pair", 2 * sizeof(uint64_t));
    *ARRAY_ADD(t->field, t->fields) = (struct type_field){strdup(first), 0, .type = &type_uint};
    *ARRAY_ADD(t->field, t->fields) = (struct type_field){strdup(second), sizeof(uint64_t), .type = &type_uint};
    return t;
}

/* The first evaluation binds the field, and the second uses that. Returns 0 for nil. */
static uint64_t evaluate_twice(const struct expr *x, struct reader *r, struct value root)
{
    uint64_t number[2] = {0};
    for (size_t i = 0; i < 2; i++) {
        if (!expr_number(x, r, &(struct expr_scope){root_find, .context = &root}, &number[i]))
            assert_int_equal(r->problem, PROBLEM_NIL);
    }
    assert_int_equal(number[0], number[1]);
    return number[0];
}

/* A shipped file serves one program after another, and a later type may have the address of an earlier one. */
static void a_bound_field_follows_its_type(void **state)
{
    static _Alignas(READER_LINE) const uint64_t pair[READER_LINE / sizeof(uint64_t)] = {11, 22};
    static const struct {
        const char *first, *second;
        uint64_t term;
    } rows[] = {{"term", "vote", 11}, {"vote", "term", 22}, {"vote", "role", 33}, {"term", "role", 11}};
    struct expr *x = expr_parse(&(const char *){"n.term | 33"}, NULL);
    struct reader *r = calloc(1, sizeof *r);
    (void)state;
    r->read = own_memory;
    for (size_t i = 0; i < 2 * sizeof rows / sizeof *rows; i++) {
        const size_t row = i % (sizeof rows / sizeof *rows);
        struct types all = {0};
        struct type *t = pair_make(&all, rows[row].first, rows[row].second), *pointer = type_pointer_to(&all, t);
        const struct value root = i == row ? value_at(t, (uintptr_t)pair) : value_number(r, pointer, (uintptr_t)pair);
        assert_int_equal(evaluate_twice(x, r, root), rows[row].term);
        if (root.type == pointer)
            assert_int_equal(evaluate_twice(x, r, value_number(r, pointer, 0)), 0);
        types_fini(&all);
        reader_reset(r);
    }
    expr_free(x);
    free(r);
}

static void deep_nesting_is_refused(void **state)
{
    (void)state;
    for (const char *c = "(-!*"; *c; c++) {
        char *text = calloc(200001, 1);
        const char *at = memset(text, *c, 200000);
        struct drd_error e = {0};
        assert_null(expr_parse(&at, &e));
        assert_non_null(strstr(e.message, "a shorter expression"));
        free(text);
    }
}

static void shipped_files_parse(void **state)
{
    (void)state;
    for (size_t i = 0; i < 3; i++) {
        struct probe_file *f = probe_file_shipped(i);
        assert_non_null(f);
        assert_true(f->packages && !f->is_guessed);
        probe_file_free(f);
    }
}

static void damaged_files_parse_or_get_a_message(void **state)
{
    static const char noise[] = " \n()[]|,=\"#:?.*x1\\";
    char *whole = textfile_read(DRD_SOURCE_DIR "/src/inspect/probe/shipped/etcd.probes", DRD_EXIT_FATAL, NULL);
    unsigned seed = 1;
    (void)state;
    for (int round = 0; round < 500; round++) {
        char *text = strdup(whole);
        struct drd_error e = {0};
        struct print_probe line;
        for (int k = 0; k < 2; k++)
            text[(size_t)rand_r(&seed) % strlen(whole)] = noise[(size_t)rand_r(&seed) % sizeof noise];
        struct probe_file *f = probe_file_parse("f", text, &e);
        assert_true(f || (e.exit_code == DRD_EXIT_USAGE && !strncmp(e.message, "f:", 2)));
        print_probe_parse(&line, text + (size_t)rand_r(&seed) % strlen(whole), &e);
        print_probe_fini(&line);
        probe_file_free(f);
        free(text);
    }
    free(whole);
}

static void faults_are_read_or_refused(void **state)
{
    static const char head[] = "node n *node\n  id n.id\n  term n.term\nat unlock\nfaults\n";
    static const char *const wrong[][2] = {
        {"  runs (*node).run(n *node)", "f:6: expected runs FUNCTION(SIGNATURE) ID"},
        {"  runs (*node).run(n *node) n.id + 1", "f:6: unexpected 'n.id + 1'"},
        {"  elects", "f:6: expected elects FUNCTION"},
        {"  timeout soon", "f:6: expected a time"},
        {"  strike (*node).*", "f:6: unknown line of `faults` 'strike'"},
        {"lowers New(c *C)\n  c.N from 8", "f:7: expected ARGUMENT.FIELD from DEFAULT to VALUE"},
        {"lowers New(c *C)\n  c.N from 8 to -1", "f:7: expected ARGUMENT.FIELD"},
        {"lowers New(c *C)\n  c.N from 8 to 9", "f:7: the new value is above the default"},
        {"lowers New(c *C)\n  c.N from 8s to 1", "f:7: expected two numbers or two times"},
        {"breaks T16", "f:6: expected breaks CLASS KIND"},
    };
    char text[300];
    (void)state;
    for (size_t i = 0; i < sizeof wrong / sizeof *wrong; i++) {
        struct drd_error e = {0};
        snprintf(text, sizeof text, "%s%s\n", head, wrong[i][0]);
        assert_null(probe_file_parse("f", text, &e));
        assert_memory_equal(e.message, wrong[i][1], strlen(wrong[i][1]));
    }

    snprintf(text, sizeof text, "%s  timeout 2s\r\n  sends a(to int) (err error) | b(to int)  to\nat new\n  sample\n",
             head);
    struct probe_file *f = probe_file_parse("f", text, NULL);
    assert_non_null(f);
    assert_true(f->least_timeout == 2000000000 && f->faults == 1 && f->fault->forms == 2 && f->places == 2);
    assert_string_equal(f->fault->id, "to");
    probe_file_free(f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(expressions_have_their_values), cmocka_unit_test(a_bound_field_follows_its_type),
        cmocka_unit_test(deep_nesting_is_refused),       cmocka_unit_test(shipped_files_parse),
        cmocka_unit_test(faults_are_read_or_refused),    cmocka_unit_test(damaged_files_parse_or_get_a_message),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
