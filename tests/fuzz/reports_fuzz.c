/* Fuzz target: what test runners and their users write. The input is read as a report, as Surefire's settings, and as a
 * pattern of go test, Surefire and Gradle. Each input is also tried with some bytes changed. */
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "runner/failed.h"
#include "runner/go_pattern.h"
#include "runner/jvm.h"
#include "runner/surefire.h"
#include "util/alloc.h"

#define CHANGES 16

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void report_try(const char *data, size_t size)
{
    struct failed_tests failed = {0};
    struct drd_error e = {0};
    const bool is_read = failed_parse(&failed, data, size, &e);
    if (is_read == (e.exit_code != 0))
        abort();
    for (size_t i = 0; i < failed.count; i++)
        if (!failed_has(&failed, failed.test[i].suite, failed.test[i].name))
            abort();
    failed_fini(&failed);
}

static void settings_try(char *data, size_t size)
{
    struct words properties = {0};
    struct words values = {0};
    FILE *in = fmemopen(data, size, "r");
    if (!in)
        return;
    surefire_properties_read(&properties, in);
    surefire_property_list(&values, &properties, "tc");
    fclose(in);
    words_fini(&values);
    words_fini(&properties);
}

static void patterns_try(const char *data, size_t size)
{
    struct go_pattern pattern;
    char *text = xstrndup(data, size < 256 ? size : 256);
    go_pattern_split(&pattern, text);
    if (!pattern.test.count || pattern.test.count != pattern.subtests.count)
        abort();
    go_pattern_fini(&pattern);
    surefire_selects(text, "shop.LogTest$Nested", "append");
    char *setting = xasprintf("requested=%s", text);
    gradle_selects(&(struct words){&setting, 1, 1}, "shop.LogTest$Nested", "append");
    free(setting);
    free(text);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    if (!size)
        return 0;
    char *copy = xmemdup(data, size);
    uint64_t seed = size;
    for (int i = 0; i <= CHANGES; i++) {
        report_try(copy, size);
        settings_try(copy, size);
        patterns_try(copy, size);
        seed = seed * 6364136223846793005u + 1442695040888963407u;
        copy[(seed >> 33) % size] = (char)(seed >> 24);
    }
    free(copy);
    return 0;
}
