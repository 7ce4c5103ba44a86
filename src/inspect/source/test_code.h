/* Whether a place in the project's code belongs to its tests or to its product. No other file decides that. */
#ifndef DRD_SOURCE_TEST_CODE_H
#define DRD_SOURCE_TEST_CODE_H

#include "replay/frames.h"

/* Whether the name of the file, of its folder or of the function says so. Each text may be empty. */
bool name_is_of_tests(const char *path, const char *function);
/* This also looks at the project's other folders, and at the source if it is on this machine: a Go file that imports
 * the package testing, and Rust code under #[cfg(test)], belong to the tests. `process` ran the code. */
bool source_is_of_tests(struct store *s, uint32_t process, const struct replay_frame *place);

#endif
