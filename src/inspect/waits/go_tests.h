/* Which tests a Go test program ran, from its replay. Without -test.v, the program prints PASS even if its test was
 * skipped. Running it with that flag would give a different run. */
#ifndef DRD_WAITS_GO_TESTS_H
#define DRD_WAITS_GO_TESTS_H

#include "store/store.h"

struct go_tests {
    unsigned begun, skipped; /* of the tests that were asked for */
    bool has_begun_any;
    bool has_ended; /* The program got past its last test. */
};

/* `test` is the name of a test or subtest; "" asks for all top-level tests. False: `p` is no Go program, or it cannot
 * be replayed here. */
bool go_tests_replay(struct go_tests *out, const struct run *run, const struct store_process *p, const char *test);

#endif
