/* One run: simulated by a `drd simulate` of its own, then judged here. */
#include "explore/explore.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <inttypes.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <xxhash.h>

#include "account/holds.h"
#include "cause/inside.h"
#include "explore/busy_loop.h"
#include "explore/reach.h"
#include "explore/search_plan.h"
#include "explore/simulator.h"
#include "failure/workload.h"
#include "probe/probe.h"
#include "raft/properties.h"
#include "replay/confine.h"
#include "runner/ending.h"
#include "simulate/simulate.h"
#include "source/noting.h"
#include "store/carried.h"
#include "store/origin.h"
#include "store/own_probes.h"
#include "store/workload_index.h"
#include "trace/slow.h"
#include "trace/visit_log.h"
#include "util/alloc.h"
#include "util/file.h"
#include "util/installed.h"
#include "util/temporary.h"
#include "util/text.h"
#include "util/textfile.h"
#include "util/units.h"
#include "verdict/conclusion.h"

#define WORDS_MOST 4096
#define POLLING_EVENTS 100000 /* The check of a smaller run is cheap anyway. */

static uint64_t newest_file;

void explore_newest_file_set(uint64_t ns)
{
    newest_file = ns;
}

/* Its own words, then the command's. False: too many. */
static bool words_make(const struct explore_setting *s, const struct explore_try *t, const char *seed, const char *plan,
                       const char *path, const char *log, const char *word[WORDS_MOST])
{
    char *const *command = t->command ? t->command : s->command;
    static char limit[24], recovery[24], from[48], newest[24];
    size_t n = 0;
    const char *const start[] = {"drd", "simulate", "--no-rows", "--seed", seed, "--output", path};
    for (; n < sizeof start / sizeof *start; n++)
        word[n] = start[n];
    if (s->omits_loader)
        word[n++] = "--no-loader";
    if (t->may_ease_loops)
        word[n++] = "--end-if-crawling";
    if (s->faults)
        word[n++] = t->tactic ? "--name-servers" : "--faults";
    if (s->model && !t->tactic) {
        word[n++] = "--model";
        word[n++] = s->model;
    }
    if (s->limit || t->longest) {
        snprintf(limit, sizeof limit, "%" PRIu64, t->longest ? t->longest / SECOND + 1 : s->limit);
        word[n++] = "--limit";
        word[n++] = limit;
    }
    if (s->recovery) {
        snprintf(recovery, sizeof recovery, "%" PRIu64, s->recovery);
        word[n++] = "--recover-within";
        word[n++] = recovery;
    }
    if (s->follow) {
        snprintf(from, sizeof from, "%" PRIu32 "@%" PRIu64, t->from_process, t->from_event);
        const char *const follow[] = {"--follow", s->follow, "--from", from};
        for (size_t i = 0; i < sizeof follow / sizeof *follow; i++)
            word[n++] = follow[i];
    }
    if (s->environment) {
        word[n++] = "--environment";
        word[n++] = s->environment;
    }
    if (s->overlay) {
        word[n++] = "--overlay";
        word[n++] = s->overlay;
    }
    if (newest_file) {
        snprintf(newest, sizeof newest, "%" PRIu64, newest_file);
        word[n++] = "--newest-file";
        word[n++] = newest;
    }
    if (t->logs_visits) {
        word[n++] = "--visit-log";
        word[n++] = log;
    }
    if (plan) {
        word[n++] = "--plan";
        word[n++] = plan;
    }
    if (s->is_confined && !s->environment) { /* simulator_confine sets a TMPDIR that the simulation does not show. */
        static char own[PATH_MAX + sizeof "TMPDIR="];
        const char *directory = getenv("TMPDIR");
        snprintf(own, sizeof own, "TMPDIR%s%s", directory ? "=" : "", directory ? directory : "");
        word[n++] = "--variable";
        word[n++] = own;
    }
    for (char *const *variable = s->variables; variable && *variable; variable++) {
        if (n + 4 >= WORDS_MOST)
            return false;
        word[n++] = "--variable";
        word[n++] = *variable;
    }
    word[n++] = "--";
    for (size_t i = 0; command && command[i]; i++, n++) {
        if (n + 1 == WORDS_MOST)
            return false;
        word[n] = command[i];
    }
    word[n] = NULL;
    return true;
}

/* The command writes only beside `path`, in a temporary directory. */
static bool simulator_confine(const char *path, const char *spool)
{
    char directory[PATH_MAX];
    snprintf(directory, sizeof directory, "%s", path);
    return !mkdir(spool, 0700) && confine_command(dirname(directory), spool);
}

static int (*simulator)(int argc, char **argv);

void explore_simulate_by(int (*simulate)(int argc, char **argv))
{
    simulator = simulate;
}

/* Signal handlers are reset, as execve would do. */
static int simulator_call(const char *const *word)
{
    for (int number = 1; number < NSIG; number++) {
        struct sigaction action;
        if (!sigaction(number, NULL, &action) && action.sa_handler != SIG_IGN && action.sa_handler != SIG_DFL)
            signal(number, SIG_DFL);
    }

    int count = 0;
    while (word[count])
        count++;
    return simulator(count - 1, (char **)(uintptr_t)(word + 1));
}

/* The child becomes drd itself. */
static void become(const struct explore_setting *s, const char *const *word, const char *errors, const char *spool)
{
    char self[PATH_MAX] = "";
    int nothing = open("/dev/null", O_RDWR), said = open(errors, O_CREAT | O_TRUNC | O_WRONLY | O_CLOEXEC, 0600);
    prctl(PR_SET_PDEATHSIG, SIGTERM);
    if (nothing < 0 || said < 0)
        _exit(DRD_EXIT_CANNOT);
    if (s->directory && chdir(s->directory)) {
        dprintf(said, "drd: cannot enter the run's directory %s: %s\n", s->directory, strerror(errno));
        _exit(DRD_EXIT_CANNOT);
    }
    dup2(nothing, STDIN_FILENO);
    dup2(nothing, STDOUT_FILENO);
    dup2(said, STDERR_FILENO);
    if (s->is_confined && !simulator_confine(errors, spool)) {
        dprintf(STDERR_FILENO, "drd: this machine cannot sandbox a run that was recorded elsewhere\n");
        _exit(DRD_EXIT_CANNOT);
    }
    if (simulator && !s->is_confined && !slow_is_chosen(getenv(SLOW_VARIABLE), "exec"))
        _exit(simulator_call(word));
    if (file_link_read("/proc/self/exe", self, sizeof self))
        execv(self, (char *const *)(uintptr_t)word);
    execv("/proc/self/exe", (char *const *)(uintptr_t)word); /* that file is another one by now, or gone */
    _exit(DRD_EXIT_CANNOT);
}

/* How the world of the run ended, and in words for people. `s` may be NULL. */
static enum simulate_end end_read(struct store *s, char *why, size_t size)
{
    enum simulate_end end = SIMULATE_GOES_ON;
    char name[16] = "";
    if (!s)
        return end;
    store_fact(s, "world_end", name, sizeof name);
    store_fact(s, "world_end_text", why, size);
    while (end < SIMULATE_ENDS && strcmp(name, simulate_end_names[end]))
        end++;
    return end;
}

/* Where the run does not say why: the last that drd simulate said, without its name. */
static void last_line(const char *path, char *out, size_t size)
{
    char line[1024];
    FILE *in = fopen(path, "re");
    while (in && fgets(line, sizeof line, in)) {
        line[strcspn(line, "\n")] = 0;
        const char *blank = strchr(line, ' ');
        snprintf(out, size, "%.*s", (int)size - 1, blank ? blank + 1 : line);
    }
    if (in)
        fclose(in);
}

/* ---- what is found out about a run ---- */

struct look {
    const struct explore_setting *setting;
    bool is_cursory;
    struct coverage *coverage;
    struct opening_finder *finder;
    struct exposure_finder exposures;
    struct reach reach;
    struct deed_counter deeds;
    struct explore_outcome *out;
    uint64_t begin; /* ns: its first process started */
    struct raft_witness violation, broken[EXPLORE_BREAKS];
    uint64_t term;            /* the highest so far */
    uint64_t *sent;           /* when each message of Raft was */
    size_t messages;
};

uint64_t explore_break_id(const struct raft_model *m, const struct raft_break *b)
{
    const char *node = m->node[b->at.node].name;
    uint64_t hash = XXH3_64bits_withSeed(b->shape, strlen(b->shape), (XXH64_hash_t)b->class);
    return XXH3_64bits_withSeed(node, strlen(node), hash);
}

static void look_begin(void *context, const struct store_process *process, size_t count)
{
    struct look *l = context;
    l->begin = store_processes_begin(process, count);
    l->term = 0;
    l->messages = l->out->terms = 0;
    for (size_t i = 0; i < count; i++)
        if (!store_process_is_helper(&process[i]))
            l->out->shape = CLUSTER_SEPARATE;
    l->reach = (struct reach){0};
    free(l->deeds.snapshot);
    l->deeds = (struct deed_counter){0};
    coverage_begin(l->coverage, process, count);
    opening_finder_begin(l->finder, process, count);
    const uint64_t ready = l->begin + l->out->ready;
    exposure_finder_begin(&l->exposures, &l->out->exposures, ready + l->setting->first_strike, ready + l->setting->strikes);
}

static void look_sent(struct look *l, const struct raft_fact *fact)
{
    struct explore_outcome *out = l->out;
    uint64_t since = fact->time > l->begin ? fact->time - l->begin : 0;
    *ARRAY_ADD(l->sent, l->messages) = since;
    if (fact->message->term <= l->term || fact->message->pre_vote)
        return;
    l->term = fact->message->term;
    if (out->terms < EXPLORE_TERMS)
        out->term[out->terms++] = since;
}

static void look_fact(void *context, const struct raft_fact *fact)
{
    struct look *l = context;
    coverage_fact(l->coverage, fact);
    opening_finder_see(l->finder, fact);
    reach_see(&l->reach, fact);
    deeds_see(&l->deeds, fact);
    if (fact->kind == RAFT_FACT_SENT && fact->message)
        look_sent(l, fact);
}

static void look_step(void *context, const struct raft_fact *fact, const struct raft_model *model)
{
    struct look *l = context;
    exposure_finder_see(&l->exposures, fact, model->rule_break, model->breaks);
}

/* The event at which the last of the sides that contradict each other was first seen. */
static void look_violation(struct look *l, const struct raft_finding *f)
{
    for (size_t i = 0; f && i < f->sides; i++) {
        const struct raft_side *side = &f->side[i];
        const struct raft_witness *first = side->witnesses ? &side->witness[0] : NULL;
        for (size_t w = 1; w < side->witnesses; w++)
            first = side->witness[w].order < first->order ? &side->witness[w] : first;
        if (first && (l->violation.how == RAFT_HOW_NONE || first->order > l->violation.order))
            l->violation = *first;
    }
}

static void look_break(struct look *l, const struct raft_model *m, const struct raft_break *b)
{
    struct explore_outcome *out = l->out;
    if (out->breaks == EXPLORE_BREAKS) {
        out->breaks_more = true;
        return;
    }
    l->broken[out->breaks] = b->at;
    out->broken[out->breaks++] = (struct explore_break){.what = explore_break_id(m, b), .process = b->at.process, .event = b->at.sequence};
}

static void look_shape(struct look *l, const struct raft_model *m)
{
    for (size_t i = 0; i < m->nodes && l->out->shape == CLUSTER_NONE; i++)
        for (size_t k = 0; k < i; k++)
            if (m->node[i].speaks && m->node[k].speaks && m->node[i].process == m->node[k].process)
                l->out->shape = CLUSTER_INSIDE;
}

/* Later runs try to confirm it, as they try to show the harm of a broken rule. */
static void look_possible(struct look *l, const struct raft_finding *f)
{
    exposure_finder_see_violation(&l->exposures, f);
    for (const struct raft_side *side = f->side; side < f->side + f->sides; side++) {
        if (side->witnesses)
            opening_finder_see_break(l->finder, side->witness->process, f->order);
    }
}

static void look_end(void *context, const struct raft_model *model, uint64_t end)
{
    struct look *l = context;
    look_shape(l, model);
    const struct raft_finding *violation = raft_finding_first(model);
    look_violation(l, violation);
    if (violation && raft_finding_grade(model, violation) == GRADE_POSSIBLE)
        look_possible(l, violation);
    for (size_t i = 0; i < model->breaks; i++) {
        const struct raft_break *b = &model->rule_break[i];
        look_break(l, model, b);
        opening_finder_see_break(l->finder, b->at.process, b->at.order);
    }
    (void)end;
    coverage_end(l->coverage, model);
}

static bool look_is_familiar(void *context, const char *fingerprint)
{
    const struct look *l = context;
    return l->is_cursory || l->setting->is_familiar(l->setting->context, fingerprint, l->out->is_overdue);
}

static uint64_t time_of(struct store *s, const struct look *l, const struct raft_witness *w)
{
    uint64_t time = 0;
    bool is_known = w->how != RAFT_HOW_NONE && stream_time(s, w->process, w->sequence, &time, NULL);
    return is_known && time > l->begin ? time - l->begin : 0;
}

/* Records of a process up to a moment. */
static uint64_t events_until(struct store *s, uint32_t process, uint64_t until)
{
    struct trace_event event;
    struct stream *st = stream_open(s, process, NULL);
    uint64_t count = 0;
    while (st && stream_next(st, &event, NULL) > 0 && event.time <= until)
        count++;
    stream_close(st);
    return count;
}

static void look_size(struct look *l, struct store *s)
{
    struct explore_outcome *out = l->out;
    const struct run *run = run_of(s, NULL);
    out->events = out->result.events;
    out->messages = l->messages;
    if (!out->failed || !run)
        return;
    out->events = 0;
    for (size_t i = 0; i < run->processes; i++) {
        if (run->process[i].start <= l->begin + out->failed)
            out->events += events_until(s, run->process[i].number, l->begin + out->failed);
    }
    while (out->messages && l->sent[out->messages - 1] > out->failed)
        out->messages--;
}

/* Where nothing was violated, the failure is there as soon as the rule is broken that it is named by. */
static uint64_t failure_time(struct store *s, const struct look *l)
{
    const struct triage_result *r = &l->out->result;
    struct raft_witness w = {.how = RAFT_HOW_STATED};
    if (l->out->violated || !*r->rule_event || !event_find(s, r->rule_event, &w.process, &w.sequence, NULL))
        return l->out->violated;
    return time_of(s, l, &w);
}

static void look_sleeps(struct look *l, struct store *s)
{
    size_t count = 0;
    struct run_hold *hold = holds_read(s, &count);
    for (size_t i = 0; i < count; i++)
        l->out->sleeps += hold[i].kind == HOLD_SLEEP;
    free(hold);
}

static void look_times(struct look *l, struct store *s)
{
    char text[16];
    const bool is_held = store_hold(s);
    l->out->is_unstruck = store_fact(s, SIMULATE_UNSTRUCK_FACT, text, sizeof text);
    l->out->missed = store_fact(s, "plan_missed", text, sizeof text);
    if (store_fact(s, SCHEDULE_LINES_FACT, text, sizeof text))
        l->out->project_lines = strcmp(text, "none") ? PROJECT_LINES_SOME : PROJECT_LINES_NONE;
    l->out->violated = time_of(s, l, &l->violation);
    for (size_t i = 0; i < l->out->breaks; i++)
        l->out->broken[i].time = time_of(s, l, &l->broken[i]);
    l->out->failed = failure_time(s, l);
    look_size(l, s);
    look_sleeps(l, s);
    exposure_finder_end(&l->exposures, s);
    if (inside_has_faults(s))
        l->out->shape = CLUSTER_STRUCK;
    if (is_held)
        store_commit(s, NULL);
}

static void workload_look(struct store *store, struct explore_outcome *out)
{
    const struct run *run = store && !workload_index_is_empty(store) ? run_of(store, NULL) : NULL;
    struct workload_log log;
    out->is_ready = out->is_unchecked = false;
    out->ready = out->actions.count = 0;
    if (!run)
        return;

    if (workload_log_read(&log, run, &(struct drd_error){0})) {
        const uint64_t begin = store_processes_begin(run->process, run->processes);
        out->is_ready = log.ready;
        out->is_unchecked = log.unchecked;
        out->ready = log.ready && log.ready->time > begin ? log.ready->time - begin : 0;
        actions_read(&out->actions, &log);
        workload_log_fini(&log);
    }
}

/* A workload's run with random faults has openings too, for the tactics that follow a broken rule. */
static uint64_t openings_after(const struct explore_setting *s, const struct explore_try *t, const struct explore_outcome *out)
{
    if (out->is_ready && s->faults)
        return MAX(t->aimed_at, out->ready + s->first_strike);
    return t->tactic ? t->aimed_at : UINT64_MAX;
}

void explore_nodeless_excuse(struct triage_result *r)
{
    if (r->kind == TRIAGE_BROKEN && !r->has_error && explore_watch_is_in_vain(&r->raft_seen))
        r->kind = TRIAGE_HEALTHY;
}

void explore_companion_excuse(const struct runner_test *test, const char *run, struct triage_result *r)
{
    const char *blamed = triage_is_of_raft(r->kind) ? r->raft_seen.test : r->test;
    if (!r->has_error && runner_starts_companion(test, blamed) && runner_test_has_passed(test, run))
        *r = (struct triage_result){.kind = TRIAGE_HEALTHY, .completion = r->completion, .nodes = r->nodes,
                                    .raft_seen = r->raft_seen, .events = r->events, .bytes = r->bytes};
}

/* Only the project's own probe file, or a guess, can check any other Raft. */
static bool has_only_library(struct store *run)
{
    struct own_probes own;
    const struct store_process *process = NULL;
    size_t count = 0;
    own_probes_find(run, &own);
    const bool is_read = !own.text && store_processes(run, &process, &count, NULL);
    const struct probe_request r = {run, process, count, .is_implicit = true};
    const bool has_library =
        is_read && (probe_has_file(&r, PROBE_NEEDS_LINK, NULL) || probe_has_file(&r, PROBE_NEEDS_C_LIBRARY, NULL));
    free(own.text);
    return has_library;
}

static enum probing_depth probing_of(const struct explore_setting *s, const struct explore_try *t, struct store *run)
{
    if (s->probing != PROBING_IF_NEEDED)
        return s->probing;
    if (t->spares_probes && has_only_library(run))
        return PROBING_IF_FAILED;
    return t->probes_reads ? PROBING_FOR_READS : PROBING_IF_NEEDED;
}

static void judge(struct store *run, const struct explore_setting *s, const struct explore_try *t,
                  struct explore_outcome *out)
{
    const char *path = store_path(run);
    struct look l = {.setting = s, .is_cursory = t->is_cursory, .coverage = coverage_create(out->feature, &out->features), .out = out,
                     .exposures.out = &out->exposures};
    struct plan plan = {0};
    if (t->plan && plan_read(&plan, t->plan, &(struct drd_error){0}) && plan_has_inside(&plan))
        coverage_tell_apart(l.coverage);
    plan_fini(&plan);
    l.finder = opening_finder_create(&out->openings, openings_after(s, t, out));
    const bool takes_shortcut = s->is_familiar && !slow_is_chosen(getenv(SLOW_VARIABLE), "familiar");
    const struct triage_watch watch = {&l, look_begin, look_fact, look_end, &out->world, s->known,
                                       probing_of(s, t, run), t->reads_waits ? FOR_WAITS : FOR_STATUS,
                                       takes_shortcut ? look_is_familiar : NULL,
                                       out->is_ready && s->faults ? look_step : NULL, t->skips, s->question, &out->answer};
    triage_judge_store(run, l.coverage ? &watch : NULL, &out->result);
    if (s->excuses_no_nodes)
        explore_nodeless_excuse(&out->result);
    if (s->test)
        explore_companion_excuse(s->test, path, &out->result);
    coverage_destroy(l.coverage);
    out->reached = l.reach.goals;
    out->deeds = l.deeds.deeds;
    deeds_see_run(&out->deeds, run, &out->actions);
    free(l.deeds.snapshot);
    if (t->census_length && !triage_kinds[out->result.kind].failure)
        call_census_take(&out->census, path, l.finder, MAX(t->aimed_at, out->ready + s->first_strike), t->census_length);
    opening_finder_destroy(l.finder);
    look_times(&l, run);
    exposure_finder_fini(&l.exposures);
    free(l.sent);
}

bool explore_run_keep(const char *path, struct drd_error *e)
{
    char loader[PATH_MAX];
    source_digests_note(path);
    if (!installed_find("drd_loader", loader))
        return true;
    struct store *s = store_open(path, STORE_WRITE, e);
    const bool is_kept = s && store_begin(s, e) && carried_keep(s, loader, e) && store_commit(s, e);
    store_close(s);
    return is_kept;
}

static int await(pid_t pid)
{
    int status = 0;
    while (waitpid(pid, &status, 0) < 0)
        if (errno != EINTR)
            return DRD_EXIT_CANNOT;
    return WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
}

static uint64_t elapsed_read(struct store *run)
{
    char text[24];
    return run && store_fact(run, SIMULATE_ELAPSED_FACT, text, sizeof text) ? strtoull(text, NULL, 10) : 0;
}

static bool is_mostly_loops(struct store *store)
{
    const struct run *run = run_of(store, NULL);
    uint64_t events = 0;
    if (!store_fact(store, SIMULATE_CHARGED_FACT, NULL, 0) || !run)
        return false;
    for (size_t i = 0; i < run->processes; i++)
        events += run->process[i].events;
    return events >= POLLING_EVENTS;
}

static bool visit_log_create(const char *path)
{
    const int fd = open(path, O_CREAT | O_TRUNC | O_WRONLY | O_CLOEXEC, 0600);
    if (fd < 0)
        return false;
    const bool is_sized = !ftruncate(fd, sizeof(struct visit_log));
    return !close(fd) && is_sized;
}

static void try_once(const struct explore_setting *s, const struct explore_try *t, const char *path, struct explore_outcome *out)
{
    static const char *word[WORDS_MOST];
    char seed[32], plan[PATH_MAX], errors[PATH_MAX], spool[PATH_MAX], log[PATH_MAX];
    snprintf(seed, sizeof seed, "%" PRId64, (int64_t)t->seed);
    if (snprintf(plan, sizeof plan, "%s.plan", path) >= PATH_MAX ||
        snprintf(spool, sizeof spool, "%s.tmp", path) >= PATH_MAX ||
        snprintf(log, sizeof log, "%s.visits", path) >= PATH_MAX ||
        snprintf(errors, sizeof errors, "%s.said", path) >= PATH_MAX)
        return;
    out->status = DRD_EXIT_CANNOT;
    unlink(path);
    const bool has_files = (!t->plan || textfile_write(plan, t->plan)) && (!t->logs_visits || visit_log_create(log));
    if (!has_files || !words_make(s, t, seed, t->plan ? plan : NULL, path, log, word)) {
        snprintf(out->why, sizeof out->why, "cannot write %.300s: %s", plan, strerror(has_files ? E2BIG : errno));
        return;
    }
    pid_t pid = fork();
    if (pid == 0)
        become(s, word, errors, spool);
    out->status = pid < 0 ? DRD_EXIT_CANNOT : await(pid);
    if (s->is_confined)
        temporary_tree_remove(spool);
    const bool has_run = !access(path, R_OK);
    struct triage_result unreadable;
    struct store *run = has_run ? triage_open(path, &unreadable) : NULL;
    const enum simulate_end end = has_run ? end_read(run, out->why, sizeof out->why) : SIMULATE_FAILS;
    out->has_spun = out->stopped && run && busy_loop_words(run, out->why, sizeof out->why);
    if (out->stopped && !out->has_spun)
        text_copy("it was stopped before its end", out->why, sizeof out->why);
    if (!*out->why)
        last_line(errors, out->why, sizeof out->why);
    if (!*out->why && !has_run)
        snprintf(out->why, sizeof out->why, "the simulation left no run and no message; check the free space for %.300s", path);
    unlink(errors);
    unlink(plan);
    out->is_unplaced = end == SIMULATE_UNPLACED;
    out->is_overdue = end == SIMULATE_LIMIT;

    /* The user chose to execute this command, so it is replayed for its verdict on any kernel. A run that is kept still
     * has somebody else's command and programs. */
    const bool is_foreign = has_run && s->is_confined;
    if (is_foreign)
        origin_set(path, true);
    out->has_crawled = end == SIMULATE_CRAWLS;
    out->elapsed = elapsed_read(run);
    out->may_poll = t->may_shorten_polls && run && !out->status && is_mostly_loops(run);
    const bool is_too_slow = t->longest && (out->status || out->elapsed > t->longest);
    workload_look(run, out);
    out->needs_workload = t->seeks_workload && out->is_ready;
    const bool is_needless = out->needs_workload || (t->is_trial && !out->is_unchecked);
    const bool is_repeated = out->has_crawled || out->may_poll || is_too_slow || t->logs_visits || is_needless;
    const bool is_judged = has_run && end != SIMULATE_UNFIT && !is_repeated && !out->is_unplaced && !out->stopped;
    out->is_simulated = is_judged;
    if (is_judged && run)
        judge(run, s, t, out);
    else if (is_judged)
        out->result = unreadable;
    out->done = is_judged;
    store_close(run);
    if (is_foreign && !origin_set(path, false))
        unlink(path);
    out->has_visits = t->logs_visits && !out->status && !rename(log, path);
    if (t->logs_visits && !out->has_visits)
        unlink(log);
}

static bool easing_step(struct store *run, const char *plan, char *out, size_t size)
{
    if (!store_fact(run, SIMULATE_POLLS_FACT, NULL, 0))
        return busy_loop_step(run, out, size);
    text_copy(search_plan_has(plan, PLAN_LOOPS) ? SEARCH_BRIEF_POLLS : SEARCH_TIMED_POLLS, out, size);
    return true;
}

static bool busy_loop_ease(const char *path, const char *plan, char *steps, size_t size)
{
    char step[200];
    struct store *run = store_open(path, STORE_READ, NULL);
    const size_t length = strlen(steps);
    const bool is_new = run && easing_step(run, plan, step, sizeof step) && !strstr(steps, step);
    const bool fits = is_new && length + strlen(step) < size;
    store_close(run);
    if (fits)
        text_copy(step, steps + length, size - length);
    return fits;
}

static void try_with_steps(const struct explore_setting *s, struct explore_try t, const char *path, struct explore_outcome *out)
{
    char *plan = xasprintf("%s%s", out->added_steps, t.plan);
    t.plan = plan;
    *out->why = 0;
    out->has_crawled = out->is_unplaced = false;
    try_once(s, &t, path, out);
    free(plan);
}

/* Probes stop at each round of a node's loop, so the check of a command that polls would take minutes. It only polls if
 * fewer rounds leave its length about the same. A command that works would take many times as long. */
static void polls_shorten(const struct explore_setting *s, struct explore_try t, const char *path, struct explore_outcome *out)
{
    const size_t length = strlen(out->added_steps);
    t.may_ease_loops = t.may_shorten_polls = false;
    if (length + sizeof SEARCH_BRIEF_POLLS <= sizeof out->added_steps) {
        strcat(out->added_steps, SEARCH_BRIEF_POLLS);
        t.longest = 2 * out->elapsed;
        try_with_steps(s, t, path, out);
    }
    if (out->done || out->stopped)
        return;
    out->added_steps[length] = 0;
    t.longest = 0;
    try_with_steps(s, t, path, out);
}

/* Faults during a workload's set-up may keep it from saying ready. With the setting `workload` they wait for that line. */
static void workload_seek(const struct explore_setting *s, const struct explore_try *t, const char *path, struct explore_outcome *out)
{
    struct explore_outcome *calm = xcalloc(1, sizeof *calm);
    char *calm_path = xasprintf("%s.calm", path), *plan = xasprintf("%s%s%s", out->added_steps, t->plan, SEARCH_WORKLOAD);
    out->done = out->is_simulated = false; /* until it is known whether the verdict stands */
    try_once(s, &(struct explore_try){.seed = t->seed, .plan = plan, .command = t->command, .seeks_workload = true, .is_trial = true}, calm_path, calm);
    if (calm->is_ready || calm->is_unchecked) {
        calm->stopped = out->stopped;
        text_copy(out->added_steps, calm->added_steps, sizeof calm->added_steps);
        *out = *calm;
        rename(calm_path, path);
    } else {
        out->lacks_workload = out->done = true;
    }
    unlink(calm_path);
    free(plan);
    free(calm_path);
    free(calm);
}

/* A try that crawls starts again, with `polls brief` or a sleep in its busiest loop. If neither helps, it runs as it is. */
void explore_try(const struct explore_setting *s, const struct explore_try *t, const char *path, struct explore_outcome *out)
{
    struct explore_try again = *t;
    try_once(s, t, path, out);
    while (!out->stopped && (out->has_crawled || (out->is_unplaced && *out->added_steps))) {
        if (out->is_unplaced)
            *out->added_steps = 0;
        again.may_ease_loops = out->has_crawled && busy_loop_ease(path, t->plan, out->added_steps, sizeof out->added_steps);
        again.may_shorten_polls = t->may_shorten_polls && !strstr(out->added_steps, SEARCH_BRIEF_POLLS);
        try_with_steps(s, again, path, out);
    }
    if (out->may_poll && !out->stopped && !out->needs_workload)
        polls_shorten(s, *t, path, out);

    const bool is_doubtful = out->result.kind == TRIAGE_HEALTHY ? t->doubts_pass : t->doubts_failure;
    if (is_doubtful && out->done && out->shape == CLUSTER_SEPARATE && !out->stopped)
        workload_seek(s, t, path, out);
}
