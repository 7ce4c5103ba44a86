/* Where in the program a command failed. */
#include <inttypes.h>
#include <signal.h>
#include <string.h>
#include <sys/wait.h>

#include "account/account.h"
#include "account/helpers.h"
#include "account/panics.h"
#include "hang/hang.h"
#include "program/owner.h"
#include "source/test_code.h"
#include "store/redact.h"
#include "util/text.h"
#include "verdict/conclusion.h"

/* The first function of the program's own that has a line: what its libraries put inline there says less. `frames`:
 * none has one. */
static size_t first_own(const struct replay_frame *frame, size_t frames)
{
    size_t first = frames;
    for (size_t i = frames; i-- > 0;) {
        if (frame[i].line)
            first = i;
    }
    for (size_t i = first; i < frames; i++) {
        if (frame[i].line && !replay_frame_is_library(&frame[i]))
            return i;
    }
    return first;
}

/* The frame that the words name, else the first that has a line. A test runner writes what its tests said some time
 * later: then the stack is that of the runner, and of no use. */
static size_t first_frame(const struct failure_item *item, const struct replay_frame *frame, size_t frames)
{
    for (size_t i = 0; item->line && i < frames; i++) {
        bool is_named =
            frame[i].line == item->line && !strcmp(text_base_name(frame[i].file), text_base_name(item->file));
        if (is_named)
            return i;
    }
    return item->line ? frames : first_own(frame, frames);
}

static void take_frames(struct account *a, const struct replay_frame *frame, size_t first, size_t found)
{
    if (first < found)
        helpers_take(a, frame + first, found - first);
}

/* A stack that has only library frames, as the threads of a Go runner do, says nothing about the test. */
static void take_own(struct account *a, const struct replay_frame *frame, size_t first, size_t found)
{
    if (first < found && !replay_frame_is_library(&frame[first]))
        take_frames(a, frame, first, found);
}

/* What a shell prints is its script's: the place in the shell itself would help nobody. */
bool account_is_by_shell(const struct run *run, uint32_t process)
{
    static const char *const shells[] = {"sh", "dash", "bash", "ksh", "mksh", "zsh", "busybox", NULL};
    const struct store_process *p = store_process_find(run->process, run->processes, process);
    return p && p->exe && text_is_any(text_base_name(p->exe), shells);
}

/* A Java failure has its place from its printed trace. The replayed Java frames would change its fingerprint. */
static size_t native_frames_read(const struct run *run, uint32_t process, uint64_t event,
                                 struct replay_frame frame[FRAMES_MAX])
{
    struct drd_error e = {0};
    char note[256];
    size_t found = 0;
    replay_frames(run, process, event, frame, FRAMES_MAX, &found, note, &e);
    return replay_frames_native(frame, found);
}

static void add_source(struct account *a, const struct run *run)
{
    struct replay_frame frame[FRAMES_MAX];
    const struct failure_item *item = a->item;
    bool is_known = item->line && item->function[0] && !helpers_need_stack(item);
    bool has_only_begun = *item->test && !*item->message; /* The stack is that of its runner. */
    if (!item->process || is_known || has_only_begun || a->frames || !store_has(run->store, STORE_STREAMS) ||
        account_is_by_shell(run, item->process))
        return;
    const size_t found = native_frames_read(run, item->process, item->event, frame);
    const size_t left = helpers_skip_handler(a, run->store, item->process, item->event, frame, found);
    const size_t named = first_frame(item, frame, left);
    /* A handler may only have flushed the report of a check that failed long before the signal. */
    const bool is_check = item->kind == FAILURE_ASSERTION && item->line && !helpers_need_stack(item);
    const bool is_by_handler = named == left && left < found && !is_check;
    take_own(a, frame, is_by_handler ? first_own(frame, left) : named, left);
}

/* When Go's tests time out, the first test in the dump of goroutines may only wait for its subtest. */
static void add_subtest(struct account *a)
{
    const struct hangs *all = a->verdict->hangs;
    const struct waits *waits = all && all->count ? &all->item[0].waits : NULL;
    const struct waiter *subtest = NULL;
    bool names_parent = false;
    if (!waits || waits->process != a->item->process || hangs_event(all))
        return;

    for (const struct waiter *w = waits->waiter; w < waits->waiter + waits->waiters; w++) {
        names_parent |= w->test == TEST_AWAITS_OTHERS && first_frame(a->item, w->frame, w->frames) < w->frames;
        if (w->test == TEST_RUNS && (!subtest || w->id > subtest->id))
            subtest = w;
    }
    if (!a->item->line || !names_parent || !subtest)
        return;
    take_frames(a, subtest->frame, first_own(subtest->frame, subtest->frames), subtest->frames);
    a->visit = (struct excerpt_visit){waits->process, subtest->id, .event = waits->event};
}

/* Who died by a signal of its own doing: a node, else the command or what it ran; or the command that timed out. */
static const struct store_process *find_crashed(const struct conclusion *c, const struct run *run, int *signal)
{
    const struct failure_ending *crash = &c->failure.crash;
    if (c->crashed && WIFSIGNALED(c->crash_status)) {
        *signal = WTERMSIG(c->crash_status);
        return c->crashed;
    }
    if (!c->crashed && !crash->process && c->failure.command.end == FAILURE_END_TIMEOUT) {
        *signal = SIGTERM; /* it waits where it was ended */
        return store_process_find(run->process, run->processes, c->failure.command.process);
    }
    if (c->crashed || !crash->process)
        return NULL;
    *signal = crash->status;
    return store_process_find(run->process, run->processes, crash->process);
}

/* Where that was. A fault is no event, and comes after the last one; abort() ends by sending itself a signal, which
 * is the last. Words that name the failure have a place of their own. */
static void add_fault(struct account *a, const struct conclusion *c, const struct run *run)
{
    struct replay_frame frame[FRAMES_MAX];
    int signal = 0;
    const struct store_process *p = find_crashed(c, run, &signal);
    bool is_fault = signal == SIGTERM || signal == SIGSEGV || signal == SIGBUS || signal == SIGFPE || signal == SIGILL;
    bool is_told = a->item && (a->item->line || (account_is_telling(a) && !is_fault));
    if (!p || !p->events || is_told || (!is_fault && signal != SIGABRT) || !store_has(run->store, STORE_STREAMS))
        return;

    /* A replay has no full disk, and runs past the access. The library that maps the file made the last call. */
    const bool replays = is_fault && signal != SIGBUS;
    const uint64_t event = replays ? p->events : p->events - 1;
    size_t found = native_frames_read(run, p->number, event, frame);
    found = helpers_skip_handler(a, run->store, p->number, event, frame, found);
    a->has_faulted |= is_fault && signal != SIGTERM;
    take_frames(a, frame, signal == SIGBUS ? 0 : first_own(frame, found), found);
    const struct replay_frame *top = a->frame;
    if (signal == SIGTERM && (replay_frame_is_library(top) || function_runs_tasks(top->function)))
        a->frames = a->skips = 0;
    if (a->frames)
        a->visit = (struct excerpt_visit){p->number, .event = event};
}

/* Symbols may have been installed since the site was stored. */
static bool is_site(const struct replay_frame *f, const struct replay_frame *site)
{
    const bool is_same_call = f->offset == site->offset && text_is(f->object, site->object);
    return is_same_call && (!site->line || f->line == site->line);
}

/* A test's own check keeps its line. */
static void add_site(struct account *a, const struct run *run)
{
    const struct crash_site *site = a->site;
    const bool is_other_check = a->item && a->item->line && a->item->process != site->process;
    if (is_other_check && !account_is_by_shell(run, a->item->process))
        return;

    struct replay_frame frame[FRAMES_MAX];
    size_t first = 0;
    const size_t found = native_frames_read(run, site->process, site->event, frame);
    while (first < found && !is_site(&frame[first], &site->place))
        first++;

    a->is_at_site = true;
    a->has_faulted = site->is_fault;
    a->visit = (struct excerpt_visit){site->process, .event = site->event};
    if (first == found) {
        helpers_take(a, &site->place, 1);
        return;
    }
    helpers_skip(a, frame, first);
    take_frames(a, frame, first, found);
}

/* A test also panics or aborts when one of its own checks fails. */
static bool is_raised_by_test(const struct account *a, struct store *s, uint32_t process)
{
    const struct failure_item *item = a->item && a->item->process == process ? a->item : NULL;
    if (item && (item->stack.is_raised_by_test_library || failure_is_go_timeout(item)))
        return true;
    if (item && item->stack.dependency.line)
        return false;

    struct replay_frame place = a->frames ? a->frame[0] : (struct replay_frame){0};
    if (item && item->line)
        place = replay_frame_at(item->function, item->file, item->line);
    return place.line && source_is_of_tests(s, process, &place);
}

static void crash_find(struct account *a, const struct run *run)
{
    const struct failure_ending *killed = &a->failure->crash;
    const struct failure_item *item = account_is_telling(a) ? a->item : NULL;
    struct flow_at at = {.process = killed->process, .sequence = killed->event};
    if (item && (item->kind == FAILURE_PANIC || item->panic || item->process == killed->process))
        at = (struct flow_at){.process = item->process, .sequence = item->event};
    if (!at.process || is_raised_by_test(a, run->store, at.process))
        return;

    const struct moment *moment = &a->verdict->moment;
    if (moment_is_known(moment) && moment->at.process == at.process)
        at = moment->at;
    else
        stream_time(run->store, at.process, at.sequence, &at.time, NULL);
    a->crash = at;
}

void account_find_source(struct account *a, const struct conclusion *c, const struct run *run, bool may_replay)
{
    if (a->item) {
        a->visit = (struct excerpt_visit){a->item->process, .event = a->item->event, .report = a->item};
        add_subtest(a);
    }
    if (a->site)
        add_site(a, run);
    else if (may_replay)
        add_fault(a, c, run);
    if (!panics_choose(a, run, may_replay) && a->item && may_replay)
        add_source(a, run);
    helpers_conclude(a);
    crash_find(a, run);
}

void account_frame_text(const struct replay_frame *f, char *out, size_t size)
{
    if (f->line)
        text_copy(verdict_function_name(f).text, out, size);
    else if (*f->function)
        snprintf(out, size, "%s of %s", f->function, f->object);
    else
        snprintf(out, size, "%s+0x%" PRIx64, f->object, f->offset);
}

struct replay_frame account_place(const struct account *a)
{
    if (a->frames)
        return a->frame[0];
    return a->item ? replay_frame_at(a->item->function, a->item->file, a->item->line) : (struct replay_frame){0};
}
