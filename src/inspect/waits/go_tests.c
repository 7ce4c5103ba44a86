#include "waits/go_tests.h"

#include <string.h>
#include <sys/param.h>

#include "tracer/inspector.h"
#include "util/text.h"

#define TEST_BYTES 512 /* of a testing.T that are searched for its name */
#define NAME_SIZE 160  /* Triage cuts the name of a test there. */

static void string_read(struct inspector *in, uint64_t header, char out[NAME_SIZE])
{
    const uint64_t length = inspector_word(in, header + sizeof(uint64_t));
    out[tracer_read(in->tracer, inspector_word(in, header), out, MIN(length, NAME_SIZE - 1))] = '\0';
}

/* The offset differs between versions of Go, and go test omits DWARF. A test that has just begun has no other text.
 * 0: this is the root of all tests, which has no name. */
static size_t name_offset_find(struct inspector *in, uint64_t test)
{
    char name[NAME_SIZE];
    for (size_t offset = sizeof(uint64_t); offset < TEST_BYTES; offset += sizeof(uint64_t)) {
        string_read(in, test + offset, name);
        if (text_starts(name, "Test") || text_starts(name, "Fuzz"))
            return offset;
    }
    return 0;
}

static void tests_count(struct go_tests *out, struct inspector *in, const char *wanted)
{
    const uint64_t begin = inspector_go_function(in, "testing.tRunner");
    const uint64_t skip = inspector_go_function(in, "testing.(*common).SkipNow");
    const uint64_t end = inspector_go_function(in, "testing.runExamples");
    size_t offset = 0;
    inspector_break(in, begin);
    inspector_break(in, skip);
    inspector_break(in, end);
    for (unsigned hits = 0; in->points && inspector_next_hit(in, TRACER_NO_EVENT); hits++) {
        out->has_ended = inspector_pc(in) == end;
        if (out->has_ended || !hits) /* The first test is the root. */
            continue;

        char name[NAME_SIZE] = "";
        const uint64_t test = inspector_argument(in, 0);
        offset = offset ?: name_offset_find(in, test);
        if (offset)
            string_read(in, test + offset, name);
        const bool is_wanted = *wanted ? text_is(name, wanted) : *name && !strchr(name, '/');
        out->has_begun_any |= *name != '\0';
        out->begun += is_wanted && inspector_pc(in) == begin;
        out->skipped += is_wanted && inspector_pc(in) == skip;
    }
}

bool go_tests_replay(struct go_tests *out, const struct run *run, const struct store_process *p, const char *test)
{
    const struct tracer_options options = {.process = p->number,
                                           .is_implicit = true,
                                           .allowance =
                                               allowance_begin("whether the test ran", run->process, run->processes)};
    struct inspector *in = inspector_open(run, &options, &(struct drd_error){0});
    *out = (struct go_tests){0};
    if (in && in->go)
        tests_count(out, in, test);
    const bool is_known = in && in->go && !inspector_is_lost(in);
    inspector_close(in);
    return is_known;
}
