/* Tests whether a rejected history failed the test: a replay gets "Ok" from porcupine instead. A test that expects the
 * rejection, or ignores it, then still fails. The replay lasts only while the test makes its recorded calls. */
#include "clients/checked.h"
#include "clients/porcupine.h"
#include "tracer/inspector.h"
#include "values/resolve.h"

#define REJECTED "Illegal"
#define ACCEPTED "Ok"

enum place { AT_FAILURE, AT_TEST_END, AT_CHECK, AT_RESULT, AT_WRITE };

/* With -v, a message is written before Fail is called, and the replay may diverge there. */
static const char *const failing_functions[] = {"testing.(*common).Fail",   "testing.(*common).Error",
                                                "testing.(*common).Errorf", "testing.(*common).Fatal",
                                                "testing.(*common).Fatalf", "runtime.gopanic"};

static void place_add(struct inspector *in, uint64_t address, enum place place)
{
    const size_t known = in->points;
    if (inspector_break(in, address) == known)
        in->tag[known] = place;
}

static void places_add(struct inspector *in)
{
    struct pclntab_function f;
    for (uint64_t i = 0; pclntab_function_at(&in->go->table, i, &f); i++) {
        if (go_name_matches(pclntab_name(&in->go->table, &f), PORCUPINE_CHECK, NULL))
            place_add(in, inspector_go_body(in, f.entry), AT_CHECK);
    }
    for (size_t i = 0; i < sizeof failing_functions / sizeof *failing_functions; i++)
        place_add(in, inspector_go_function(in, failing_functions[i]), AT_FAILURE);
    place_add(in, inspector_go_function(in, "testing.(*common).runCleanup"), AT_TEST_END);
}

/* The new text overwrites the constant. A comparison with that constant then fails by its length. */
static void result_accept(struct inspector *in)
{
    inspector_write(in, inspector_result(in, 0, 0), ACCEPTED, strlen(ACCEPTED));
    inspector_result_set(in, 0, 1, strlen(ACCEPTED));
}

/* Returns from the entry of File.Write with the length of its argument, and no error. */
static void write_skip(struct inspector *in)
{
    const uint64_t results[] = {inspector_argument(in, 2), 0, 0};
    const uint64_t stack = inspector_register(in, RSP) + sizeof(uint64_t);
    inspector_jump(in, inspector_return_address(in), stack, 0, results, sizeof results / sizeof *results);
}

static enum check_effect effect_watch(struct inspector *in, const struct unexplained *u, const struct moment *m,
                                      bool skips_writes)
{
    bool is_accepted = false;
    while (inspector_next_hit(in, m->at.sequence)) {
        const enum place place = (enum place)inspector_hit_tag(in, 0);
        const uint64_t task = inspector_task(in);
        if (place == AT_CHECK) {
            place_add(in, inspector_return_address(in), AT_RESULT);
        } else if (place == AT_RESULT) {
            const bool is_due = task == u->task && in->begin + inspector_now(in) >= u->checked;
            if (is_due && inspector_result(in, 0, 1) == strlen(REJECTED)) {
                result_accept(in);
                is_accepted = true;
                if (skips_writes)
                    place_add(in, inspector_go_entry(in, "os.(*File).Write"), AT_WRITE);
            }
        } else if (place == AT_WRITE) {
            write_skip(in);
        } else if (is_accepted && task == m->task) {
            return place == AT_FAILURE ? EFFECT_NONE : EFFECT_FAILS_TEST;
        }
    }
    if (!is_accepted)
        return inspector_is_lost(in) ? EFFECT_UNTRIED : EFFECT_UNKNOWN;
    const bool has_passed_failure = !skips_writes && !in->has_failed && in->stop->event >= m->at.sequence;
    return has_passed_failure ? EFFECT_FAILS_TEST : EFFECT_UNKNOWN;
}

static enum check_effect replay_try(const struct checked_process *p, const struct unexplained *u,
                                    const struct moment *m, bool skips_writes)
{
    const struct tracer_options options = {
        .process = p->number,
        .is_implicit = true,
        .allowance = allowance_begin("the effect of porcupine's result", p->run->process, p->run->processes)};
    struct inspector *in = inspector_open(p->run, &options, &(struct drd_error){0});
    if (!in)
        return EFFECT_UNTRIED;

    enum check_effect effect = EFFECT_UNKNOWN;
    if (in->go && in->has_registers) {
        inspector_read_times(in);
        places_add(in);
        effect = effect_watch(in, u, m, skips_writes);
    }
    inspector_close(in);
    return effect;
}

/* A test that prints the result diverges at once. Without its output, it may get far enough. */
enum check_effect check_effect_try(const struct checked_process *p, const struct unexplained *u, const struct moment *m)
{
    const enum check_effect effect = replay_try(p, u, m, false);
    return effect == EFFECT_UNKNOWN ? replay_try(p, u, m, true) : effect;
}
