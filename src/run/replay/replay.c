#include "replay/replay.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "replay/allowance.h"
#include "replay/confine.h"
#include "replay/launch.h"
#include "replay/recorded_by.h"
#include "replay/session.h"
#include "store/machine.h"
#include "store/mask.h"
#include "store/origin.h"
#include "store/redact.h"
#include "util/alloc.h"
#include "util/basis.h"
#include "util/file.h"
#include "util/installed.h"
#include "util/processors.h"
#include "util/text.h"

#define PATIENCE 30               /* seconds */
#define PATIENCE_AT_END 2         /* once all events have happened: it was killed while it computed */
#define TICK 100000000L           /* ns between looks at what runs */
#define TICK_OTHER_BUILD 200000L  /* the same where it asks whether it may go on */
#define TICK_TO_EVENT 2000000L    /* the same where somebody waits for it to come to an event */

/* Signals that are taken in turn instead of interrupting. */
static void signals_taken(sigset_t *set)
{
    sigemptyset(set);
    const int taken[] = { SIGCHLD, SIGINT, SIGTERM, SIGHUP, SIGQUIT };
    for (size_t i = 0; i < sizeof taken / sizeof *taken; i++)
        sigaddset(set, taken[i]);
}

static void make_tables(struct replay *r)
{
    /* One more than there are processors: while one is staged, the others run. */
    r->slots = r->options.jobs ? r->options.jobs : processors_usable() + 1;
    r->slot = xcalloc(r->slots, sizeof *r->slot);
    r->result = xcalloc(r->count, sizeof *r->result);
    r->header = xcalloc(r->count, sizeof *r->header);
    r->wait_status = xcalloc(r->count, sizeof *r->wait_status);
    for (size_t i = 0; i < r->count; i++)
        r->wait_status[i] = -1;
}

/* Is there a stream for this process and, if it was forked, for all in whose program it begins? */
static bool has_stream(const struct replay *r, size_t i)
{
    while (r->process[i].events && r->process[i].number) {
        if (!r->process[i].forked)
            return true;
        size_t parent = replay_plan_index(r->process, r->count, r->process[i].parent);
        if (parent >= i)
            return true; /* no parent: replay_plan_make says what is wrong */
        i = parent;
    }
    return false;
}

/* Without a stream there is nothing to re-drive, and process 0 is the recorder: its stream is a list of faults. */
static bool *choose(struct replay *r)
{
    bool *wanted = xcalloc(r->count, sizeof *wanted);
    for (size_t i = 0; i < r->count; i++) {
        bool asked = !r->options.wanted || r->options.wanted[i];
        wanted[i] = asked && has_stream(r, i);
        r->result[i].outcome = asked && !wanted[i] && r->process[i].number ? REPLAY_UNRECORDED : REPLAY_SKIPPED;
    }
    return wanted;
}

/* Of a replay of all. Who asks for such a process by its name hears what is missing. */
static void leave_out_lost_commands(struct replay *r, bool *wanted)
{
    char line[120];
    size_t lost = 0;
    for (size_t i = 0; r->options.wanted && i < r->count; i++)
        if (!r->options.wanted[i])
            return;
    for (size_t i = 0; i < r->count; i++)
        if (wanted[i] && recorded_by_lost_command(r->store, &r->process[i])) {
            wanted[i] = false;
            lost++;
        }
    if (!lost)
        return;
    snprintf(line, sizeof line, "%zu %s not replayed: that build of drd is not installed", lost,
             lost == 1 ? "call of drd itself is" : "calls of drd itself are");
    session_notice(r, line);
}

static uint64_t events_of(const struct replay *r, const struct replay_plan_group *group)
{
    uint64_t sum = 0;
    for (size_t k = 0; k < group->members; k++)
        sum += r->process[group->member[k]].events;
    return sum;
}

static int by_length(const void *a, const void *b, void *r)
{
    const struct replay_plan_group *x = a, *y = b;
    const uint64_t i = events_of(r, x), k = events_of(r, y);
    if (i != k)
        return i > k ? -1 : 1;
    return x->member[0] > y->member[0] ? 1 : -1;
}

/* What takes longest begins first, or it would run alone in the end. Those whose output is shown begin as they did. */
static void order_groups(struct replay *r)
{
    if (r->slots > 1 && !r->options.echo)
        qsort_r(r->plan.group, r->plan.groups, sizeof *r->plan.group, by_length, r);
}

struct replay *replay_create(const struct run *run,
                             const struct replay_options *options, struct drd_error *e)
{
    struct replay *r = xmalloc(sizeof *r);
    *r = (struct replay){ .store = run->store, .process = run->process, .count = run->processes, .options = *options };
    make_tables(r);
    bool *wanted = choose(r);
    leave_out_lost_commands(r, wanted);
    bool ok = replay_plan_make(&r->plan, run->process, run->processes, wanted, e);
    free(wanted);
    if (ok) {
        order_groups(r);
        return r;
    }
    replay_destroy(r);
    return NULL;
}

static bool is_wanted(const struct replay *r, size_t i)
{
    return !r->options.wanted || r->options.wanted[i];
}

/* Of processes that were asked for by name, all that they print; else what whoever ran the command saw, and the logs of its
 * nodes. */
static enum replay_echo echo_of(const struct replay *r, const struct store_process *p)
{
    bool is_chosen = false;
    for (size_t i = 0; i < r->count && !is_chosen; i++)
        is_chosen = !is_wanted(r, i);
    if (is_chosen)
        return REPLAY_ECHO_ALL;
    return store_process_is_helper(p) ? REPLAY_ECHO_SEEN : REPLAY_ECHO_FILES;
}

static bool library_replace(const struct replay *r, struct replay_file *header, struct drd_error *e)
{
    char link[sizeof r->stage.path + sizeof REPLAY_OTHER_LIBRARY];
    if (strlen(r->options.other_library) >= sizeof header->other_library)
        return error_set(e, DRD_EXIT_CANNOT, "cannot replace %.200s...: its path is too long", r->options.other_library);
    text_copy(r->options.other_library, header->other_library, sizeof header->other_library);
    snprintf(link, sizeof link, "%s" REPLAY_OTHER_LIBRARY, r->stage.path);
    return !symlink(r->options.other_build, link) || errno == EEXIST ||
           error_set_errno(e, DRD_EXIT_CANNOT, "cannot create %s", link);
}

static bool stage_member(struct replay *r, size_t i, struct drd_error *e)
{
    const struct store_process *p = &r->process[i];
    bool is_target = r->options.until_process == p->number;
    uint64_t until = is_target ? r->options.until : UINT64_MAX;
    uint64_t fork_end;
    r->header[i] = stage_expand(&r->stage, r->store, p, until, e);
    if (!r->header[i] || !session_scan(r, i, &fork_end, e))
        return false;
    if (!is_wanted(r, i) && fork_end)
        r->header[i]->until = fork_end;
    if (is_target && r->options.at_event)
        r->header[i]->wait_for_debugger = REPLAY_WAITS_FOR_READER;
    r->header[i]->echo = r->options.echo && is_wanted(r, i) ? echo_of(r, p) : REPLAY_ECHO_NONE;
    r->header[i]->other_build = r->options.other_build != NULL;
    return !r->options.other_library || library_replace(r, r->header[i], e);
}

static bool must_confine(const struct replay *r)
{
    return r->options.is_implicit && !origin_is_local(r->store);
}

/* A run from elsewhere chooses which variables it asks for. It gets them only if the user chose to replay it. Returns
 * the setting before. */
static bool reveal(const struct replay *r)
{
    return mask_reveal(r->store, !must_confine(r) || !mask_is_stored(r->store));
}

/* The user may replay a run from elsewhere on any kernel, with a warning. Other commands then start nothing. */
static bool confinement_check(struct replay *r, struct drd_error *e)
{
    if (confine_is_available() || origin_is_local(r->store))
        return true;
    if (must_confine(r))
        return error_set(e, DRD_EXIT_CANNOT, CONFINE_LACKING "; if you trust the run, use drd replay --gdb");
    confine_warn_if_lacking();
    return true;
}

/* A run carries its own loader, and an older one would silently load the recorded library. */
static bool loader_replaces_libraries(const struct manifest *m)
{
    char *const mark[] = {REPLAY_OTHER_LIBRARY};
    return manifest_by_loader(m) && file_has_any(m->loader, mark, 1);
}

bool session_launch(struct replay *r, struct slot *slot, struct drd_error *e)
{
    size_t root = slot->group->member[0];
    char stream[sizeof r->stage.path + 32], errors[sizeof r->stage.path + 32];
    struct manifest m;
    const bool was_revealed = reveal(r);
    const bool has_manifest = session_manifest(r, root, &m, e);
    mask_reveal(r->store, was_revealed);
    if (!has_manifest)
        return false;
    if (r->options.other_library && !loader_replaces_libraries(&m)) {
        manifest_fini(&m);
        return error_set(e, DRD_EXIT_CANNOT, "cannot replace a library in a recording of an earlier DRD; record it again");
    }
    if (r->options.other_build && !r->options.other_library)
        manifest_other_build(&m, r->options.other_build);
    stage_file(&r->stage, r->process[root].number, "", stream, sizeof stream);
    stage_file(&r->stage, r->process[root].number, ".err", errors, sizeof errors);
    /* Only this group: others may be running with the machine's own files. Children begin in streams of their own. */
    for (size_t k = 0; m.root && r->by_loader && k < slot->group->members; k++) {
        struct replay_file *file = r->header[slot->group->member[k]];
        snprintf(file->root, sizeof file->root, "%s", m.root);
    }
    struct launch launch = { .manifest = &m, .stream = stream, .errors = errors,
                             .echo = r->header[root]->echo || r->options.passes_output, .root = session_root(r),
                             .stage = r->stage.path, .library = r->library, .libraries = r->libraries,
                             .data_file = r->data_file, .data_files = r->data_files,
                             .other_build = r->options.other_build, .must_confine = must_confine(r) };
    bool ok = launch_program(&launch, &slot->leader, e);
    manifest_fini(&m);
    return ok;
}

static bool group_stage(struct replay *r, struct slot *slot, struct drd_error *e)
{
    for (size_t i = 0; i < slot->group->members; i++)
        if (!stage_member(r, slot->group->member[i], e))
            return false;
    return true;
}

/* The first line the loader wrote says why a program did not even start. */
static void add_loader_message(const struct replay *r, size_t i)
{
    char path[sizeof r->stage.path + 32], line[160];
    struct replay_result *result = &r->result[i];
    stage_file(&r->stage, r->process[i].number, ".err", path, sizeof path);
    if (!file_head_read(path, line, sizeof line))
        return;
    line[strcspn(line, "\n")] = 0;
    text_appendf(result->what, sizeof result->what, ": %s", line);
}

/* Processes that ran at the same time wrote to the same memory: shim/common.c. */
static void add_common(const struct replay *r, size_t i, const struct replay_file *file)
{
    struct replay_result *result = &r->result[i];
    size_t other = replay_plan_index(r->process, r->count, file->common_process), used = strlen(result->what);
    if (result->outcome != REPLAY_DIFFERS || !file->common_process || other >= r->count)
        return;
    if (!file->common_is_told && strchr(result->what, ';')) /* it is the reason, whatever else may be one */
        used = strcspn(result->what, ";");
    snprintf(result->what + used, sizeof result->what - used, "; since event %llu it shares memory with %.60s, %s",
             (unsigned long long)(r->process[i].event_base + file->common_event), r->process[other].node,
             file->common_is_told ? "and both may have run at once" : "and that memory is too large to record");
}

static void group_end(struct replay *r, struct slot *slot)
{
    for (size_t k = 0; k < slot->group->members; k++) {
        size_t i = slot->group->member[k];
        struct replay_file *file = r->header[i];
        if (!file)
            continue;
        r->done_events += file->events;
        r->echoed = file->echoed > r->echoed ? file->echoed : r->echoed;
        /* what stands between a wanted process and its program is told only where it failed */
        replay_judge(&r->result[i], &r->process[i], file, r->wait_status[i], slot->hung);
        add_common(r, i, file);
        /* The shim passes interruptions and thread switches without looking at `until`. Neither has an effect outside. */
        if (r->result[i].outcome == REPLAY_AT_EVENT && r->process[i].number == r->options.until_process &&
            r->result[i].events > r->options.until)
            r->result[i].events = r->options.until;
        if (r->result[i].outcome == REPLAY_IMPOSSIBLE)
            add_loader_message(r, i);
        if (!is_wanted(r, i) && (r->result[i].outcome == REPLAY_AT_EVENT || r->result[i].outcome == REPLAY_IDENTICAL))
            r->result[i].outcome = REPLAY_SKIPPED;
        stage_drop(&r->stage, r->process[i].number, file);
        r->header[i] = NULL;
    }
    *slot = (struct slot){ 0 };
}

/* A group that cannot be started is a result of its own: the others go on. */
static void group_fail(struct replay *r, struct slot *slot, const struct drd_error *failure)
{
    for (size_t k = 0; k < slot->group->members; k++) {
        size_t i = slot->group->member[k];
        r->result[i] = (struct replay_result){ .outcome = REPLAY_IMPOSSIBLE, .wait_status = -1 };
        snprintf(r->result[i].what, sizeof r->result[i].what, "%.255s", failure->message);
        stage_drop(&r->stage, r->process[i].number, r->header[i]);
        r->header[i] = NULL;
    }
    *slot = (struct slot){ 0 };
}

static void group_start(struct replay *r, struct slot *slot)
{
    struct drd_error failure = { 0 };
    *slot = (struct slot){ .group = &r->plan.group[r->next_group++] };
    if (!group_stage(r, slot, &failure) || !session_launch(r, slot, &failure))
        group_fail(r, slot, &failure);
}

static void note_end(struct replay *r, const struct slot *slot, pid_t pid, int status)
{
    for (size_t k = 0; k < slot->group->members; k++) {
        size_t i = slot->group->member[k];
        if (k == 0 ? pid == slot->leader : r->header[i]->pid == (uint32_t)pid)
            r->wait_status[i] = status;
    }
}

/* Forked processes become our children when their parents end (subreaper), and stay in the process group of the first:
 * once that has no child of ours left, all of it has ended. */
static void group_reap(struct replay *r, struct slot *slot)
{
    int status;
    pid_t pid;
    while ((pid = waitpid(-slot->leader, &status, WNOHANG)) > 0)
        note_end(r, slot, pid, status);
    if (pid < 0 && errno == ECHILD)
        group_end(r, slot);
}

static uint64_t group_events(const struct replay *r, const struct slot *slot)
{
    uint64_t sum = 0;
    for (size_t k = 0; k < slot->group->members; k++)
        sum += __atomic_load_n(&r->header[slot->group->member[k]]->events, __ATOMIC_RELAXED);
    return sum;
}

static uint64_t group_patience(const struct replay *r, const struct slot *slot)
{
    unsigned seconds = r->options.patience ? r->options.patience : PATIENCE;
    bool at_end = true;
    for (size_t k = 0; k < slot->group->members; k++) {
        size_t i = slot->group->member[k];
        at_end = at_end && r->header[i]->events >= replayable(&r->process[i]);
    }
    return (at_end && seconds > PATIENCE_AT_END ? PATIENCE_AT_END : seconds) * 1000000000ull;
}

bool session_slot_hangs(const struct replay *r, struct slot *slot, uint64_t patience)
{
    const size_t members = slot->group->members;
    pid_t *pid = xcalloc(members, sizeof *pid);
    for (size_t k = 0; k < members; k++)
        pid[k] = (pid_t)r->header[slot->group->member[k]]->pid;
    slot->events = group_events(r, slot);
    const bool hangs = silence_is_hang(&slot->silence, slot->events, patience, pid, members);
    free(pid);
    return hangs;
}

static void group_watch(struct replay *r, struct slot *slot)
{
    if (!slot->hung && session_slot_hangs(r, slot, group_patience(r, slot))) {
        slot->hung = true;
        kill(-slot->leader, SIGKILL);
    }
}

/* True while something runs or waits to. */
static bool step(struct replay *r)
{
    bool busy = false;
    uint64_t events = r->done_events;
    for (size_t k = 0; k < r->slots; k++) {
        struct slot *slot = &r->slot[k];
        if (slot->group)
            group_reap(r, slot);
        while (!slot->group && r->next_group < r->plan.groups)
            group_start(r, slot);
        if (!slot->group)
            continue;
        group_watch(r, slot);
        events += slot->events;
        busy = true;
    }
    if (r->options.progress)
        r->options.progress(r->options.context, events);
    return busy;
}

static void kill_all(struct replay *r)
{
    for (size_t k = 0; k < r->slots; k++) {
        struct slot *slot = &r->slot[k];
        if (!slot->group)
            continue;
        if (slot->leader > 0) {
            kill(-slot->leader, SIGKILL);
            while (waitpid(-slot->leader, NULL, __WALL) > 0)
                ;
        }
        group_end(r, slot);
    }
}

/* Another build that waits where it gave other data away, or did something else. True: it is a departure. */
static bool departed(struct replay *r)
{
    for (size_t i = 0; r->options.other_build && i < r->count; i++) {
        struct replay_file *file = r->header[i];
        if (!file || __atomic_load_n(&file->state, __ATOMIC_ACQUIRE) != REPLAY_DIVERGED)
            continue;
        bool data = file->argument < 6;
        if (!r->options.departs || r->options.departs(r->options.context, file) || !data)
            return true;
        __atomic_store_n(&file->state, REPLAY_RUNNING, __ATOMIC_RELEASE);
    }
    return false;
}

/* Does the process wait at its event? Then its hour has come. */
static bool at_event(struct replay *r)
{
    size_t i = replay_plan_index(r->process, r->count, r->options.until_process);
    const struct replay_file *file = r->options.at_event && i < r->count ? r->header[i] : NULL;
    int state = file ? __atomic_load_n(&file->state, __ATOMIC_ACQUIRE) : REPLAY_RUNNING;
    if (state != REPLAY_STOPPED && state != REPLAY_FAULT)
        return false;
    if (session_owns(r, file->pid))
        r->options.at_event(r->options.context, file);
    return true;
}

uint64_t session_processor_time(const struct replay *r)
{
    uint64_t sum = 0;
    for (const struct slot *slot = r->slot; slot < r->slot + r->slots; slot++)
        for (size_t k = 0; slot->group && k < slot->group->members; k++)
            sum += allowance_used_by((pid_t)r->header[slot->group->member[k]]->pid);
    return sum;
}

static bool took_too_long(struct replay *r, struct allowance *allowance)
{
    const bool is_limited = allowance->limit || allowance_is_overdue();
    if (!is_limited || !allowance_is_spent(allowance, session_processor_time(r)))
        return false;
    for (size_t k = 0; k < r->slots; k++)
        r->slot[k].hung = true;
    return true;
}

static bool drive(struct replay *r, struct drd_error *e)
{
    struct allowance allowance = r->options.allowance;
    while (step(r)) {
        const struct timespec tick = { .tv_nsec = r->options.other_build ? TICK_OTHER_BUILD
                                                  : r->options.at_event ? TICK_TO_EVENT : TICK };
        if (departed(r) || at_event(r) || took_too_long(r, &allowance))
            return true;
        int signo = sigtimedwait(&r->taken, NULL, &tick);
        if (signo > 0 && signo != SIGCHLD) {
            basis_lack();
            return error_set(e, (enum drd_exit)(128 + signo), "interrupted by SIG%s", sigabbrev_np(signo));
        }
    }
    if (replay_verdict(r) == DRD_EXIT_DIFFERS || replay_verdict(r) == DRD_EXIT_CANNOT)
        basis_lack();
    return true;
}

static bool run_check(struct replay *r, struct drd_error *e)
{
    if (redact_is(r->store))
        return error_set(e, DRD_EXIT_CANNOT, "%s was redacted: the inputs of its processes were removed, so they "
                         "cannot be replayed; explain, diff, blame and triage work", store_path(r->store));
    return installed_drives(e) && machine_runs(r->store, e);
}

/* The files that a process mapped after its start. A replay checks them when it stages the stream. */
static bool later_files_check(struct replay *r, uint32_t number, struct drd_error *e)
{
    const size_t i = replay_plan_index(r->process, r->count, number);
    if (i == r->count || !has_stream(r, i))
        return true;
    return session_scan_stored(r, i, e);
}

bool replay_is_possible(const struct run *run, uint32_t number,
                        struct drd_error *e)
{
    bool *wanted = xcalloc(run->processes + 1, sizeof *wanted);
    for (size_t i = 0; i < run->processes; i++)
        wanted[i] = run->process[i].number == number;

    struct replay *r = replay_create(run, &(struct replay_options){.wanted = wanted}, e);
    bool ok = r && run_check(r, e) && stage_init(&r->stage, e);
    if (ok) {
        const bool was_revealed = reveal(r);
        /* The search for later files reads the whole stream. On the machine of the recording, they are seldom gone. */
        ok = session_check(r, e) && (origin_is_local(run->store) || later_files_check(r, number, e));
        mask_reveal(run->store, was_revealed);
        mask_text(run->store, e->message);
        stage_fini(&r->stage);
    }
    replay_destroy(r);
    free(wanted);
    return ok;
}

void session_take_signals(struct replay *r)
{
    const struct sigaction child = { .sa_handler = SIG_DFL };
    sigaction(SIGCHLD, &child, &r->old_child); /* where it was ignored, nobody would tell us how they ended */
    signals_taken(&r->taken);
    sigprocmask(SIG_BLOCK, &r->taken, &r->old_mask);
    prctl(PR_SET_CHILD_SUBREAPER, 1);
}

void session_release_signals(struct replay *r)
{
    prctl(PR_SET_CHILD_SUBREAPER, 0);
    sigprocmask(SIG_SETMASK, &r->old_mask, NULL);
    sigaction(SIGCHLD, &r->old_child, NULL);
}

static bool session_prepare(struct replay *r, struct drd_error *e)
{
    if (!run_check(r, e) || !confinement_check(r, e) || !stage_init(&r->stage, e))
        return false;
    const bool was_revealed = reveal(r);
    const bool ok = session_check(r, e);
    mask_reveal(r->store, was_revealed);
    if (!ok)
        stage_fini(&r->stage);
    return ok;
}

bool session_begin(struct replay *r, struct drd_error *e)
{
    if (!session_prepare(r, e)) {
        if (!redact_is(r->store)) /* No machine can replay a redacted run. */
            basis_lack();
        return false;
    }
    session_take_signals(r);
    r->has_begun = true;
    return true;
}

bool session_stage(struct replay *r, struct drd_error *e)
{
    r->slot->group = &r->plan.group[r->next_group++];
    const bool was_revealed = reveal(r);
    const bool ok = group_stage(r, r->slot, e);
    mask_reveal(r->store, was_revealed);
    return ok;
}

bool session_explain_start(struct replay *r, struct drd_error *e)
{
    const struct replay_plan_group *group = r->slot->group;
    for (size_t k = 0; k < group->members; k++) {
        const size_t i = group->member[k];
        replay_judge(&r->result[i], &r->process[i], r->header[i], -1, false);
        if (r->result[i].outcome == REPLAY_IMPOSSIBLE)
            add_loader_message(r, i);
        mask_text(r->store, r->result[i].what);
        if (*r->result[i].what)
            return error_set(e, DRD_EXIT_CANNOT, "cannot replay %s: %s", r->process[i].node, r->result[i].what);
    }
    return error_set(e, DRD_EXIT_CANNOT, "the replay ended before the process began");
}

void session_end(struct replay *r)
{
    const struct timespec now = { 0 };
    if (!r->has_begun)
        return;
    r->has_begun = false;
    kill_all(r);
    stage_fini(&r->stage);
    while (sigtimedwait(&r->taken, NULL, &now) > 0) /* those that came meanwhile have been seen to */
        ;
    session_release_signals(r);
}

bool replay_run(struct replay *r, struct drd_error *e)
{
    const bool was_revealed = reveal(r);
    const bool ok = session_begin(r, e) && drive(r, e);
    session_end(r);
    mask_reveal(r->store, was_revealed);

    for (size_t i = 0; i < r->count; i++) {
        mask_text(r->store, r->result[i].what);
        mask_text(r->store, r->result[i].expected);
        mask_text(r->store, r->result[i].got);
    }
    return ok;
}

const struct replay_result *replay_result(const struct replay *r, size_t index)
{
    return &r->result[index];
}

bool replay_echo_is_open(const struct replay *r)
{
    return r->echoed & 1;
}

int replay_verdict(const struct replay *r)
{
    int verdict = DRD_EXIT_OK;
    for (size_t i = 0; i < r->count; i++)
        switch (r->result[i].outcome) {
        case REPLAY_DIFFERS: case REPLAY_DIED:
            return DRD_EXIT_DIFFERS;
        case REPLAY_HUNG: case REPLAY_NOT_BORN: case REPLAY_IMPOSSIBLE:
            verdict = DRD_EXIT_CANNOT;
            break;
        case REPLAY_IDENTICAL: case REPLAY_AT_EVENT:
            if (r->result[i].inexact_preemptions && verdict == DRD_EXIT_OK)
                verdict = DRD_EXIT_UNKNOWN;
            break;
        case REPLAY_SKIPPED: case REPLAY_UNRECORDED:
            break;
        }
    return verdict;
}

void replay_destroy(struct replay *r)
{
    if (!r)
        return;
    replay_plan_fini(&r->plan);
    for (size_t i = 0; i < r->libraries; i++)
        free(r->library[i]);
    free(r->library);
    free(r->library_id);
    free(r->data_file);
    free(r->slot);
    free(r->result);
    free(r->header);
    free(r->wait_status);
    free(r);
}
