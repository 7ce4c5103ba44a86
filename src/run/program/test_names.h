/* Whether names say that code belongs to a project's tests. Only names tell, so the answer is a hint;
 * source/test_code.h also reads the source. */
#ifndef DRD_PROGRAM_TEST_NAMES_H
#define DRD_PROGRAM_TEST_NAMES_H

#include <stdbool.h>

/* It looks at the file, its folder and the function. Each text may be empty. */
bool name_is_of_tests(const char *path, const char *function);
/* It looks at all folders of the path. */
bool folders_are_of_tests(const char *path);
/* Whether the function is this test, or a closure in it. `test` is as its runner calls it; "" stands for any test. */
bool function_is_test(const char *function, const char *test);

#endif
