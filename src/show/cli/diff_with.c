#include "cli/diff_with.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "diff/meaning.h"
#include "program/go.h"
#include "program/soname.h"
#include "replay/frames.h"
#include "replay/mapped.h"
#include "replay/replay.h"
#include "trace/names.h"
#include "trace/numbers.h"
#include "trace/reader.h"
#include "util/alloc.h"
#include "util/json.h"
#include "util/text.h"
#include "cli/diff_runs.h"
#include "views/diff_twin.h"
#include "views/node_names.h"
#include "views/run_view.h"

#define MADE_MOST (8u << 20) /* bytes of a record */
#define FRAMES_SHOWN 5

/* Where one process departs. */
struct departure {
    const struct store_process *process; /* NULL: it does not */
    struct replay_result result;
    uint64_t time;
    struct replay_frame frame[FRAMES_MAX];
    size_t frames;
    uint8_t *made; /* what it did, as a record; NULL: not known */
    size_t length;
    char note[256];
    struct diff_meaning recorded, meant;
};

struct with {
    struct run_view view;
    char binary[PATH_MAX];
    const char *base;     /* of its name */
    const char *node;     /* "" all */
    bool has_nodes; /* some process has a name from DRD_NODE */
    bool is_go, is_library;
    char soname[NAME_MAX + 1];
    struct words libraries; /* the recorded paths of the library */
    const char **library;   /* by process: the one of these that it loaded, or NULL */
    char twin[PATH_MAX]; /* "": there is none */
    bool *wanted;
    size_t processes;     /* re-driven, */
    uint64_t events;      /* and of them */
    uint64_t same;        /* of these: other bytes, but the same meaning */
    struct diff_follow *follow; /* of the process at hand; NULL: not needed so far */
    struct drd_error error;     /* of following it */
    struct departure now, first;
};

static void made_forget(struct departure *d)
{
    free(d->made);
    d->made = NULL;
    d->length = 0;
}

static void departure_fini(struct departure *d)
{
    free(d->made);
    *d = (struct departure){.length = 0};
}

/* --- which processes --- */

/* Started, not forked: it has a program of its own. */
static bool is_started(const struct store_process *p)
{
    return p->number && p->events && !p->forked;
}

static bool is_of_node(const struct with *w, const struct store_process *p)
{
    return is_started(p) && p->exe && (!*w->node || !strcmp(p->node, w->node));
}

/* Without a named node, the test itself is the program to replace. */
static bool is_candidate(const struct with *w, const struct store_process *p)
{
    return is_of_node(w, p) && (*w->node || !w->has_nodes || !store_process_is_helper(p));
}

static size_t choose_by_name(struct with *w, const char *name)
{
    size_t found = 0;
    for (size_t i = 0; i < w->view.count; i++) {
        const struct store_process *p = &w->view.process[i];
        w->wanted[i] = is_candidate(w, p) && !strcmp(text_base_name(p->exe), name);
        found += w->wanted[i];
    }
    return found;
}

/* The program of the node, or of all nodes, where they ran but one. */
static const char *only_program(const struct with *w)
{
    const char *name = NULL;
    for (size_t i = 0; i < w->view.count; i++) {
        const struct store_process *p = &w->view.process[i];
        if (!is_candidate(w, p))
            continue;
        if (name && strcmp(name, text_base_name(p->exe)) != 0)
            return NULL;
        name = text_base_name(p->exe);
    }
    return name;
}

struct library_search {
    struct with *with;
    size_t process;
};

/* The recorded file may be gone. Its name is then the only sign: "libraft.so.0.0.0" for "libraft.so.0". */
static void library_see(void *context, const char *path, uint64_t base, const struct build_id *id)
{
    const struct library_search *s = context;
    struct with *w = s->with;
    char soname[NAME_MAX + 1];
    (void)id;
    const char *file = text_base_name(path);
    const bool has_name = text_starts(file, w->soname) && strchr(".", file[strlen(w->soname)]);
    if (!base || *path != '/' || !(has_name || (soname_read(path, soname) && text_is(soname, w->soname))))
        return;

    size_t at = 0;
    while (at < w->libraries.count && !text_is(w->libraries.word[at], path))
        at++;
    if (at == w->libraries.count)
        words_add(&w->libraries, path);
    w->library[s->process] = w->libraries.word[at];
    w->wanted[s->process] = true;
}

static bool choose_by_library(struct with *w, struct drd_error *e)
{
    for (size_t i = 0; i < w->view.count; i++) {
        const struct store_process *p = &w->view.process[i];
        if (p->number && (!*w->node || text_is(p->node, w->node)))
            mapped_of_process(w->view.store, p, library_see, library_see, &(struct library_search){w, i});
    }
    return w->libraries.count ||
           error_set(e, DRD_EXIT_CANNOT, "%s loaded no library %s; if a program has it built in, give that program",
                     *w->node ? w->node : "the run", w->soname);
}

/* Processes that ran a program of this name; else, of a node that ran one only, that. */
static bool choose_by_program(struct with *w, struct drd_error *e)
{
    const char *other = only_program(w);
    if (choose_by_name(w, w->base) || (other && choose_by_name(w, other)))
        return true;
    if (*w->node)
        return error_set(e, DRD_EXIT_CANNOT, "%s ran more than one program, and none is named %s: give the new build "
                         "the name of the program that it replaces", w->node, w->base);
    return error_set(
        e, DRD_EXIT_CANNOT,
        "the nodes of this run ran more than one program, and none is named %s: choose a node with RUN:NODE", w->base);
}

static bool choose(struct with *w, struct drd_error *e)
{
    w->wanted = xcalloc(w->view.count, sizeof *w->wanted);
    w->library = xcalloc(w->view.count, sizeof *w->library);
    for (size_t i = 0; i < w->view.count; i++)
        w->has_nodes |= is_started(&w->view.process[i]) && !store_process_is_helper(&w->view.process[i]);
    return w->is_library ? choose_by_library(w, e) : choose_by_program(w, e);
}

static bool check_binary(struct with *w, const char *binary, struct drd_error *e)
{
    struct build_id id;
    if (!realpath(binary, w->binary))
        return error_set(e, DRD_EXIT_FATAL, "%s: %s", binary, strerror(errno));
    w->base = text_base_name(w->binary);
    w->is_library = soname_read(w->binary, w->soname);
    if (w->is_library)
        return true;
    if (access(w->binary, X_OK))
        return error_set(e, DRD_EXIT_FATAL, "%s: %s", binary, strerror(errno));
    if (!build_id_read(w->binary, &id, e))
        return error_wrap(e, "--with expects a program, not a script");
    struct go_program *go = go_open(w->binary, 0);
    w->is_go = go != NULL;
    go_close(go);
    return true;
}

/* --- one process --- */

static void read_made(struct departure *d, const struct replay_file *file)
{
    char path[sizeof file->dir + 32];
    snprintf(path, sizeof path, "%.*s/%06" PRIu32 ".made", (int)sizeof file->dir - 1, file->dir, d->process->number);
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    d->made = xmalloc(MADE_MOST);
    while (fd >= 0 && d->length < MADE_MOST) {
        ssize_t n = read(fd, d->made + d->length, MADE_MOST - d->length);
        if (n <= 0)
            break;
        d->length += (size_t)n;
    }
    if (fd >= 0)
        close(fd);
    if (d->length)
        return;
    free(d->made);
    d->made = NULL;
}

/* Bytes that mean the same: padding that a program never wrote, the address of something. */
static bool means_the_same(struct with *w, const struct replay_file *file)
{
    struct departure *d = &w->now;
    if (!w->follow)
        w->follow = diff_follow_create(w->view.store, d->process->number, &w->error);
    if (!w->follow || !diff_follow_to(w->follow, file->events, d->made, d->length, &d->recorded, &d->meant, &w->error))
        return false;
    return file->argument < 6 && d->recorded.facts && d->recorded.facts == d->meant.facts &&
           d->recorded.digest == d->meant.digest;
}

static bool departs(void *context, const struct replay_file *file)
{
    struct with *w = context;
    struct departure *d = &w->now;
    if (file->process != d->process->number) /* Its parent has had a turn of its own. */
        return false;
    made_forget(d);
    read_made(d, file);
    if (means_the_same(w, file)) {
        w->same++;
        return false;
    }
    replay_frames_live(file, d->frame, FRAMES_MAX, &d->frames, d->note);
    return true;
}

static bool is_departure(enum replay_outcome outcome)
{
    return outcome == REPLAY_DIFFERS || outcome == REPLAY_DIED || outcome == REPLAY_HUNG;
}

static bool event_time(struct with *w, const struct departure *d, uint64_t *time, struct drd_error *e)
{
    struct trace_event event;
    struct stream *st = stream_open(w->view.store, d->process->number, e);
    int more = st ? stream_seek(st, d->result.events, e) : -1;
    if (more > 0)
        more = stream_next(st, &event, e);
    stream_close(st);
    *time = more > 0 ? event.time : UINT64_MAX;
    return more >= 0;
}

/* Of all that depart, the one that does so first. */
static bool keep_first(struct with *w, struct drd_error *e)
{
    bool good = event_time(w, &w->now, &w->now.time, e);
    struct departure *late = good && (!w->first.process || w->now.time < w->first.time) ? &w->first : &w->now;
    departure_fini(late);
    if (late == &w->first) {
        w->first = w->now;
        w->now = (struct departure){.length = 0};
    }
    return good;
}

static bool drive_one(struct with *w, size_t index, struct drd_error *e)
{
    bool *only = xcalloc(w->view.count, sizeof *only);
    only[index] = true;
    struct replay_options options = {
        .wanted = only, .other_build = w->binary, .other_library = w->library[index], .departs = departs, .notice = cmd_warn_line,
        .context = w, .jobs = 1,
    };
    w->now = (struct departure){.process = &w->view.process[index]};
    struct replay *r = replay_create(w->view.run, &options, e);
    bool ok = r && replay_run(r, e);
    if (ok)
        w->now.result = *replay_result(r, index);
    replay_destroy(r);
    free(only);
    diff_follow_destroy(w->follow);
    w->follow = NULL;
    if (w->error.exit_code)
        return *e = w->error, false;
    if (!ok)
        return false;
    w->processes++;
    w->events += w->now.result.events;
    if (is_departure(w->now.result.outcome))
        return keep_first(w, e);
    bool followed = w->now.result.outcome == REPLAY_IDENTICAL;
    if (!followed)
        error_set(e, DRD_EXIT_CANNOT, "%s cannot be replayed: %s", w->now.process->node,
                  *w->now.result.what ? w->now.result.what : "it did not start");
    departure_fini(&w->now);
    return followed;
}

/* A forked child runs the new build too, and a harness such as munit runs each test in one. */
static void fork_inherit(struct with *w, size_t index)
{
    const struct store_process *p = &w->view.process[index];
    const struct store_process *parent = store_process_find(w->view.process, w->view.count, p->parent);
    if (!p->forked || !p->events || !parent || !w->wanted[parent - w->view.process])
        return;
    w->wanted[index] = true;
    w->library[index] = w->library[parent - w->view.process];
}

static bool drive(struct with *w, struct drd_error *e)
{
    for (size_t i = 0; i < w->view.count; i++) {
        fork_inherit(w, i);
        const bool is_too_late = w->view.process[i].forked && w->first.process && w->first.time <= w->view.process[i].start;
        if (w->wanted[i] && !is_too_late && !drive_one(w, i, e))
            return false;
    }
    return true;
}

/* --- what is said --- */

static const char *code_name(int32_t code)
{
    return code == 0x7fff0001 ? "clock" : trace_code_name(code); /* TRACE_PEEK_CLOCK of the shim */
}

static bool is_other_call(const struct departure *d)
{
    return d->result.argument == 7;
}

/* After nearly any change, Go's runtime makes other calls. Only different output says something about the program, and
 * a twin says more. */
static bool has_departed(const struct with *w)
{
    const struct replay_result *r = &w->first.result;
    const bool has_other_output = r->outcome == REPLAY_DIFFERS && r->argument < 6 && r->call == SYS_write;
    return w->first.process && (!w->is_go || (has_other_output && !*w->twin));
}

/* "sendto: argument 2 (buf)", what differs. */
static void say_what(const struct departure *d, char *out, size_t size)
{
    const struct replay_result *r = &d->result;
    char signal[TEXT_MAX];
    if (r->outcome == REPLAY_HUNG)
        snprintf(out, size, "it spins without a system call, or is deadlocked");
    else if (r->outcome == REPLAY_DIED && r->wait_status != -1 && WIFSIGNALED(r->wait_status))
        snprintf(out, size, "it is killed by %s", text_signal(WTERMSIG(r->wait_status), signal, sizeof signal));
    else if (r->outcome == REPLAY_DIED)
        snprintf(out, size, "it exits with status %d", r->wait_status == -1 ? -1 : WEXITSTATUS(r->wait_status));
    else if (is_other_call(d))
        snprintf(out, size, "the new build's next event is %s; the recorded one is %s", code_name(r->call), code_name(r->expected_call));
    else if (r->argument < 6)
        snprintf(out, size, "%s, in %s of %s", r->what, trace_argument_name(r->call, r->argument), code_name(r->call));
    else
        snprintf(out, size, "%s: %s", code_name(r->call), r->what);
}

static void print_side(char side, const char *what, const char *meaning, const char *data)
{
    printf("  %c  %s", side, what);
    if (*meaning) {
        printf(": ");
        text_plain(meaning, stdout);
    }
    putchar('\n');
    if (*data) {
        printf("     ");
        text_plain(data, stdout);
        putchar('\n');
    }
}

static void print_source(const struct departure *d)
{
    for (size_t i = 0; i < d->frames && i < FRAMES_SHOWN; i++) {
        const struct replay_frame *f = &d->frame[i];
        printf(i ? "  <- " : "SOURCE ");
        text_plain(*f->function ? f->function : f->object, stdout);
        if (f->line) {
            putchar(' ');
            text_plain(text_base_name(f->file), stdout);
            printf(":%u", f->line);
        }
    }
    if (d->frames)
        putchar('\n');
    else if (*d->note)
        printf("SOURCE unknown: %s\n", d->note);
}

static void print_departure(const struct with *w, const char *run)
{
    const struct departure *d = &w->first;
    char name[128], what[512], count[TEXT_MAX];
    bool silent = d->result.outcome != REPLAY_DIFFERS || is_other_call(d);
    event_name(d->process, d->result.events, name, sizeof name);
    say_what(d, what, sizeof what);
    if (*w->twin)
        printf("\nWith the inputs that %s had in A, the new build diverges here:\n", d->process->node);
    else
        printf("A  %s: %s, as recorded\nB  the same with %s\n", run, d->process->node, w->binary);
    printf("DEPARTS %s  ", name);
    text_plain(what, stdout);
    printf("  (identical up to there: %s events)\n", text_count(d->result.events, count, sizeof count));
    if (d->result.outcome == REPLAY_DIFFERS) {
        print_side('A', code_name(is_other_call(d) ? d->result.expected_call : d->result.call), d->recorded.words,
                   silent ? "" : d->result.expected);
        print_side('B', code_name(d->result.call), d->meant.words, silent ? "" : d->result.got);
    }
    print_source(d);
}

static void print_followed(const struct with *w, const char *run)
{
    char processes[TEXT_MAX], events[TEXT_MAX], same[96] = "";
    if (w->same)
        snprintf(same, sizeof same, " (%" PRIu64 " messages or writes have different bytes with the same meaning)", w->same);
    printf("%s: %s process%s with %s, %s events: follow%s the recording to the end%s\n", run,
           text_count(w->processes, processes, sizeof processes), w->processes == 1 ? "" : "es", w->binary,
           text_count(w->events, events, sizeof events), w->processes == 1 ? "s" : "", same);
}

static void put_frames(const struct departure *d, struct json_writer *j)
{
    jw_put_array(j, "source");
    for (size_t i = 0; i < d->frames; i++) {
        jw_object(j);
        jw_put_string(j, "function", d->frame[i].function);
        jw_put_string(j, "file", d->frame[i].file);
        jw_put_uint(j, "line", d->frame[i].line);
        jw_put_string(j, "object", d->frame[i].object);
        jw_end(j);
    }
    jw_end(j);
}

static void put_side(const char *key, const char *call, const char *meaning, const char *data, struct json_writer *j)
{
    jw_put_object(j, key);
    jw_put_string(j, "call", call);
    jw_put_string(j, "meaning", meaning);
    jw_put_string(j, "data", data);
    jw_end(j);
}

static void put_departure(const struct departure *d, struct json_writer *j)
{
    char name[128], what[512];
    jw_key(j, "departs");
    if (!d->process) {
        jw_null(j);
        return;
    }
    event_name(d->process, d->result.events, name, sizeof name);
    say_what(d, what, sizeof what);
    jw_object(j);
    jw_put_string(j, "event", name);
    jw_put_string(j, "node", d->process->node);
    jw_put_string(j, "what", what);
    jw_put_uint(j, "offset", d->result.offset);
    bool differs = d->result.outcome == REPLAY_DIFFERS;
    put_side("a", differs ? code_name(is_other_call(d) ? d->result.expected_call : d->result.call) : "", d->recorded.words,
             d->result.expected, j);
    put_side("b", differs ? code_name(d->result.call) : "", d->meant.words, d->result.got, j);
    put_frames(d, j);
    jw_end(j);
}

/* This function and the next return the exit code of the twins' comparison, if there is one. */
static int put_json(struct cmd_context *c, const struct with *w, const char *run)
{
    struct json_writer j;
    jw_document(&j, stdout, "drd.diff.with/1");
    jw_put_string(&j, "run", run);
    jw_put_string(&j, "binary", w->binary);
    jw_put_uint(&j, "processes", w->processes);
    jw_put_uint(&j, "events", w->events);
    jw_put_uint(&j, "other_bytes", w->same);
    put_departure(&w->first, &j);
    jw_key(&j, "twins");
    const int code = *w->twin ? diff_runs(c, run, w->twin, &j) : DRD_EXIT_OK;
    if (!*w->twin || c->error.exit_code)
        jw_null(&j);
    jw_end(&j);
    return code;
}

static int print_text(struct cmd_context *c, const struct with *w, const char *run)
{
    const int code = *w->twin ? diff_runs(c, run, w->twin, NULL) : DRD_EXIT_OK;
    if (has_departed(w) || (w->first.process && !*w->twin))
        print_departure(w, run);
    else if (*w->twin && code == DRD_EXIT_OK)
        printf("%s: DRD saw no difference with %s\n", run, w->binary);
    else if (!w->first.process && !*w->twin)
        print_followed(w, run);
    return code;
}

/* The twin and the replay each answer alone if the other is not possible. */
static bool builds_compare(struct with *w, bool is_json, struct drd_error *e)
{
    struct drd_error problem = {0};
    const bool is_simulated = store_fact(w->view.store, "seed", NULL, 0);
    const bool lacks_twin = is_simulated && !twin_simulate(&w->view, w->wanted, &w->libraries, w->binary, w->twin, &problem);
    if (lacks_twin && w->is_go) {
        *e = problem;
        return false;
    }
    if (*w->twin && *w->node && w->has_nodes)
        cmd_warn("in B, every node that %s of %s has the new build", w->is_library ? "loads the library" : "runs the program", w->node);
    if (*w->twin && (is_json || !w->is_go))
        drive(w, &problem);
    if (problem.exit_code)
        cmd_warn_text(problem.message);
    return *w->twin || drive(w, e);
}

static int result_print(struct cmd_context *c, const struct with *w)
{
    char id[REFS_ID + 1];
    const char *name = refs_name(w->view.path, id);
    const int code = c->json ? put_json(c, w, name) : print_text(c, w, name);
    if (has_departed(w))
        return DRD_EXIT_DIFFERS;
    if (*w->twin || !w->first.process)
        return code;
    cmd_warn("this build of a Go program cannot follow a recording; use --with on a simulated run, which "
             "'drd shrink RUN' makes from a recorded failure, or 'drd simulate' from the old build");
    return DRD_EXIT_DIFFERS;
}

static bool state_ok(const struct with *w, struct drd_error *e)
{
    return !store_is_unfinished(w->view.store) ||
           error_set(e, DRD_EXIT_CANNOT, "%s is not finished: it is being recorded, or 'drd fsck --repair' finishes it",
                     w->view.path);
}

int diff_with(struct cmd_context *c, const char *binary, const char *run, const char *node)
{
    struct named_node named = {0};
    struct with w = {.node = named.process};
    bool good = run_view_open(&w.view, run, &c->error);
    good = good && state_ok(&w, &c->error) && (!*node || named_node_find(w.view.store, node, &named, &c->error)) &&
           check_binary(&w, binary, &c->error) && choose(&w, &c->error) && builds_compare(&w, c->json, &c->error);
    const int code = good ? result_print(c, &w) : cmd_failed(c);
    departure_fini(&w.first);
    departure_fini(&w.now);
    free(w.wanted);
    free(w.library);
    words_fini(&w.libraries);
    run_view_close(&w.view);
    return code;
}
