/* drd shrink: the same failure, from less. */
#include "cli/cmd.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cache/verdicts.h"
#include "diagnose/diagnose.h"
#include "doc/escape.h"
#include "explore/lost_check.h"
#include "launch/duration.h"
#include "launch/plan_file.h"
#include "protocol/protocol.h"
#include "runner/typed.h"
#include "simulate/plan_holds.h"
#include "source/noting.h"
#include "store/refs.h"
#include "util/json.h"
#include "util/monotonic.h"
#include "util/processors.h"
#include "util/temporary.h"
#include "util/term.h"
#include "util/text.h"
#include "util/textfile.h"
#include "views/next.h"

static const char *output, *duration, *count;
static int64_t jobs, newest_file, record_after = -1;
static bool one_check;

static const struct args_option options[] = {
    {ARGS_STRING, 'o', "output", "FILE", "write the reduced run to FILE (default: into .drd/, as @)", &output},
    {ARGS_STRING, 'c', "count", "WORD",
      "also reduce the number that follows WORD in the command or its environment, such as --commands", &count},
    {ARGS_STRING, 't', "for", "DURATION", "stop after this time, such as 90s or 10min", &duration},
    {ARGS_INT, 'j', "jobs", "N", "run N at a time (default: one per processor)", &jobs},
    {0},
};

static const struct args_option hidden_options[] = {
    {ARGS_INT, 0, "newest-file", "NS", "hide the files that were made after this time, in ns since 1970", &newest_file},
    {ARGS_FLAG, 0, "one-check", NULL, "do not search for a second weak check of the test", &one_check},
    {ARGS_SECONDS, 0, "record-after", "SECONDS",
     "if the simulator has not repeated a recorded failure in this time, really run the command again", &record_after},
    {0},
};

struct telling {
    struct progress bar;
    char words[120];
    struct shrink_stage stage[32];
    size_t stages;
    unsigned experiments;
    bool json;
};

static void tell_stage(void *context, const struct shrink_stage *s)
{
    struct telling *t = context;
    char before[TEXT_MAX], after[TEXT_MAX];
    const char *unit = *s->unit ? s->unit : "";
    if (t->stages < sizeof t->stage / sizeof *t->stage)
        t->stage[t->stages++] = *s;
    progress_finish(&t->bar);
    if (t->json)
        return;
    printf("%-10s %7zu -> %zu%s, %s -> %s events, %" PRIu64 " run%s\n", s->name, s->before, s->after, unit,
           text_count(s->events_before, before, sizeof before), text_count(s->events_after, after, sizeof after), s->tries,
           text_plural(s->tries));
    fflush(stdout);
}

static void tell_trial(void *context, uint64_t tries, size_t steps)
{
    struct telling *t = context;
    snprintf(t->words, sizeof t->words, "shrinking: %" PRIu64 " runs, %zu lines of the plan left", tries, steps);
    t->bar.what = t->words;
    progress_step(&t->bar, tries, tries + 2 * steps + 1);
}

static void tell_experiment(void *context, const char *experiment, unsigned runs)
{
    struct telling *t = context;
    snprintf(t->words, sizeof t->words, "looking for the cause: %s, %u runs", experiment, runs);
    t->bar.what = t->words;
    t->experiments = runs;
    progress_step(&t->bar, runs, runs + 10);
}

static void tell_parting(void *context, const char *where)
{
    struct telling *t = context;
    progress_finish(&t->bar);
    cmd_warn("the rerun fails in the same way, but a program or file may have changed; first difference %s", where);
}

static void print_remaining(const struct shrink_result *r)
{
    for (const struct shrink_fault *f = r->remaining; f < r->remaining + r->remainings; f++) {
        char words[FAULT_TEXT];
        printf("%-10s ", f->is_needed ? "needed" : f->reruns ? "undecided" : "untested");
        escape_terminal(fault_text(&f->fault, words, sizeof words), stdout);
        printf(" at %.3f s", (double)f->at / 1e9);
        if (f->reruns)
            printf(": %u rerun%s without it did not fail", f->reruns, text_plural(f->reruns));
        putchar('\n');
    }
    if (r->is_spent)
        puts("The budget of runs is spent. To try more, shrink the new run, or use --for 5min.");
    if (r->remainings || r->is_spent)
        putchar('\n');
}

/* Every search adds such steps. They set up the simulator, and say nothing about the failure. */
static bool is_set_up(const struct plan_step *s)
{
    static const bool sets_up[PLAN_LIMIT + 1] = {
        [PLAN_LINES] = true, [PLAN_LOOPS] = true, [PLAN_PLACES] = true, [PLAN_COUNTER] = true,
        [PLAN_POLLS] = true, [PLAN_WORKLOAD] = true, [PLAN_MEMORY] = true, [PLAN_PERMISSIONS] = true,
        [PLAN_JVM] = true, [PLAN_TURNS] = true, [PLAN_BUILT] = true, [PLAN_LIMIT] = true, [PLAN_FILES] = true};
    return sets_up[s->kind];
}

static void print_end(const struct shrink_origin *from, const struct shrink_result *r, const char *path)
{
    struct plan shown = plan_without(&r->plan, is_set_up);
    char before[TEXT_MAX], after[TEXT_MAX], id[REFS_ID + 1], *text = plan_text(&shown);
    const struct shrink_size *b = &r->before, *a = &r->after;
    printf("\n%s  %s\n", from->result.fingerprint, from->result.title);
    printf("%s -> %s events, %" PRIu64 " -> %" PRIu64 " faults, %" PRIu64 " -> %" PRIu64
           " Raft messages before the failure, %" PRIu64 " runs in %.1f s%s\n\n",
           text_count(b->events, before, sizeof before), text_count(a->events, after, sizeof after), b->faults,
           a->faults, b->messages, a->messages, r->tries, r->seconds,
           r->stopped ? "; stopped early, it may shrink further" : "");
    print_remaining(r);
    if (shown.count)
        puts("The remaining plan, without the simulator's settings (--json has all):");
    for (char *rest = text, *line; rest && (line = strsep(&rest, "\n")) && *line;) {
        escape_terminal(line, stdout);
        putchar('\n');
    }
    printf("%sseed %" PRIu64 ": %s; ", shown.count ? "\n" : "", r->seed, path);
    next_print(refs_name(path, id), stdout);
    plan_fini(&shown);
    free(text);
}

static void json_stage(struct json_writer *j, const struct shrink_stage *s)
{
    jw_object(j);
    jw_put_string(j, "stage", s->name);
    jw_put_uint(j, "before", s->before);
    jw_put_uint(j, "after", s->after);
    jw_put_uint(j, "events_before", s->events_before);
    jw_put_uint(j, "events_after", s->events_after);
    jw_put_uint(j, "runs", s->tries);
    jw_end(j);
}

static void json_remaining(struct json_writer *j, const struct shrink_result *r)
{
    if (!r->remainings)
        return;
    jw_put_array(j, "remaining");
    for (const struct shrink_fault *f = r->remaining; f < r->remaining + r->remainings; f++) {
        char words[FAULT_TEXT];
        jw_object(j);
        jw_put_uint(j, "at_ns", f->at);
        jw_put_string(j, "fault", fault_text(&f->fault, words, sizeof words));
        jw_put_uint(j, "reruns_without", f->reruns);
        jw_put_bool(j, "needed", f->is_needed);
        jw_end(j);
    }
    jw_end(j);
}

static void print_json(const struct telling *t, const struct shrink_origin *from, const struct shrink_result *r,
                       const char *path)
{
    struct json_writer j;
    char *text = plan_text(&r->plan);
    jw_document(&j, stdout, "drd.shrink/1");
    jw_put_string(&j, "fingerprint", from->result.fingerprint);
    jw_put_string(&j, "run", path);
    jw_put_uint(&j, "seed", r->seed);
    jw_put_string(&j, "plan", text);
    jw_put_array(&j, "command");
    for (char **word = r->command ? r->command : from->command; *word; word++)
        jw_string(&j, *word);
    jw_end(&j);
    jw_put_uint(&j, "events_before", r->before.events);
    jw_put_uint(&j, "events_after", r->after.events);
    jw_put_uint(&j, "faults_before", r->before.faults);
    jw_put_uint(&j, "faults_after", r->after.faults);
    jw_put_uint(&j, "messages_before", r->before.messages);
    jw_put_uint(&j, "messages_after", r->after.messages);
    jw_put_uint(&j, "steps_before", r->steps_before);
    jw_put_uint(&j, "steps_after", r->plan.count);
    jw_put_uint(&j, "runs", r->tries);
    jw_put_uint(&j, "experiments", t->experiments);
    jw_put_uint(&j, "remembered", r->known);
    if (*r->parting)
        jw_put_string(&j, "parts", r->parting);
    jw_put_uint(&j, "real_ns", (uint64_t)(r->seconds * 1e9));
    jw_put_bool(&j, "stopped", r->stopped);
    json_remaining(&j, r);
    jw_put_array(&j, "stages");
    for (size_t i = 0; i < t->stages; i++)
        json_stage(&j, &t->stage[i]);
    jw_end(&j);
    jw_end(&j);
    free(text);
}

static bool model_write(const struct shrink_origin *from, char path[PATH_MAX], const char *scratch, struct drd_error *e)
{
    *path = 0;
    if (!from->model)
        return true;
    snprintf(path, PATH_MAX, "%.4000s/model", scratch);
    return textfile_write(path, from->model) || error_set_errno(e, DRD_EXIT_CANNOT, "cannot write %s", path);
}

/* --for limits the reduction and the experiments together. */
static bool cause_find(const struct shrink_origin *from, const struct shrink_options *o, const char *path, struct shrink_result *r, struct drd_error *e)
{
    struct telling *t = o->context;
    const double begun = monotonic_seconds();
    struct diagnose_options wanted = {.jobs = o->jobs,
                                             .seconds = o->seconds ? o->seconds - (uint64_t)r->seconds : 0,
                                             .stop = o->stop,
                                             .progress = tell_experiment,
                                             .context = t};
    const bool is_over = r->stopped || r->is_final || (o->seconds && r->seconds >= (double)o->seconds);
    if (is_over && !(from->is_jvm && plan_is_few_java_sleeps(&r->plan)))
        return true;
    wanted.only_delays = is_over; /* The run has the stacks of Java's sleeps, so that takes no time. */
    wanted.seconds = is_over ? 0 : wanted.seconds;
    wanted.is_brief = o->is_fresh;
    if (!diagnose(path, &wanted, e))
        return false;

    const double left = (double)wanted.seconds - (monotonic_seconds() - begun);
    const bool has_time = !is_over && (!o->seconds || left >= 1);
    wanted.seconds = o->seconds && has_time ? (uint64_t)left : 0;
    if (!one_check && has_time && !diagnose_second_check(path, o->scratch, &wanted, e))
        return false;

    progress_finish(&t->bar);
    r->seconds += monotonic_seconds() - begun;
    r->tries += t->experiments;
    if (t->experiments && !t->json)
        printf("%-10s %7u experiment%s\n", "cause", t->experiments, text_plural(t->experiments));
    return true;
}

static bool reduce(const struct shrink_origin *from, const struct shrink_options *o, const char *path,
                   struct shrink_result *r, struct drd_error *e)
{
    if (record_after < 0 || !from->is_recorded)
        return diagnose_reduce(from, o, path, r, e);

    const double begun = monotonic_seconds();
    struct shrink_options part = *o;
    part.repeat_seconds = (uint64_t)record_after;
    if (record_after && diagnose_reduce(from, &part, path, r, e))
        return true;

    const double spent = monotonic_seconds() - begun;
    if (*o->stop || (o->seconds && spent + 1 > (double)o->seconds))
        return error_set(e, DRD_EXIT_CANNOT, "stopped before the recorded failure had recurred");
    shrink_result_fini(r);
    part.seconds = o->seconds ? o->seconds - (uint64_t)spent : 0;
    const bool is_reduced = diagnose_rerecord(from, &part, path, r, e);
    r->seconds += spent;
    return is_reduced;
}

static bool shrink_in(struct cmd_context *c, const struct shrink_origin *from, const char *path, const char *scratch)
{
    static char model[PATH_MAX];
    struct telling t = {.json = c->json};
    struct shrink_options o = {.setting = {.directory = *from->directory ? from->directory : NULL,
                                           .recovery = from->recovery,
                                           .environment = *from->environment ? from->environment : NULL},
                               .count = count,
                               .is_fresh = newest_file != 0, /* drd catch gives that option. */
                               .scratch = scratch,
                               .stop = cmd_catch_stop(),
                               .stage = tell_stage,
                               .trial = tell_trial,
                               .parts = tell_parting,
                               .context = &t};
    struct shrink_result r = {0};
    if (!model_write(from, model, scratch, &c->error))
        return false;
    o.setting.command = from->command;
    o.setting.model = *model ? model : NULL;
    o.jobs = jobs ? (unsigned)(jobs < EXPLORE_JOBS ? jobs : EXPLORE_JOBS) : processors_usable();
    bool good = (!duration || duration_read(duration, &o.seconds, &c->error)) &&
                reduce(from, &o, path, &r, &c->error) && typed_inherit(path, from->path, &c->error) &&
                cause_find(from, &o, path, &r, &c->error);
    good = lost_check_is_absent(&c->error) && good;
    progress_finish(&t.bar);
    if (good && c->json)
        print_json(&t, from, &r, path);
    else if (good)
        print_end(from, &r, path);
    if (good) {
        source_digests_note(path);
        protocol_index_kept(path);
    }
    if (*model)
        unlink(model);
    shrink_result_fini(&r);
    return good;
}

static bool target_choose(struct refs_entry *target, struct drd_error *e)
{
    char here[PATH_MAX];
    if (!output)
        return refs_new(target, e);
    if (!access(output, F_OK))
        return error_set(e, DRD_EXIT_FATAL, "%s exists", output);
    if (*output != '/' && !getcwd(here, sizeof here))
        return error_set_errno(e, DRD_EXIT_CANNOT, "current directory");
    snprintf(target->path, sizeof target->path, "%.2000s%s%.2000s", *output == '/' ? "" : here, *output == '/' ? "" : "/",
             output);
    return true;
}

static int run_shrink(struct cmd_context *c)
{
    struct shrink_origin from = {0};
    struct refs_entry target = {0};
    char path[PATH_MAX], scratch[PATH_MAX] = "";
    if (jobs < 0)
        return error_set(&c->error, DRD_EXIT_USAGE, "--jobs expects a number of at least 1"), cmd_failed(c);
    explore_newest_file_set((uint64_t)newest_file);
    lost_check_watch();
    /* The scratch directory is beside the target, so that a run can be renamed to it. */
    bool good = refs_resolve(c->argc ? c->argv[0] : "@", path, &c->error) && shrink_origin_read(&from, path, &c->error) &&
                target_choose(&target, &c->error) && temporary_tree_create_locked(target.path, scratch, &c->error);
    if (good)
        typed_run_check_secrets(path, cmd_warn_text);
    if (good && from.is_of_other_release)
        plan_file_note_release(path);
    good = good && shrink_in(c, &from, target.path, scratch);
    if (good) {
        verdicts_add_run(path);
        verdicts_add_run(target.path);
    }
    if (*scratch)
        rmdir(scratch);
    shrink_origin_fini(&from);
    return good ? DRD_EXIT_OK : cmd_failed(c);
}

const struct drd_command cmd_shrink = {
    .name = "shrink",
    .summary = "reduce a failing run, and find its cause by experiment",
    .positional = "[RUN]",
    .max = 1,
    .flags = CMD_JSON | CMD_DRIVES | CMD_PROBES | CMD_FOLDS,
    .options = options,
    .hidden = hidden_options,
    .help = "Ends the run soon after its failure. Then removes holds, faults, terms, idle\n"
            "time, client requests and overrides, as long as the run fails with the same\n"
            "fingerprint. A recorded failure is first repeated in the simulator.\n"
            "A workload's run only loses faults and delays, within about a minute.\n"
            "\n"
            "If the failure needs no faults, further reruns look for its cause: a missing\n"
            "wait, a timer, random bytes or the clock. A few more look for a second flaky\n"
            "check of the test. drd explain prints the result.\n"
            "Ctrl-C stops and keeps what was found so far.\n"
            "\n"
            "Exit status: 0 done, 5 RUN did not fail, 125 RUN cannot be simulated again or\n"
            "does not fail again, or DRD crashed while checking a run.\n",
    .run = run_shrink,
};
