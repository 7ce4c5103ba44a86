/* Every command is described where people look: summary, help, page, and each option in the page. */
#include "cli/cmd.h"

#include <ctype.h>
#include <glob.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "diff/run.h"
#include "lib/check.h"
#include "trace/reader.h"

static void every_command_is_found_by_its_name(void **state)
{
    (void)state;
    for (size_t i = 0; i < cmd_count; i++) {
        assert_ptr_equal(cmd_find(cmd_table[i]->name), cmd_table[i]);
    }
    assert_null(cmd_find("no-such-command"));
}

static void every_command_describes_itself(void **state)
{
    (void)state;
    for (size_t i = 0; i < cmd_count; i++) {
        const struct drd_command *c = cmd_table[i];
        if (!c->summary || !*c->summary || strlen(c->summary) > 70 || c->summary[strlen(c->summary) - 1] == '.')
            fail_msg("drd %s: the summary is missing, too long or ends with a full stop", c->name);
        if (!c->help || !*c->help || c->help[strlen(c->help) - 1] != '\n')
            fail_msg("drd %s: the help is missing or does not end with a newline", c->name);
        if (!c->positional || !c->run)
            fail_msg("drd %s: positional or run is missing", c->name);
        if (!c->max != !*c->positional)
            fail_msg("drd %s: positional and max do not agree", c->name);
    }
}

/* A command has the heading "# drd NAME" in docs/, as a page or as a part of one. */
static void check_page(const char *command)
{
    char heading[64];
    bool found = false;
    glob_t pages;
    snprintf(heading, sizeof heading, "# drd %s\n", command);
    assert_int_equal(glob(DRD_SOURCE_DIR "/docs/*.md", 0, NULL, &pages), 0);
    for (size_t i = 0; i < pages.gl_pathc && !found; i++) {
        char *text = file_text(pages.gl_pathv[i]);
        found = strstr(text, heading) != NULL;
        free(text);
    }
    globfree(&pages);
    if (!found)
        fail_msg("no page of docs/ has the heading \"# drd %s\"", command);
}

static void check_option(const struct drd_command *c, const struct args_option *o)
{
    char option[64];
    snprintf(option, sizeof option, "--%s", o->name);
    if (!o->help || !*o->help || !o->target)
        fail_msg("drd %s %s: help or target is missing", c->name, option);
    if ((o->type == ARGS_FLAG) != !o->argument)
        fail_msg("drd %s %s: a flag has no argument name, every other option has one", c->name, option);
}

static void check_table(const struct drd_command *c, const struct args_option *table)
{
    for (const struct args_option *o = table; o && o->type != ARGS_END; o++) {
        check_option(c, o);
        for (const struct args_option *p = table; p < o; p++)
            if (!strcmp(p->name, o->name) || (o->letter && p->letter == o->letter))
                fail_msg("drd %s: --%s and --%s share a name or a letter", c->name, p->name, o->name);
    }
}

static void every_command_is_documented(void **state)
{
    (void)state;
    for (size_t i = 0; i < cmd_count; i++) {
        const struct drd_command *c = cmd_table[i];
        check_page(c->name);
        check_table(c, c->options);
        check_table(c, c->hidden);
        if (c->flags & CMD_JSON)
            check_table(c, cmd_json_options);
    }
}

/* Run drd with stdout and stderr kept apart from the test's own. */
static int drd(const char *words, char *out, size_t size)
{
    char line[512];
    snprintf(line, sizeof line, "'%s/drd' 2>&1 %s", DRD_BUILD_DIR, words);
    FILE *p = popen(line, "r");
    size_t n = fread(out, 1, size - 1, p);
    out[n] = '\0';
    int status = pclose(p);
    return WIFEXITED(status) ? WEXITSTATUS(status) : -1;
}

static size_t rows_check(const char *text)
{
    size_t rows = 0;
    for (; *text; text = strchr(text, '\n') + 1, rows++)
        if (strcspn(text, "\n") > 80)
            fail_msg("too wide: %.80s", text);
    return rows;
}

static void help_fits_a_screen(void **state)
{
    static const char *const shown[] = {"record", "replay", "log",     "explain", "why",    "diff",  "verify",
                                        "triage", "catch",  "explore", "probe",   "report", "doctor"};
    char out[8192], words[64];
    (void)state;
    drd("help", out, sizeof out);
    assert_true(rows_check(out) < 24);
    const char *at = out;
    for (size_t i = 0; i < sizeof shown / sizeof *shown; i++) {
        snprintf(words, sizeof words, "\n  %s ", shown[i]);
        assert_non_null(at = strstr(at, words));
    }
    for (size_t i = 0; i < cmd_count; i++) {
        snprintf(words, sizeof words, "help --all %s", cmd_table[i]->name);
        assert_int_equal(drd(words, out, sizeof out), 0);
        rows_check(out);
    }
}

static void help_lists_the_kinds(void **state)
{
    const char *log = strstr(cmd_find("log")->help, "Kinds"), *diff = strstr(cmd_find("diff")->help, "Kinds");
    (void)state;
    for (int i = 0; i < DIFF_KINDS; i++)
        assert_true(strstr(log, diff_kind_names[i]) && strstr(diff, diff_kind_names[i]));
    for (int32_t code = TRACE_CODE_MIN; code < 0; code++)
        assert_true(strstr(log, trace_code_name(code)) || !strcmp(trace_code_name(code), "unknown-event"));
}

static void the_program_answers(void **state)
{
    (void)state;
    char out[8192];
    assert_int_equal(drd("help --all", out, sizeof out), 0);
    for (size_t i = 0; i < cmd_count; i++)
        assert_non_null(strstr(out, cmd_table[i]->name));
    assert_int_equal(drd("--version", out, sizeof out), 0);
    assert_int_equal(strncmp(out, "drd " DRD_VERSION, strlen("drd " DRD_VERSION)), 0); /* the commit follows */
    assert_int_equal(drd("shwo", out, sizeof out), 129);
    assert_string_equal(out, "drd: 'shwo' is not a drd command; did you mean 'show'?\n");
    assert_int_equal(drd("xyzzy", out, sizeof out), 129);
    assert_string_equal(out, "drd: 'xyzzy' is not a drd command; 'drd help --all' lists them\n");
    assert_int_equal(drd("help --bogus", out, sizeof out), 129);
    assert_string_equal(out, "drd help: unknown option '--bogus' (see 'drd help --help')\n");
    assert_int_equal(drd("help one two", out, sizeof out), 129);
    assert_int_equal(drd("help >/dev/full", out, sizeof out), 128);
    assert_string_equal(out, "drd: cannot write to stdout: No space left on device\n");
}

static void every_command_has_help(void **state)
{
    (void)state;
    char out[8192], words[64];
    for (size_t i = 0; i < cmd_count; i++) {
        snprintf(words, sizeof words, "%s --help", cmd_table[i]->name);
        assert_int_equal(drd(words, out, sizeof out), 0);
        assert_non_null(strstr(out, cmd_table[i]->help));
        snprintf(words, sizeof words, "help %s", cmd_table[i]->name);
        assert_int_equal(drd(words, out, sizeof out), 0);
        assert_non_null(strstr(out, cmd_table[i]->help));
    }
}

static void help_shows_only_the_main_commands(void **state)
{
    (void)state;
    char out[8192], line[64];
    size_t shown = 0;
    assert_int_equal(drd("", out, sizeof out), 0);
    for (size_t i = 0; i < cmd_count; i++) {
        snprintf(line, sizeof line, "\n  %s ", cmd_table[i]->name);
        shown += strstr(out, line) != NULL;
    }
    assert_int_equal(shown, 13);
    assert_non_null(strstr(out, "\n  catch "));
    assert_non_null(strstr(out, "drd help --all"));
}

static void hidden_options_are_listed_only_on_request(void **state)
{
    (void)state;
    char out[8192];
    assert_int_equal(drd("simulate --no-rows --help", out, sizeof out), 0);
    assert_null(strstr(out, "--no-rows"));
    assert_int_equal(drd("help --all simulate", out, sizeof out), 0);
    assert_non_null(strstr(out, "--no-rows"));
}

static void assert_fits(const char *words)
{
    char out[8192];
    assert_int_equal(drd(words, out, sizeof out), 0);
    for (char *rest, *line = strtok_r(out, "\n", &rest); line; line = strtok_r(NULL, "\n", &rest)) {
        if (strlen(line) > 80)
            fail_msg("drd %s: a line has more than 80 columns: %s", words, line);
    }
}

static void help_fits_80_columns(void **state)
{
    (void)state;
    char words[64];
    assert_fits("help");
    assert_fits("help --all");
    for (size_t i = 0; i < cmd_count; i++) {
        snprintf(words, sizeof words, "help --all %s", cmd_table[i]->name);
        assert_fits(words);
    }
}

static void the_calls_are_listed(void **state)
{
    (void)state;
    static char out[65536];
    assert_int_equal(drd("doctor --calls", out, sizeof out), 0);
    assert_non_null(strstr(out, "\n| 0 | `read` | recorded | *fd*, *data*, size | yes |\n"));
    assert_non_null(strstr(out, "\n| 425 | `io_uring_setup` | refused |"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(every_command_is_found_by_its_name), cmocka_unit_test(every_command_describes_itself),
        cmocka_unit_test(every_command_is_documented),  cmocka_unit_test(the_program_answers),
        cmocka_unit_test(help_fits_a_screen),
        cmocka_unit_test(help_lists_the_kinds),
        cmocka_unit_test(every_command_has_help),       cmocka_unit_test(the_calls_are_listed),
        cmocka_unit_test(help_fits_80_columns),         cmocka_unit_test(help_shows_only_the_main_commands),
        cmocka_unit_test(hidden_options_are_listed_only_on_request),    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
