/* The call of the Java agent (trace/java.h). The agent counts the visits of Java lines itself. The shim gives it the
 * plan, and makes its sleeps. */
#include "shim/java.h"

#include <time.h>

#include "shim/holds.h"

static bool request_read(const struct call *call, struct java_request *request)
{
    return (int)call->arg[0] == JAVA_CALL && !shim_copy(request, (void *)call->arg[3], sizeof *request);
}

static bool is_listed(const struct schedule_sleep *s)
{
    return !s->is_timer && !s->fault.kind && sleep_is_mine(s);
}

static void step_report(int64_t step, enum schedule_state state)
{
    if (schedule && step >= 0 && step < schedule->sleeps)
        schedule_report(&schedule->sleep_state[step], state);
}

void java_before_call(const struct call *call)
{
    struct java_request request;
    char place[SCHEDULE_PLACE] = "";
    if (shim_world != WORLD_LIVE || !request_read(call, &request) || request.operation != JAVA_SLEEP)
        return;
    const long length = request.place ? shim_string(request.place, sizeof place - 1) : 0;
    if (length <= 0 || shim_copy(place, request.place, (size_t)length))
        return;

    step_report(request.value, SCHEDULE_HAPPENED);
    spin_asked();
    const long stack_length = request.stack ? shim_string(request.stack, JAVA_STACK_MOST - 1) : 0;
    hold_make(&(struct hold){.kind = HOLD_SLEEP,
                             .ns = request.ns,
                             .place = place,
                             .visit = (uint32_t)request.visit,
                             .stack = request.stack,
                             .stack_length = stack_length > 0 ? (size_t)stack_length : 0});
}

static long answer_put(const struct call *call, const void *answer, size_t size)
{
    return (size_t)call->arg[2] != size || shim_copy((void *)call->arg[1], answer, size) ? -EINVAL : 0;
}

static long settings_answer(const struct call *call)
{
    struct java_settings settings = {.flags = simulated ? JAVA_IS_SIMULATED : 0};
    if (schedule)
        schedule->has_project_lines = true;
    if (schedule && schedule->has_delays) {
        settings.flags |= JAVA_HAS_DELAYS;
        settings.delay_seed = schedule->delay_seed;
    }
    for (uint32_t i = 0; schedule && i < schedule->sleeps; i++)
        settings.steps += is_listed(&schedule->sleep[i]);
    return answer_put(call, &settings, sizeof settings);
}

static long steps_answer(const struct call *call)
{
    struct java_step *out = (struct java_step *)call->arg[1];
    size_t room = (size_t)call->arg[2] / sizeof *out;
    for (uint32_t i = 0; schedule && i < schedule->sleeps && room; i++) {
        const struct schedule_sleep *s = &schedule->sleep[i];
        const struct java_step step = {i, s->key, s->visit ? s->visit : 1, schedule_last_visit(s), s->ns};
        if (!is_listed(s))
            continue;
        if (shim_copy(out++, &step, sizeof step))
            return -EFAULT;
        room--;
    }
    return 0;
}

static long clock_answer(const struct call *call)
{
    struct timespec now = {0};
    RAW(SYS_clock_gettime, CLOCK_MONOTONIC, &now);
    const uint64_t ns = (uint64_t)now.tv_sec * 1000000000u + (uint64_t)now.tv_nsec;
    return answer_put(call, &ns, sizeof ns);
}

static long now_answer(const struct call *call)
{
    const void *address = simulated ? &simulated->now : NULL;
    return answer_put(call, (const void *)&address, sizeof address);
}

bool java_answer(const struct call *call, long *result)
{
    struct java_request request;
    *result = (int)call->arg[0] == JAVA_THROW_CALL ? 1 : -EFAULT;
    if (!request_read(call, &request))
        return true;

    *result = 0;
    switch (request.operation) {
    case JAVA_SETTINGS: *result = settings_answer(call); break;
    case JAVA_STEPS: *result = steps_answer(call); break;
    case JAVA_PLACED: step_report(request.value, SCHEDULE_PLACED); break;
    case JAVA_SLEEP: break;
    case JAVA_CLOCK: *result = clock_answer(call); break;
    case JAVA_NOW: *result = now_answer(call); break;
    case JAVA_SEED:
    case JAVA_TRIAL: return !simulated;
    default: *result = -EINVAL; break;
    }
    return true;
}
