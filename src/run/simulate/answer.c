/* Who answers a question. */
#include "simulate/answer.h"
#include "simulate/chance.h"
#include "simulate/disk.h"
#include "simulate/disk_wait.h"
#include "simulate/fault.h"
#include "simulate/file_time.h"
#include "simulate/jvm.h"
#include "simulate/machine.h"
#include "simulate/socket.h"
#include "simulate/spin.h"
#include "simulate/steps.h"
#include "simulate/user.h"

#include <errno.h>
#include <stdio.h>

#include "trace/calls.h"
#include "trace/numbers.h"

static long nobody(struct machine *m, const struct task *t)
{
    char text[160];
    const struct call_info *info = call_info(t->nr);
    if (t->nr >= 0 && t->nr < (int64_t)sizeof m->told && !m->told[t->nr] && m->options.warn) {
        m->told[t->nr] = 1;
        snprintf(text, sizeof text, "%s (system call %d) is not simulated: it failed with ENOSYS", info ? info->name : "?",
                 (int)t->nr);
        m->options.warn(text);
    }
    return -ENOSYS;
}

/* What the plan makes of the question before anybody answers it. */
static bool decided(struct machine *m, struct task *t, long *result)
{
    struct plan_step *s;
    if (!t->steps || t->begun)
        return false;
    if ((s = step_of(t, PLAN_FRESH))) {
        s->met = true;
        chance_fresh(m, (uint64_t)s->value);
    }
    if ((s = step_of(t, PLAN_CRASH))) {
        s->met = true;
        *result = -EIO; /* nobody hears it */
        fault_crash(m, t->process);
        return true;
    }
    if (t->nr < 0 || !(s = step_of(t, PLAN_FAIL)))
        return false;
    s->met = true;
    *result = -s->value;
    disk_call_fails(m, t, (int)s->value);
    return true;
}

/* It stands there until something else has happened. A message waits on its way, and who sends it goes on. */
static bool stands(struct machine *m, struct task *t)
{
    return t->steps && !t->begun && t->nr >= 0 && !socket_sends(t) && step_waits(m, t);
}

static long anybody(struct machine *m, struct task *t)
{
    static long (*const who[])(struct machine *, struct task *, bool *) = {
        file_errors_answer,
        files_answer, ready_answer, socket_answer, futex_answer, clock_answer, tree_answer, process_answer, signals_answer, pipe_answer,
        disk_answer,  who_answer,   sysv_answer,
    };
    for (size_t i = 0; i < sizeof who / sizeof *who; i++) {
        bool mine = true;
        long result = who[i](m, t, &mine);
        if (mine)
            return result;
    }
    return nobody(m, t);
}

/* What stands in the file is what the plan says. */
static long read_otherwise(struct machine *m, struct task *t, struct plan_step *s, long result)
{
    uint8_t bytes[100];
    size_t size = plan_bytes(s, bytes);
    size = size < (uint64_t)t->arg[2] ? size : (size_t)t->arg[2];
    s->met = !size || user_put(m, t, t->arg[1], bytes, size);
    return s->met ? (long)size : result;
}

/* The step is looked up first: calls that end the thread leave no task behind. */
static long answered(struct machine *m, struct task *t)
{
    struct plan_step *read = t->nr == SYS_read || t->nr == SYS_pread64 ? step_of(t, PLAN_READ) : NULL;
    const enum file_step step = model_aim_step_of(m, t);
    const bool begins_sync = step & FILE_STEP_SYNC && t->deadline == NEVER;
    long result = anybody(m, t);
    if (step && (result >= 0 || begins_sync)) /* A sync counts twice, so that faults also come during it. */
        model_aim_step(m);
    return read && result >= 0 ? read_otherwise(m, t, read, result) : result;
}

static long answered_in_time(struct machine *m, struct task *t)
{
    const long held = disk_wait(m, t);
    if (held)
        return held;
    return file_call_waits(m, t) ? ANSWER_WAIT : answered(m, t);
}

long answer(struct machine *m, struct task *t)
{
    long result;
    m->asking = t;
    jvm_note_call(t);
    servers_note_call(m, t);
    if (t->nr == MAIL_HOLD)
        result = spin_hold_answer(m, t);
    else if (stands(m, t))
        result = ANSWER_WAIT;
    else if (!decided(m, t, &result))
        result = answered_in_time(m, t);
    m->asking = NULL;
    return result;
}
