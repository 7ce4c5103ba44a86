/* A kept tracer has only its checkpoints, which never run. It blocks no signals, and its process is gone. */
#include <assert.h>
#include <stdlib.h>

#include "tracer/keep.h"
#include "trace/slow.h"
#include "tracer/tracee.h"

static const int fatal_signals[] = {SIGINT, SIGTERM, SIGHUP, SIGQUIT, SIGPIPE};

static struct {
    pid_t owner; /* A forked child inherits this struct, but not the traced processes. */
    const struct run *run;
    struct tracer *volatile tracer; /* NULL: none is kept, or it is in use */
} kept;

static struct tracer *kept_own(void)
{
    return kept.owner == getpid() ? kept.tracer : NULL;
}

/* ---- the end of drd ---- */

/* The kernel kills the checkpoints when drd ends. But the staged stream would stay, and it may hold secrets. */
static void stage_abandon(void)
{
    const struct tracer *t = kept_own();
    if (t)
        stage_remove(t->replay->stage.path);
}

static void fatal_signal_handle(int signo)
{
    stage_abandon();
    signal(signo, SIG_DFL);
    raise(signo);
}

/* A signal that the command ignores or handles does not end it here. */
static void handlers_replace(sighandler_t old, sighandler_t new)
{
    for (size_t i = 0; i < sizeof fatal_signals / sizeof *fatal_signals; i++) {
        struct sigaction action;
        if (!sigaction(fatal_signals[i], NULL, &action) && action.sa_handler == old)
            signal(fatal_signals[i], new);
    }
}

/* ---- keeping ---- */

static bool options_are_plain(const struct tracer_options *o)
{
    const bool is_for_debugger = o->may_echo || o->wants_pause || o->force;
    return !is_for_debugger && !o->uses_hooks;
}

bool tracer_keep_is_possible(const struct tracer *t)
{
    const struct replay *r = t->replay;
    const bool is_chosen_run = kept.owner == getpid() && kept.run && r->process == kept.run->process;
    /* The ancestors of a forked process would run on meanwhile. */
    return is_chosen_run && options_are_plain(&t->options) && r->slot->group->members == 1;
}

/* Each pass may find another place for such an interruption. An answer must not depend on an earlier question. */
static bool has_passed_place_by_time(const struct tracer *t)
{
    for (size_t i = 0; i < t->index.interruptions; i++) {
        if (t->index.interruption[i].outcome != INTERRUPTION_UNSEEN)
            return true;
    }
    return false;
}

bool tracer_keep_put(struct tracer *t)
{
    if (!t->may_be_kept || !tracer_keep_is_possible(t))
        return false;
    tasks_take_signal(t, 0);
    const bool has_failed = t->last_signal || t->was_stopped || t->is_dead;
    if (has_failed || !checkpoint_nearest(t, &t->begin) || has_passed_place_by_time(t))
        return false;

    /* The processor time of the process counts for this question's allowance only if drd waits for it now. */
    tasks_kill(t);
    while (t->bookmarks)
        position_fini(&t->bookmark[--t->bookmarks]);
    free(t->bookmark);
    t->bookmark = NULL;

    assert(!kept_own());
    kept.tracer = t;
    handlers_replace(SIG_DFL, fatal_signal_handle);
    session_release_signals(t->replay);
    return true;
}

static struct tracer *kept_wake(void)
{
    struct tracer *t = kept_own();
    if (!t)
        return NULL;
    session_take_signals(t->replay);
    handlers_replace(fatal_signal_handle, SIG_DFL);
    kept.tracer = NULL;
    return t;
}

void tracer_keep_drop(void)
{
    struct tracer *t = kept_wake();
    if (t)
        tracer_destroy(t);
}

struct tracer *tracer_keep_take(const struct store *s, const struct tracer_options *options)
{
    const struct tracer *old = kept_own();
    if (!old || !options_are_plain(options))
        return NULL;

    /* A replay that the user did not ask for has stricter checks before it starts. */
    const bool is_checked = old->replay->options.is_implicit || !options->is_implicit;
    if (old->replay->store != s || old->options.process != options->process || !is_checked) {
        tracer_keep_drop();
        return NULL;
    }

    struct tracer *t = kept_wake();
    t->options = *options;
    t->replay->options.notice = options->notice;
    t->replay->options.context = options->context;
    return t;
}

static void *keeping_make(const struct run *run)
{
    return (void *)(uintptr_t)run;
}

static void keeping_end(void *run)
{
    if (run != kept.run)
        return;
    tracer_keep_drop();
    kept.run = NULL;
}

void tracer_keep_begin(const struct run *run)
{
    static const struct run_part keeping = {keeping_make, keeping_end};
    static bool has_exit_handler;
    if (slow_is_chosen(getenv(SLOW_VARIABLE), "tracers"))
        return;
    if (!has_exit_handler)
        has_exit_handler = !atexit(stage_abandon);

    tracer_keep_drop();
    kept.tracer = NULL;
    kept.owner = getpid();
    kept.run = run_part(run, &keeping);
}
