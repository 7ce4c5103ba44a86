#include "states/inputs.h"

#include <string.h>

#define COUNT(array) (sizeof(array) / sizeof *(array))
#define CLOCK_SHIFT_SECONDS INT64_C(34567891) /* 400 days, and a change to every unit below that */
#define RANDOM_SHIFT UINT64_C(0x1e3779b97f4a7c15)
#define BUFFER_MOST 64

static const struct input_source sources[] = {
    {"time.Now", STATES_CLOCK, ALTER_TIME, 0},
    {"time.Since", STATES_CLOCK, ALTER_DURATION, 3},
    {"time.Until", STATES_CLOCK, ALTER_DURATION, 3},
    {"crypto/rand.Read", STATES_RANDOM, ALTER_BUFFER, 0},
    {"crypto/rand.(*reader).Read", STATES_RANDOM, ALTER_BUFFER, 1},
    {"crypto/rand.(*devReader).Read", STATES_RANDOM, ALTER_BUFFER, 1},
    {"crypto/internal/fips140/drbg.Read", STATES_RANDOM, ALTER_BUFFER, 0},
    {"math/rand.(*rngSource).Int63", STATES_RANDOM, ALTER_NUMBER, 1},
    {"math/rand.(*rngSource).Uint64", STATES_RANDOM, ALTER_NUMBER, 1},
    {"math/rand.(*lockedSource).Int63", STATES_RANDOM, ALTER_NUMBER, 1},
    {"math/rand.(*lockedSource).Uint64", STATES_RANDOM, ALTER_NUMBER, 1},
    {"math/rand.(*fastSource).Int63", STATES_RANDOM, ALTER_NUMBER, 1},
    {"math/rand.(*runtimeSource).Int63", STATES_RANDOM, ALTER_NUMBER, 1},
    {"math/rand.(*runtimeSource).Uint64", STATES_RANDOM, ALTER_NUMBER, 1},
    {"math/rand/v2.(*runtimeSource).Uint64", STATES_RANDOM, ALTER_NUMBER, 1},
    {"math/rand/v2.(*PCG).Uint64", STATES_RANDOM, ALTER_NUMBER, 1},
    {"math/rand/v2.(*ChaCha8).Uint64", STATES_RANDOM, ALTER_NUMBER, 1},
    {"runtime.mapiterinit", STATES_MAP_ORDER, ALTER_NOTHING, 0},
    {"runtime.mapIterStart", STATES_MAP_ORDER, ALTER_NOTHING, 0},
    {"sync.(*Map).Range", STATES_MAP_ORDER, ALTER_NOTHING, 0},
    {"internal/sync.(*HashTrieMap[...]).iter", STATES_MAP_ORDER, ALTER_NOTHING, 0},
    {"syscall.Getenv", STATES_ENVIRONMENT, ALTER_NOTHING, 0},
    {"os.OpenFile", STATES_ENVIRONMENT, ALTER_NOTHING, 0},
    {"os.statNolog", STATES_ENVIRONMENT, ALTER_NOTHING, 0},
    {"os.hostname", STATES_ENVIRONMENT, ALTER_NOTHING, 0},
    {"time.(*Location).lookup", STATES_ENVIRONMENT, ALTER_NOTHING, 0},
};

bool lines_equal(const struct states_line *a, const struct states_line *b)
{
    return a->line == b->line && !strcmp(a->file, b->file);
}

static uint64_t source_address(struct cursor *c, const struct input_source *s)
{
    return inspector_go_function(c->in, s->function);
}

/* Of other languages only Rust's clocks are known, by their mangled names. */
static const struct input_source rust_clock = {"", STATES_CLOCK, ALTER_NOTHING, 0};

void inputs_break(struct cursor *c)
{
    struct binary *b = c->binary;
    if (!b->program->go && !b->clocks.count) {
        symbols_resolve(b->program, "10SystemTime3now", &b->clocks);
        symbols_resolve(b->program, "7Instant3now", &b->clocks);
    }
    for (size_t i = 0; i < b->clocks.count; i++)
        inspector_break(c->in, b->clocks.site[i].address);
    for (size_t i = 0; i < COUNT(sources); i++)
        inspector_break(c->in, source_address(c, &sources[i]));
}

/* Encoders and fmt iterate through reflect, and most of them sort. A map with one element has one order. */
static bool can_differ(struct cursor *c, const struct input_source *s)
{
    if (strncmp(s->function, "runtime.map", 11) != 0)
        return true;
    const char *caller = inspector_go_name(c->in, inspector_return_address(c->in));
    return strncmp(caller, "reflect.", 8) != 0 && inspector_word(c->in, inspector_argument(c->in, 1)) > 1;
}

const struct input_source *input_here(struct cursor *c)
{
    const char *function = inspector_go_name(c->in, inspector_pc(c->in));
    for (const struct input_source *s = sources; s < sources + COUNT(sources); s++) {
        if (!strcmp(s->function, function) && source_address(c, s) == inspector_pc(c->in))
            return can_differ(c, s) ? s : NULL;
    }
    return sites_have(&c->binary->clocks, inspector_pc(c->in)) ? &rust_clock : NULL;
}

bool rerun_continues(struct rerun *r)
{
    inspector_break(r->cursor->in, r->end->pc);
    while (cursor_move(r->cursor)) {
        if (inspector_task(r->cursor->in) != r->end->task)
            continue;
        r->applies -= inspector_pc(r->cursor->in) == r->end->pc;
        return r->applies > 0;
    }
    return false;
}

static void result_alter(struct cursor *c, const struct input_source *s, const uint64_t buffer[2], int64_t sign)
{
    const int64_t seconds = sign * CLOCK_SHIFT_SECONDS;
    const uint64_t first = inspector_result(c->in, s->arguments, 0);
    uint8_t bytes[BUFFER_MOST];
    const size_t length = buffer[1] < sizeof bytes ? buffer[1] : sizeof bytes;
    if (s->alteration == ALTER_TIME) { /* time.Now has its seconds in the first word, and a monotonic reading. */
        inspector_result_set(c->in, 0, 1, inspector_result(c->in, 0, 1) + (uint64_t)(seconds * 1000000000));
        inspector_result_set(c->in, 0, 0, (first + ((uint64_t)seconds << 30)) & ~(first & -first & 0x3fffffff));
    } else if (s->alteration == ALTER_DURATION) {
        inspector_result_set(c->in, s->arguments, 0, first + (uint64_t)(seconds * 1000000007));
    } else if (s->alteration == ALTER_NUMBER) {
        inspector_result_set(c->in, s->arguments, 0, (first + (uint64_t)sign * RANDOM_SHIFT) & INT64_MAX);
    } else if (reader_read(&c->reader, buffer[0], bytes, length)) {
        for (size_t i = 0; i < length; i++)
            bytes[i] += (uint8_t)(sign * 37);
        cursor_write(c, buffer[0], bytes, length);
    }
}

void rerun_alter(struct rerun *r, enum states_input_kind kind, const struct states_line *line, int64_t sign)
{
    struct cursor *c = r->cursor;
    const struct input_source *open = NULL;
    uint64_t returns_to = 0, buffer[2] = {0};
    inputs_break(c);
    while (rerun_continues(r)) {
        const struct input_source *s = open ? NULL : input_here(c);
        struct states_line at;
        if (open && inspector_pc(c->in) == returns_to) {
            result_alter(c, open, buffer, sign);
            open = NULL;
        } else if (s && s->alteration && s->kind == kind &&
                   (!line || (cursor_line(c, false, &at) && lines_equal(&at, line)))) {
            open = s;
            returns_to = inspector_return_address(c->in);
            buffer[0] = inspector_argument(c->in, s->arguments);
            buffer[1] = inspector_argument(c->in, s->arguments + 1);
            inspector_break(c->in, returns_to);
        }
    }
}
