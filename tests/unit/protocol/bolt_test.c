/* The copy of a bolt database that is rebuilt from a node's writes. */
#include "protocol/bolt.h"

#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "lib/check.h"

static uint64_t address_space(void)
{
    char line[128] = "";
    FILE *statm = fopen("/proc/self/statm", "r");
    assert_non_null(statm);
    assert_non_null(fgets(line, sizeof line, statm));
    fclose(statm);
    return strtoull(line, NULL, 10) * (uint64_t)getpagesize();
}

/* Under `ulimit -v`, a cluster's databases must fit side by side. */
static void it_takes_address_space_as_it_grows(void **state)
{
    (void)state;
    static const uint8_t page[4096] = {1};
    const uint64_t before = address_space();
    struct bolt *b = bolt_create();
    for (uint64_t offset = 2 * sizeof page; offset <= 32 << 20; offset *= 2)
        assert_false(bolt_write(b, offset, page, sizeof page)); /* No transaction is complete. */

    assert_in_range(address_space() - before, 32 << 20, 128 << 20);
    bolt_destroy(b);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(it_takes_address_space_as_it_grows)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
