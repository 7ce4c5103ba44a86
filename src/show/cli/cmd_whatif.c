/* drd whatif: the same simulated run, but for one thing. */
#include <errno.h>
#include <inttypes.h>
#include <sqlite3.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cause/inside.h"
#include "cli/cmd.h"
#include "explore/again.h"
#include "explore/lost_check.h"
#include "protocol/protocol.h"
#include "simulate/question.h"
#include "source/noting.h"
#include "util/alloc.h"
#include "util/file.h"
#include "util/json.h"
#include "util/text.h"
#include "views/node_names.h"
#include "views/run_view.h"

#define SEEDS_MOST 1000

static struct args_list timers, draws, drops, delays, fails, crashes, clocks, reads, orders;
static int64_t seeds;
static int64_t jobs;
static const char *keep_in, *from_event;

static const struct args_option options[] = {
    {ARGS_LIST, 0, "timer", "EVENT=+TIME",
      "lengthen or shorten the wait that starts at EVENT (+50ms, -1s)", &timers},
    {ARGS_LIST, 0, "draw", "EVENT=VALUE", "make the random bytes read at EVENT start with VALUE", &draws},
    {ARGS_LIST, 0, "drop", "EVENT", "lose the message sent at EVENT", &drops},
    {ARGS_LIST, 0, "delay", "EVENT=TIME", "delay the message sent at EVENT", &delays},
    {ARGS_LIST, 0, "fail", "EVENT=ERROR",
      "fail the system call at EVENT with EIO, ENOSPC, or any other error", &fails},
    {ARGS_LIST, 0, "crash", "EVENT", "inject a power failure of the node at EVENT", &crashes},
    {ARGS_LIST, 0, "clock", "EVENT=TIME", "set the time read at EVENT, in ns since 1970", &clocks},
    {ARGS_LIST, 0, "read", "EVENT=TEXT", "replace the file contents read at EVENT (\\n, \\xHH)", &reads},
    {ARGS_LIST, 0, "before", "EVENT EVENT", "delay the second event until the first has happened", &orders},
    {ARGS_STRING, 0, "from", "EVENT", "start simulating at EVENT, if it precedes the first change", &from_event},
    {ARGS_INT, 0, "seeds", "K", "continue with K new seeds, with and without the change", &seeds},
    {ARGS_INT, 'j', "jobs", "N", "run N at a time (default: one per processor)", &jobs},
    {ARGS_STRING, 'o', "output", "DIR", "keep the changed runs in DIR", &keep_in},
    {0},
};

struct whatif {
    struct run_view view;
    struct shrink_origin origin;
    uint64_t from;       /* ns since the world began: of the first change */
    uint32_t process;    /* ... and which event it is */
    uint64_t event;
    struct plan change;
    struct inside_run *inside; /* the faults inside a process that stay; NULL: none was dropped */
    char name[160];      /* of that event */
    char what[8][160];   /* the changes in words */
    unsigned whats;
};

/* Of one side: with the change, or without it. */
struct tally {
    unsigned runs, passed, failed, broken, missed;
    unsigned violated, same; /* of the failed runs */
    char why[400], title[256];
};

/* ---- the run that it is about ---- */

/* A run in which nothing went wrong may be changed too. */
static bool run_read(struct whatif *w, struct drd_error *e)
{
    if (again_origin_read(&w->origin, w->view.path, e))
        return true;
    if (e->exit_code != DRD_EXIT_NOTHING)
        return false;
    *e = (struct drd_error){0};
    return true;
}

/* ---- the changes ---- */

/* "+50ms", "-1.5s", "200us" in ns. */
static bool time_read(const char *text, int64_t *ns)
{
    static const struct { const char *name; double ns; } unit[] = {{"ns", 1}, {"us", 1e3}, {"ms", 1e6}, {"s", 1e9}};
    char *end;
    double value = strtod(text, &end);
    for (size_t i = 0; end != text && i < sizeof unit / sizeof *unit; i++)
        if (!strcmp(end, unit[i].name)) {
            *ns = (int64_t)(value * unit[i].ns);
            return value * unit[i].ns > -9e15 && value * unit[i].ns < 9e15;
        }
    return false;
}

/* Up to 99 bytes, into the digits of a plan. */
static bool text_read(const char *text, char digits[200])
{
    size_t used = 0;
    for (unsigned byte; *text && used < 198; used += 2) {
        if (text[0] == '\\' && text[1] == 'x' && sscanf(text + 2, "%2x", &byte) == 1 && strspn(text + 2, "0123456789abcdef") >= 2)
            text += 4;
        else if (text[0] == '\\' && text[1] == 'n')
            byte = '\n', text += 2;
        else if (text[0] == '\\')
            return false;
        else
            byte = (unsigned char)*text++;
        snprintf(digits + used, 3, "%02x", byte);
    }
    return !*text;
}

static bool value_read(enum plan_kind kind, const char *text, struct plan_step *s)
{
    char *end;
    int64_t *value = &s->value;
    if (kind == PLAN_READ)
        return text_read(text, s->words);
    if (kind == PLAN_TIMER || kind == PLAN_DELAY)
        return time_read(text, value) && (kind == PLAN_TIMER || *value > 0);
    if (kind == PLAN_FAIL)
        return (*value = fault_errno(text)) != 0;
    errno = 0;
    *value = strtoll(text, &end, 0);
    return end != text && !*end && !errno;
}

/* Where the run becomes a new one, if nothing was changed before that. What a run holds is when an event was over: a wait
 * has begun when the event before it was. */
static bool from_set(struct whatif *w, uint32_t process, uint64_t sequence, struct drd_error *e)
{
    uint64_t time, before = sequence ? sequence - 1 : sequence;
    if (!stream_time(w->view.store, process, before, &time, e))
        return false;
    time = run_view_since(&w->view, time);
    if (w->process && time >= w->from)
        return true;
    w->from = time;
    w->process = process;
    w->event = sequence;
    event_name(run_view_process(&w->view, process), sequence, w->name, sizeof w->name);
    return true;
}

/* A recording is resumed at the record of the call, and the call is made there. A simulated run makes it where it did before. */
static bool step_add(struct whatif *w, struct plan_step *s, struct drd_error *e)
{
    if (!s->process)
        return error_set(e, DRD_EXIT_USAGE,
                         "an event of the node drd cannot be changed; to skip its fault, remove that from the plan, "
                         "or drop the request of the `drd fault` process");
    if (!*w->origin.recording)
        s->event = question_event(w->view.store, s->process, s->event);
    return from_set(w, s->process, s->event, e) && plan_add(&w->change, s, e);
}

/* Where the message that is received there was sent. */
static bool message_sent(struct whatif *w, struct plan_step *s)
{
    static const char find[] = "SELECT sender_process, sender_sequence FROM message WHERE receiver_process = ?1 AND receiver_sequence = ?2"
                               " AND sender_process IS NOT NULL ORDER BY sender_sequence DESC";
    sqlite3_stmt *q = NULL;
    bool found = sqlite3_prepare_v2(store_database(w->view.store), find, -1, &q, NULL) == SQLITE_OK;
    if (found) {
        sqlite3_bind_int64(q, 1, s->process);
        sqlite3_bind_int64(q, 2, (sqlite3_int64)s->event);
        found = sqlite3_step(q) == SQLITE_ROW;
    }
    if (found) {
        s->process = (uint32_t)sqlite3_column_int64(q, 0);
        s->event = (uint64_t)sqlite3_column_int64(q, 1);
    }
    sqlite3_finalize(q);
    return found;
}

/* What is dropped or delayed is a message: where the event is its arrival, which drd explain names, it is meant where it was sent. */
static bool message_meant(struct whatif *w, enum plan_kind kind, struct plan_step *s, struct drd_error *e)
{
    if (kind != PLAN_DROP && kind != PLAN_DELAY)
        return true;
    if (!run_view_rows(&w->view, e))
        return false;
    message_sent(w, s);
    return true;
}

/* False: no fault inside a process begins at that event. */
static bool inside_fault_drop(struct whatif *w, const struct plan_step *s)
{
    struct inside_run *r = w->inside ? w->inside : inside_read(w->view.store);
    for (size_t i = 0; r && i < r->faults; i++) {
        if (r->fault[i].step.process != s->process || r->fault[i].event != s->event)
            continue;
        memmove(&r->fault[i], &r->fault[i + 1], (--r->faults - i) * sizeof *r->fault);
        w->inside = r;
        return true;
    }
    if (r != w->inside)
        inside_free(r);
    return false;
}

static bool has_change(const struct whatif *w)
{
    return w->change.count || w->inside;
}

static bool change_add(struct whatif *w, enum plan_kind kind, const char *word, const char *text, struct drd_error *e)
{
    char name[160];
    const char *equals = strchr(text, '=');
    bool with_value = kind != PLAN_DROP && kind != PLAN_CRASH;
    struct plan_step s = {.kind = kind};
    if (with_value != (equals != NULL))
        return error_set(e, DRD_EXIT_USAGE, "--%s %s: expects an event%s", word, text, with_value ? " and a value, EVENT=VALUE" : " alone");
    snprintf(name, sizeof name, "%.*s", (int)(equals ? equals - text : (long)strlen(text)), text);
    if (with_value && !value_read(kind, equals + 1, &s))
        return error_set(e, DRD_EXIT_USAGE, "--%s %s: '%s' is not a valid value", word, text, equals + 1);
    if (!named_event_find(w->view.store, name, &s.process, &s.event, e))
        return false;
    if (w->whats < 8)
        snprintf(w->what[w->whats++], sizeof w->what[0], "%s %s", word, text);
    if (kind == PLAN_DROP && inside_fault_drop(w, &s))
        return from_set(w, s.process, s.event, e);
    return message_meant(w, kind, &s, e) && step_add(w, &s, e);
}

/* What is to wait is the message, where the second event receives one. */
static bool order_add(struct whatif *w, const char *first, const char *second, struct drd_error *e)
{
    struct plan_step s = {.kind = PLAN_AFTER};
    uint64_t other;
    if (!named_event_find(w->view.store, first, &s.other, &other, e) || !named_event_find(w->view.store, second, &s.process, &s.event, e))
        return false;
    bool one = s.other == s.process;
    s.value = (int64_t)other;
    if (one && other <= s.event)
        return error_set(e, DRD_EXIT_CANNOT, "--before %s %s: the events are already in this order", first, second);
    if (!message_sent(w, &s) && one)
        return error_set(e, DRD_EXIT_CANNOT, "--before %s %s: both events are in one process, and the second receives no message that could be delayed",
                         first, second);
    if (w->whats < 8)
        snprintf(w->what[w->whats++], sizeof w->what[0], "%s before %s", first, second);
    return step_add(w, &s, e);
}

static bool orders_read(struct whatif *w, struct drd_error *e)
{
    bool ok = !orders.count || run_view_index(&w->view, e);
    for (size_t i = 0; ok && i + 1 < orders.count; i += 2)
        ok = order_add(w, orders.item[i], orders.item[i + 1], e);
    return ok;
}

static bool changes_read(struct whatif *w, struct drd_error *e)
{
    const struct { const struct args_list *list; enum plan_kind kind; const char *word; } all[] = {
        {&timers, PLAN_TIMER, "timer"}, {&draws, PLAN_DRAW, "draw"}, {&drops, PLAN_DROP, "drop"},
        {&delays, PLAN_DELAY, "delay"}, {&fails, PLAN_FAIL, "fail"}, {&crashes, PLAN_CRASH, "crash"},
        {&clocks, PLAN_CLOCK, "clock"}, {&reads, PLAN_READ, "read"},
    };
    for (size_t k = 0; k < sizeof all / sizeof *all; k++)
        for (size_t i = 0; i < all[k].list->count; i++)
            if (!change_add(w, all[k].kind, all[k].word, all[k].list->item[i], e))
                return false;
    uint32_t process;
    uint64_t event;
    if (!orders_read(w, e))
        return false;
    if (from_event && (!named_event_find(w->view.store, from_event, &process, &event, e) || !from_set(w, process, event, e)))
        return false;
    return w->process || !*w->origin.recording ||
           error_set(e, DRD_EXIT_USAGE, "a recorded run needs a change or --from EVENT, to say where the simulation starts");
}

/* The user has taken the event from the run, so a rerun must have the same call there. */
static bool run_confirm(const struct whatif *w, struct drd_error *e)
{
    uint64_t until = 0;
    if (w->origin.is_of_other_release && w->process && !stream_time(w->view.store, w->process, w->event, &until, e))
        return false;
    return again_origin_confirm(&w->origin, until, e);
}

/* ---- running ---- */

struct running {
    struct whatif *w;
    const char *fingerprint;
    const struct again_change *job;
    struct tally *tally; /* [2], by whether it is changed */
};

static void count(struct tally *t, const struct explore_outcome *o, const char *fingerprint)
{
    t->runs++;
    t->missed += o->missed;
    switch (explore_run_outcome(o)) {
    case RUN_PASSED:
        t->passed++;
        if (!*t->title)
            text_copy(o->result.title, t->title, sizeof t->title);
        break;
    case RUN_FAILED:
        t->failed++;
        t->violated += o->result.kind == TRIAGE_VIOLATION || o->result.kind == TRIAGE_FAULT_RULE;
        t->same += text_is(o->result.fingerprint, fingerprint);
        text_copy(o->result.title, t->title, sizeof t->title);
        break;
    default:
        t->broken++;
        text_copy(o->done && *o->result.note ? o->result.note : o->why, t->why, sizeof t->why);
    }
}

/* From $TMPDIR to where it is kept, which may be another file system. */
static bool file_move(const char *from, const char *to, struct drd_error *e)
{
    char block[65536];
    size_t n;
    if (rename(from, to) == 0)
        return true;
    FILE *in = errno == EXDEV ? fopen(from, "re") : NULL, *out = in ? fopen(to, "we") : NULL;
    bool good = out != NULL;
    while (good && (n = fread(block, 1, sizeof block, in)) > 0)
        good = fwrite(block, 1, n, out) == n;
    good = good && !ferror(in);
    good = (!out || fclose(out) == 0) && good;
    if (in)
        fclose(in);
    return good || error_set_errno(e, DRD_EXIT_CANNOT, "%s", to);
}

static bool keep_run(const char *path, const struct again_change *j, struct drd_error *e)
{
    char name[PATH_MAX];
    if (!keep_in)
        return true;
    snprintf(name, sizeof name, "%s/%s-%" PRIu64 ".drd", keep_in, j->more ? "changed" : "same", j->fresh);
    file_parents_make(name);
    if (!file_move(path, name, e))
        return false;
    source_digests_note(name);
    protocol_index_kept(name);
    return true;
}

static bool run_make(void *context, size_t which, struct again_job *out)
{
    const struct running *r = context;
    *out = again_job_of(&r->w->origin, &r->job[which]);
    return true;
}

static enum again_next run_ended(void *context, size_t which, const struct explore_outcome *o, const char *path, struct drd_error *e)
{
    struct running *r = context;
    const struct again_change *j = &r->job[which];
    count(&r->tally[j->more != NULL], o, r->fingerprint);
    return lost_check_is_absent(e) && keep_run(path, j, e) ? AGAIN_GO_ON : AGAIN_ERROR;
}

/* With the change and without it, in turns. */
static bool run_all(struct whatif *w, const char *fingerprint, struct tally tally[2], struct drd_error *e)
{
    size_t each = seeds > 0 ? (size_t)seeds : 1, sides = has_change(w) ? 2 : 1;
    struct again_change *job = xcalloc(sides * each, sizeof *job);
    struct running r = {w, fingerprint, job, tally};
    const struct again a = {.setting = again_setting_of(&w->origin), .jobs = jobs > 0 && jobs < EXPLORE_JOBS ? (unsigned)jobs : 0,
                            .make = run_make, .ended = run_ended, .context = &r};
    for (size_t i = 0; i < sides * each; i++)
        job[i] = (struct again_change){.more = i % sides ? &w->change : NULL, .fresh = seeds > 0 ? i / sides + 1 : 0, .process = w->process,
                                     .event = w->event};
    struct plan listed = {0};
    inside_plan_list(&w->origin.plan, w->inside, &listed);
    for (size_t i = 1; w->inside && i < sides * each; i += sides)
        job[i].plan = &listed;
    bool ok = again_run(&a, sides * each, e);
    plan_fini(&listed);
    free(job);
    return ok;
}

/* ---- telling ---- */

/* A script may fail because of the change, although the violation is gone. */
static void tally_print(const char *name, const struct tally *t, bool has_violation)
{
    printf("%-10s %u of %u failed", name, t->failed, t->runs);
    if (t->failed)
        printf(", %u with the same fingerprint", t->same);
    if (t->failed && has_violation)
        printf(", %u violated Raft", t->violated);
    if (*t->title && (t->failed || !t->broken)) {
        fputs("; ", stdout);
        text_plain(t->title, stdout);
    }
    if (t->broken) {
        printf("; %u could not be checked: ", t->broken);
        text_plain(t->why, stdout);
    }
    putchar('\n');
    if (t->missed)
        printf("           in %u of them the change was not applied: the event did not occur, or cannot be changed in "
               "this way\n",
               t->missed);
}

static void tally_json(struct json_writer *j, const char *key, const struct tally *t)
{
    jw_put_object(j, key);
    jw_put_uint(j, "runs", t->runs);
    jw_put_uint(j, "passed", t->passed);
    jw_put_uint(j, "failed", t->failed);
    jw_put_uint(j, "violated", t->violated);
    jw_put_uint(j, "same_fingerprint", t->same);
    jw_put_uint(j, "not_judged", t->broken);
    jw_put_uint(j, "not_changed", t->missed);
    jw_put_string(j, "title", t->title);
    jw_end(j);
}

static void print_json(const struct whatif *w, const char *fingerprint, const struct tally tally[2])
{
    struct json_writer j;
    jw_document(&j, stdout, "drd.whatif/1");
    jw_put_string(&j, "run", w->view.path);
    jw_put_uint(&j, "seed", w->origin.seed);
    jw_put_string(&j, "fingerprint", fingerprint);
    jw_put_uint(&j, "new_from", w->from);
    jw_put_string(&j, "first_event", w->name);
    jw_put_bool(&j, "recorded", *w->origin.recording);
    jw_put_array(&j, "changes");
    for (unsigned i = 0; i < w->whats; i++)
        jw_string(&j, w->what[i]);
    jw_end(&j);
    tally_json(&j, "unchanged", &tally[0]);
    tally_json(&j, "changed", &tally[1]);
    jw_end(&j);
}

static void print_text(const struct whatif *w, const struct tally tally[2])
{
    for (unsigned i = 0; i < w->whats; i++)
        printf("%s%s\n", i ? "           " : "CHANGE     ", w->what[i]);
    if (*w->origin.recording)
        printf("NEW FROM   %s, %.6f s after the run began; all earlier events are as recorded\n", w->name, (double)w->from / 1e9);
    else
        printf("NEW FROM   %.6f s of simulated time%s\n", (double)w->from / 1e9,
               seeds > 0 ? ", with fresh seeds" : "; all earlier events are identical");
    const bool has_violation = tally[0].violated || tally[1].violated;
    tally_print("UNCHANGED ", &tally[0], has_violation);
    if (has_change(w))
        tally_print("CHANGED   ", &tally[1], has_violation);
}

/* If there is a change, the runs without it are the control, and are expected to fail. */
static int status_of(const struct tally tally[2])
{
    const struct tally *told = &tally[tally[1].runs ? 1 : 0];
    if (told->missed == told->runs)
        return DRD_EXIT_CANNOT;
    if (told->failed)
        return DRD_EXIT_DIFFERS;
    return tally[0].broken || told->broken ? DRD_EXIT_CANNOT : DRD_EXIT_OK;
}

static bool whatif_run(struct whatif *w, struct cmd_context *c, struct tally tally[2])
{
    lost_check_watch();
    bool ok = run_read(w, &c->error) && changes_read(w, &c->error) && run_confirm(w, &c->error) &&
              run_all(w, w->origin.result.fingerprint, tally, &c->error);
    /* what was recorded cannot be gone on from: that is all there is to tell */
    if (ok && *w->origin.recording && tally[0].broken == tally[0].runs && !tally[1].failed)
        ok = error_set(&c->error, DRD_EXIT_CANNOT, "%s", tally[0].why);
    if (ok && c->json)
        print_json(w, w->origin.result.fingerprint, tally);
    else if (ok)
        print_text(w, tally);
    return ok;
}

static int run(struct cmd_context *c)
{
    struct whatif w = {0};
    struct tally tally[2] = {0};
    if (seeds < 0 || seeds > SEEDS_MOST)
        return error_set(&c->error, DRD_EXIT_USAGE, "--seeds expects a number up to %d", SEEDS_MOST), cmd_failed(c);
    if (!timers.count && !draws.count && !drops.count && !delays.count && !fails.count && !crashes.count && !clocks.count &&
        !reads.count && !orders.count && !seeds && !from_event)
        return error_set(&c->error, DRD_EXIT_USAGE, "nothing to change: give --timer, --draw, --drop, --delay, --fail, --crash, --clock, --read or --before; or"
               " --from"),
               cmd_failed(c);
    if (!run_view_open(&w.view, c->argc ? c->argv[0] : NULL, &c->error))
        return cmd_failed(c);
    bool ok = whatif_run(&w, c, tally);
    run_view_close(&w.view);
    shrink_origin_fini(&w.origin);
    inside_free(w.inside);
    plan_fini(&w.change);
    return ok ? status_of(tally) : cmd_failed(c);
}

const struct drd_command cmd_whatif = {
    .name = "whatif",
    .summary = "simulate a run again with one change",
    .positional = "[RUN]",
    .min = 0,
    .max = 1,
    .flags = CMD_JSON | CMD_DRIVES | CMD_FOLDS,
    .options = options,
    .help = "Repeats RUN exactly up to the changed event, applies the change, and simulates\n"
            "the rest. With --seeds, continues K times with the change and K times without\n"
            "it, each with a new seed.\n"
            "\n"
            "Exit status: 0 all runs with the change passed, 1 one of them failed, 125 a run\n"
            "could not be checked or the change was never applied.\n",
    .run = run,
};
