#include "sections/tests.h"

#include <assert.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "checks/checked.h"
#include "raft/grade.h"
#include "raft/rule.h"
#include "util/alloc.h"
#include "util/text.h"

#define NAME_COLUMNS_MOST 80 /* A longer name moves the rest of its row. */
#define ENDINGS (TEST_STOPPED + 1)

static const struct {
    const char *id, *cell, *words;
} results[ENDINGS] = {[TEST_PASSED] = {"passed", "passed", "passed"},
                      [TEST_FAILED] = {"failed", "FAILED", "failed"},
                      [TEST_SKIPPED] = {"skipped", "skipped", "was skipped"},
                      [TEST_NOT_FOUND] = {"unknown", "unknown", "has no known result"},
                      [TEST_STOPPED] = {"stopped", "STOPPED", "did not end"}};

static const char *const reach_ids[TEST_REACHES] = {
    [REACH_NO_NODE] = "no_node", [REACH_SHARED] = "shared", [REACH_NO_LOGS] = "no_logs", [REACH_LOGS] = "logs"};

const char *test_result_words(const struct suite_test *t)
{
    return results[t->ending].words;
}

/* A test that only starts another runner may have started that runner's cluster too. */
static bool is_listed(const struct test_check *check)
{
    return suite_test_is_unit(check->test) || check->clusters;
}

static bool is_unread(const struct test_check *check)
{
    return check->reach == REACH_NO_NODE && check->test->ending != TEST_SKIPPED;
}

/* ---- text ---- */

static void finding_print(const struct raft_model *m, const struct raft_finding *f, FILE *out)
{
    fprintf(out, "%s %s", raft_property_names[f->property].name,
            raft_finding_grade(m, f) == GRADE_SEEN ? "violated" : "possibly violated");
    if (f->index)
        fprintf(out, " at index %" PRIu64, f->index);
}

static void nodes_print(const struct raft_model *m, const struct test_check *check, FILE *out)
{
    char count[TEXT_MAX];
    fprintf(out, "%zu node%s", check->nodes, text_plural(check->nodes));
    if (check->clusters > 1)
        fprintf(out, " in %zu clusters", check->clusters);
    fputs(", ", out);
    if (check->finding)
        finding_print(m, check->finding, out);
    else if (check->compared)
        fprintf(out, "%s commit%s compared", text_count(check->compared, count, sizeof count),
                text_plural(check->compared));
    else
        fputs(check->reach == REACH_LOGS ? "logs compared, no common commit" : "no logs to compare", out);
    if (check->rule_break && !check->finding)
        fprintf(out, ", rule %s broken", raft_classes[check->rule_break->class].id);
    if (check->unread)
        fprintf(out, "; partly read: %s", check->unread);
}

/* The result is to be freed. */
static char *raft_text(const struct raft_model *m, const struct test_check *check)
{
    char *text = NULL;
    size_t size;
    FILE *out = xopen_memstream(&text, &size);
    if (check->nodes)
        nodes_print(m, check, out);
    else if (check->unread)
        fprintf(out, "not read: %s", check->unread);
    else if (check->reach == REACH_SHARED)
        fputs("only the cluster of an earlier test", out);
    else
        fputs(is_unread(check) ? "not read: DRD saw no node" : "-", out);
    fclose(out);
    return text;
}

enum attention { OF_FINDING, OF_GAP, OF_NO_NODE, OF_NOTHING, ATTENTIONS };

static enum attention attention_of(const struct test_check *check)
{
    if (check->finding || check->rule_break || suite_test_is_red(check->test))
        return OF_FINDING;
    if (check->unread)
        return OF_GAP;
    return is_unread(check) ? OF_NO_NODE : OF_NOTHING;
}

/* Failed tests come first. A whole table has the others in their order. The caller frees the array. */
static const struct test_check **rows_order(const struct test_checks *all, bool is_whole, size_t *count)
{
    const struct test_check **row = (const struct test_check **)xcalloc(all->suite.tests, sizeof *row);
    const struct test_check *end = all->check + all->suite.tests;
    *count = 0;
    for (const struct test_check *check = all->check; check < end; check++) {
        if (is_listed(check) && suite_test_is_red(check->test))
            row[(*count)++] = check;
    }
    for (enum attention attention = 0; attention < (is_whole ? 1 : OF_NOTHING); attention++) {
        for (const struct test_check *check = all->check; check < end; check++) {
            if (is_listed(check) && !suite_test_is_red(check->test) && (is_whole || attention_of(check) == attention))
                row[(*count)++] = check;
        }
    }
    assert(*count <= all->suite.tests);
    return row;
}

static void row_say(struct doc *d, enum doc_style style, size_t width, const char *const cell[3])
{
    const size_t columns = text_columns(cell[0]);
    doc_say(d, style, NULL, "%s%*s  %-7s  %s", cell[0], (int)(columns < width ? width - columns : 0), "", cell[1],
            cell[2]);
}

void tests_table(struct doc *d, const struct verdict *v, size_t most)
{
    const struct test_checks *all = v->tests;
    if (!test_checks_are_several(all))
        return;

    size_t count;
    const bool is_whole = all->units <= most;
    const struct test_check **row = rows_order(all, is_whole, &count);
    const size_t shown = is_whole || count < most ? count : most;
    size_t width = strlen("test");
    for (size_t i = 0; i < shown; i++) {
        const size_t columns = text_columns(row[i]->test->name);
        width = columns > width && columns <= NAME_COLUMNS_MOST ? columns : width;
    }

    if (shown)
        row_say(d, DOC_GRID, width, (const char *[]){"test", "result", "Raft"});
    for (size_t i = 0; i < shown; i++) {
        char *raft = raft_text(v->model, row[i]);
        row_say(d, attention_of(row[i]) == OF_FINDING ? DOC_GRID_MARKED : DOC_GRID, width,
                (const char *[]){row[i]->test->name, results[row[i]->test->ending].cell, raft});
        free(raft);
    }
    if (shown && shown < all->units)
        doc_line(d, "and %zu more (drd explain -v)", all->units - shown);
    free((void *)row);
}

static void count_print(FILE *out, const char **joint, size_t count, const char *words)
{
    if (!count)
        return;
    fprintf(out, "%s%zu %s", *joint, count, words);
    *joint = ", ";
}

char *tests_summary(const struct test_checks *all)
{
    size_t ending[ENDINGS] = {0};
    size_t reach[TEST_REACHES] = {0};
    size_t partly = 0;
    for (const struct test_check *check = all->check; check < all->check + all->suite.tests; check++) {
        if (!is_listed(check))
            continue;
        ending[check->test->ending]++;
        partly += check->nodes && check->unread;
        reach[check->reach] += check->nodes ? !check->unread : check->test->ending != TEST_SKIPPED;
    }

    char *text = NULL;
    size_t size;
    FILE *out = xopen_memstream(&text, &size);
    const char *joint = "";
    for (size_t i = 0; i < ENDINGS; i++)
        count_print(out, &joint, ending[i], results[i].id);
    joint = "; ";
    count_print(out, &joint, reach[REACH_LOGS], "with logs compared");
    count_print(out, &joint, reach[REACH_NO_LOGS], "without logs to compare");
    count_print(out, &joint, reach[REACH_SHARED], "with an earlier test's cluster");
    count_print(out, &joint, partly, "partly read");
    count_print(out, &joint, reach[REACH_NO_NODE], "not read");
    joint = "; ";
    count_print(out, &joint, all->suite.unnamed, "more that only pytest -v names");
    fclose(out);
    return text;
}

void tests_section(struct doc *d, const struct verdict *v, size_t most)
{
    if (!test_checks_are_several(v->tests))
        return;
    char *summary = tests_summary(v->tests);
    doc_section(d, SECTION_TESTS);
    doc_line(d, "%s", summary);
    tests_table(d, v, most);
    free(summary);
}

/* ---- JSON ---- */

static void test_json(const struct verdict *v, const struct test_check *check, struct json_writer *j)
{
    jw_object(j);
    jw_put_string(j, "name", check->test->name);
    jw_put_string(j, "inside", check->test->outer ? check->test->outer->name : NULL);
    jw_put_string(j, "result", results[check->test->ending].id);
    jw_put_string(j, "read", reach_ids[check->reach]);
    jw_put_string(j, "not_read", check->unread);
    jw_put_uint(j, "clusters", check->clusters);
    jw_put_uint(j, "nodes", check->nodes);
    jw_put_uint(j, "compared", check->compared);
    if (check->finding) {
        jw_put_object(j, "violation");
        jw_put_string(j, "property", raft_property_names[check->finding->property].id);
        jw_put_bool(j, "seen", raft_finding_grade(v->model, check->finding) == GRADE_SEEN);
        jw_put_known(j, "index", check->finding->index);
        jw_end(j);
    }
    if (check->rule_break)
        jw_put_string(j, "rule", raft_classes[check->rule_break->class].id);
    jw_end(j);
}

void tests_json(const struct verdict *v, struct json_writer *j)
{
    const struct test_checks *all = v->tests;
    if (!all)
        return;
    jw_put_array(j, "tests");
    for (const struct test_check *check = all->check; check < all->check + all->suite.tests; check++) {
        if (is_listed(check))
            test_json(v, check, j);
    }
    jw_end(j);
    jw_put_uint(j, "unnamed_tests", all->suite.unnamed);
}
