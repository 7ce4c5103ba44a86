#include "launch/test_command.h"

#include <stdlib.h>
#include <string.h>

#include "runner/gradle_whole.h"
#include "util/alloc.h"
#include "verify/target.h"

bool test_command_prepare(struct test_command *t, char *const *typed, const volatile int *stop, struct drd_error *e)
{
    *t = (struct test_command){0};
    if (!runner_compiles(typed)) {
        words_add_all(&t->words, typed);
        const bool is_good = runner_go_adopt(&t->words, e) && gradle_command_prepare(&t->words, e);
        t->is_built = t->words.count && strcmp(t->words.word[0], typed[0]) != 0;
        return is_good;
    }

    struct runner_tests tests;
    t->is_built = runner_build(&(struct runner_request){.command = typed, .is_whole = true, .stop = stop}, &tests, e);
    if (t->is_built) {
        const struct runner_test *all = &tests.test[0];
        words_add_all(&t->words, all->command.word);
        t->directory = xstrdup(all->directory);
        for (size_t i = 0; i < all->environment.count; i++)
            target_variable_set(all->environment.word[i]);
    }
    runner_tests_fini(&tests);
    return t->is_built;
}

void test_command_fini(struct test_command *t)
{
    words_fini(&t->words);
    free(t->directory);
    *t = (struct test_command){0};
}
