/* Whether a place in the project's code belongs to its tests or to its product. */
#ifndef DRD_SOURCE_TEST_CODE_H
#define DRD_SOURCE_TEST_CODE_H

#include "replay/frames.h"

/* Names decide (program/test_names.h), and the source if it is on this machine: a Go file that imports the package
 * testing, and Rust code under #[cfg(test)], belong to the tests. `process` ran the code. */
bool source_is_of_tests(struct store *s, uint32_t process, const struct replay_frame *place);

#endif
