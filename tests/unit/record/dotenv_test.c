/* The values that a .env file gives, and what it says about the shell's values. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdlib.h>
#include <string.h>

#include "record/procfile.h"
#include "util/alloc.h"
#include "util/temporary.h"
#include "util/text.h"
#include "util/textfile.h"

static struct drd_error error;
static char warning[PATH_MAX];
static unsigned warnings;

static void warn(const char *text)
{
    text_copy(text, warning, sizeof warning);
    warnings++;
}

/* The shell has FULL and EMPTY, but neither NONE nor X. */
static bool file_export(const char *text)
{
    setenv("FULL", "outer", 1);
    setenv("EMPTY", "", 1);
    unsetenv("NONE");
    unsetenv("X");
    error = (struct drd_error){0};
    warnings = 0;

    char directory[PATH_MAX];
    char *prefix = xasprintf("%s/dotenv", temporary_directory());
    assert_true(temporary_tree_create(prefix, directory, NULL));
    char *path = xasprintf("%s/.env", directory);
    assert_true(textfile_write(path, text));
    const bool is_read = dotenv_export(directory, warn, &error);
    temporary_tree_remove(directory);
    free(path);
    free(prefix);
    return is_read;
}

static void gives(const char *text, const char *wanted)
{
    assert_true(file_export(text));
    const char *value = getenv("X");
    assert_string_equal(value ? value : "(unset)", wanted);
}

static void references_choose_as_in_a_shell(void **state)
{
    (void)state;
    gives("X=${FULL:-d},${EMPTY:-d},${NONE:-d}", "outer,d,d");
    gives("X=${FULL-d},${EMPTY-d},${NONE-d}", "outer,,d");
    gives("X=${FULL:+d},${EMPTY:+d},${NONE:+d}", "d,,");
    gives("X=${FULL+d},${EMPTY+d},${NONE+d}", "d,d,");
    gives("X=${FULL:=d},${EMPTY=d},${NONE:=d},$NONE", "outer,,d,d");
    gives("X=${FULL:?},${EMPTY?}", "outer,");
    gives("X=${FULL:-${NONE:?}}", "outer");
    assert_false(file_export("X=\"${NONE:-${EMPTY:?ask for $FULL}}\""));
    assert_non_null(strstr(error.message, "EMPTY needs a value: ask for $FULL"));
}

static void a_default_is_any_word(void **state)
{
    (void)state;
    gives("X=${NONE:-}", "");
    gives("X=${NONE:-${EMPTY:-$FULL/a}}/b", "outer/a/b");
    gives("X=${NONE:-a #b} # comment", "a #b");
    gives("X=\"${NONE:-\"a $FULL\"}\"", "a outer");
    gives("X=${NONE:-'$FULL'}", "$FULL");
    gives("X=${NONE:-{\"a\":1}}", "{\"a\":1}");
    gives("\357\273\277export\tX = ${NONE:-d} \r\n", "d");
}

static void other_dollars_stay(void **state)
{
    (void)state;
    gives("X='${FULL:-d}'", "${FULL:-d}");
    gives("X=a$NONE${NONE}${:-d}${FULL:", "a$NONE${NONE}${:-d}${FULL:");
    gives("X=${NONE:-d\n}", "${NONE:-d");
}

static void prose_sets_nothing(void **state)
{
    (void)state;
    gives("X: \"never closed\\", "(unset)");
    gives("Note: 'tis old\nX='1'\n", "1");
    gives("Note: \"see below\nX=1\n", "1");
    gives("X: \"two\nlines\"\n", "two\nlines");
    assert_false(file_export("X=\"never closed\n"));
    assert_non_null(strstr(error.message, "the value of X lacks its closing quote"));
}

static void an_override_is_named_without_values(void **state)
{
    (void)state;
    gives("FULL=first\nFULL=inner\nX=$FULL", "inner");
    assert_int_equal(warnings, 1);
    assert_true(
        text_ends(warning, "overrides the shell's FULL; to keep the shell's value, write FULL=${FULL:-DEFAULT}"));

    gives("FULL=${FULL:-d}\nEMPTY=1\nEMPTY=\nX=1\nX=2", "2");
    assert_int_equal(warnings, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(references_choose_as_in_a_shell),
        cmocka_unit_test(a_default_is_any_word),
        cmocka_unit_test(other_dollars_stay),
        cmocka_unit_test(prose_sets_nothing),
        cmocka_unit_test(an_override_is_named_without_values),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
