#include "explore/search_plan.h"

#include <inttypes.h>
#include <string.h>
#include <unistd.h>

#include "simulate/plan.h"
#include "store/states_option.h"
#include "util/alloc.h"
#include "util/text.h"
#include "util/units.h"

struct mix {
    enum schedule_kind holds;
    bool has_delays;
};

/* Seed 1 has neither holds nor delays, so that a plain failure is found in its plain form. Holds cost time, which a
 * search with faults needs for those. */
static struct mix mix_of_seed(uint64_t seed, bool has_faults)
{
    static const struct mix mix[] = {
        {SCHEDULE_SHORT, true}, {SCHEDULE_NONE, true},  {SCHEDULE_SHORT, false}, {SCHEDULE_LONG, true},
        {SCHEDULE_NONE, true},  {SCHEDULE_SHORT, true}, {SCHEDULE_LONG, true},   {SCHEDULE_SHORT, false},
    };
    const uint64_t count = sizeof mix / sizeof *mix;
    if (seed == 1 || (has_faults && seed % 3))
        return (struct mix){0};
    return mix[(has_faults ? seed / 3 : seed) % count];
}

static struct mix mix_of(const struct search_plan *o, uint64_t seed)
{
    const char *choice = o->holds ? o->holds : "none";
    if (!strcmp(choice, "mixed") && o->inside)
        return (struct mix){0};
    if (!strcmp(choice, "mixed"))
        return mix_of_seed(seed, o->has_faults);
    if (!strcmp(choice, "delays"))
        return (struct mix){.has_delays = mix_of_seed(seed, o->has_faults).has_delays};
    if (!strcmp(choice, "short"))
        return (struct mix){.holds = SCHEDULE_SHORT};
    return (struct mix){.holds = strcmp(choice, "long") ? SCHEDULE_NONE : SCHEDULE_LONG};
}

/* Tests break when a full second begins at the wrong moment. So every other run starts shortly before one: up to 1 ms
 * before, up to 2 ms, and so on. */
static uint64_t clock_start(uint64_t seed)
{
    const uint64_t luck = schedule_draw(seed, 0, 5);
    const uint64_t range = luck & 1 ? SECOND : SECOND >> (1 + (luck >> 1 & 0xffff) % 10);
    return SECOND - 1 - (luck >> 20) % range;
}

/* The memory is the same on every machine, as the result must be. Root ignores permissions natively, so its tests may
 * rely on that. */
const char *search_plan_guards(void)
{
    static char text[96];
    const int length = snprintf(text, sizeof text, "built visible\nmemory %" PRId64 "G\n", PLAN_MEMORY_USUAL >> 30);
    if (geteuid())
        snprintf(text + length, sizeof text - (size_t)length, "permissions %u\n", geteuid());
    return text;
}

char *search_plan_text(const struct search_plan *o, uint64_t seed)
{
    const struct mix mix = mix_of(o, seed);
    char *text = NULL;
    size_t size;
    FILE *out = xopen_memstream(&text, &size);
    if (o->inside)
        fputs(o->inside, out);
    if (o->polls_briefly)
        fputs(SEARCH_BRIEF_POLLS, out);
    if (o->lowers_settings)
        fputs(SEARCH_LOW_SETTINGS, out);
    if (o->has_paths)
        fputs("places paths\n", out);
    if (mix.holds)
        fprintf(out, "holds %s %" PRIu64 "\nlines all\n", schedule_kind_name(mix.holds), seed);
    if (mix.has_delays)
        fprintf(out, "delays %" PRIu64 "\n", seed);
    if (states_option_is_set(NULL) && seed % 2 == 0)
        fprintf(out, "skews %" PRIu64 "\n", seed);
    fprintf(out, "clock 0.%09" PRIu64 "\nfiles %" PRIu64 "\nloops timed\ncounter timed\n", clock_start(seed), seed);
    fputs("jvm timed\n", out);
    fprintf(out, "%s%s", o->has_workload ? SEARCH_WORKLOAD : "", search_plan_guards());
    fprintf(out, "limit %" PRIu64 "\n", o->limit ? o->limit : SEARCH_LIMIT);
    fclose(out);
    return text;
}

char *search_plan_limit(const char *plan, uint64_t seconds)
{
    char *text = NULL;
    size_t size;
    FILE *out = xopen_memstream(&text, &size);
    fprintf(out, "limit %" PRIu64 "\n", seconds);
    for (const char *line = plan; line && *line;) {
        const size_t length = strcspn(line, "\n");
        if (!text_starts(line, "limit "))
            fprintf(out, "%.*s\n", (int)length, line);
        line += length + (line[length] == '\n');
    }
    fclose(out);
    return text;
}

bool search_plan_has(const char *text, enum plan_kind kind)
{
    struct plan plan;
    if (!text || !plan_read(&plan, text, &(struct drd_error){0}))
        return false;
    const bool is_found = plan_find(&plan, kind);
    plan_fini(&plan);
    return is_found;
}

bool search_plan_is_continued(const char *plan)
{
    struct drd_error e = {0};
    struct plan p;
    if (!plan)
        return false;
    if (!plan_read(&p, plan, &e))
        return true;

    bool is_continued = false;
    for (size_t i = 0; i < p.count; i++)
        is_continued |= p.step[i].kind != PLAN_HOLDS && !plan_is_setting(&p.step[i]);
    plan_fini(&p);
    return is_continued;
}
