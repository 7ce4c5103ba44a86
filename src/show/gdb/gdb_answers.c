#include "gdb/gdb_answers.h"

#include <ctype.h>
#include <inttypes.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>

#include "conclude/conclude.h"
#include "gdb/gdb_find.h"
#include "replay/frames.h"
#include "replay/symbols.h"
#include "source/files.h"
#include "util/alloc.h"
#include "util/json.h"
#include "util/text.h"
#include "views/event_text.h"
#include "views/node_names.h"

#define QUOTE 60

struct gdb_answers {
    const struct run *run;
    const struct store_process *own; /* that gdb is on */
    uint64_t begin;                  /* of the run, ns */
    struct fact_index *facts;
    struct symbols *symbols;
    char *chain;                     /* words of explain, once they were asked for */
};

/* One question. */
struct ask {
    struct gdb_answers *a;
    struct debugger *d;
    const struct replay_file *file;
    const struct tracer_stop *stop;
    const char *argument;
    FILE *out;              /* words of the answer, as text */
    struct json_writer json; /* or its members */
};

struct gdb_answers *gdb_answers_create(const struct run *run, uint32_t number)
{
    struct gdb_answers *a = xmalloc(sizeof *a);
    *a = (struct gdb_answers){ .run = run, .begin = store_processes_begin(run->process, run->processes),
                               .own = store_process_find(run->process, run->processes, number) };
    a->symbols = symbols_create(run->store);
    return a;
}

void gdb_answers_destroy(struct gdb_answers *a)
{
    if (!a)
        return;
    fact_index_destroy(a->facts);
    symbols_destroy(a->symbols);
    free(a->chain);
    free(a);
}

static struct gdb_find finder(struct gdb_answers *a, const char *kind)
{
    return (struct gdb_find){ .run = a->run, .own = a->own, .facts = &a->facts,
                              .kind = kind };
}

/* ---- where it is ---- */

static uint64_t events_done(const struct ask *q)
{
    return q->stop->event;
}

/* In the middle of the call that is the event, and not of the program between two of them. */
static bool at_event(const struct ask *q)
{
    return q->stop->is_at_event;
}

/* The event that it is about to make; between two of them the last. */
static uint64_t present(const struct ask *q)
{
    uint64_t done = events_done(q);
    if (at_event(q) && done < q->a->own->events)
        return done;
    return done ? done - 1 : 0;
}

static const char *name_of(const struct ask *q, uint64_t sequence, char out[128])
{
    event_name(q->a->own, sequence, out, 128);
    return out;
}

/* "n1@317", or "317" for short. Of the process that gdb is on; others are replayed by themselves. */
static bool sequence_parse(const struct ask *q, const char *text, uint64_t *sequence, struct drd_error *e)
{
    const struct store_process *own = q->a->own;
    char name[256];
    uint32_t process;
    if (!*text)
        return error_set(e, DRD_EXIT_USAGE, "expected an event, such as %s@317 or 317", own->node);
    snprintf(name, sizeof name, "%s%s%s", strchr(text, '@') ? "" : own->node, strchr(text, '@') ? "" : "@", text);
    if (!named_event_find(q->a->run->store, name, &process, sequence, e))
        return false;
    char first[128], last[128];
    return process == own->number ||
           error_set(e, DRD_EXIT_USAGE,
                     "%s belongs to another process; this process has the events %s to %s. To debug it, run drd replay "
                     "%s@%s --gdb",
                     name, name_of(q, 0, first), name_of(q, own->events - 1, last), store_path(q->a->run->store), name);
}

/* ---- events in words ---- */

static bool print_event(const struct ask *q, uint64_t sequence, bool details, struct drd_error *e)
{
    struct trace_event event;
    char name[128];
    struct stream *st = stream_open(q->a->run->store, q->a->own->number, e);
    int found = st ? stream_seek(st, sequence, e) : -1;
    if (found > 0)
        found = stream_next(st, &event, e);
    if (found > 0) {
        event.process = q->a->own->number;
        symbols_name_callback(q->a->symbols, &event);
        fprintf(q->out, "%s  ", name_of(q, sequence, name));
        event_line(&event, QUOTE, q->out);
        uint64_t ns = event.time > q->a->begin ? event.time - q->a->begin : 0;
        fprintf(q->out, "\n  %" PRIu64 ".%06" PRIu64 " s after the run began", ns / 1000000000, ns / 1000 % 1000000);
        if (event.thread)
            fprintf(q->out, ", thread %" PRIu32, event.thread);
        putc('\n', q->out);
        if (details)
            event_details(&event, q->out);
    }
    stream_close(st);
    return found >= 0;
}

static bool facts_print(const struct ask *q, uint64_t sequence, struct drd_error *e)
{
    struct gdb_find f = finder(q->a, "");
    if (!gdb_find_facts(&f, e))
        return false;
    fact_index_print(q->a->facts, sequence, false, q->out);
    return true;
}

static bool answer_event(struct ask *q, struct drd_error *e)
{
    uint64_t sequence = present(q);
    char name[128];
    if (*q->argument && !sequence_parse(q, q->argument, &sequence, e))
        return false;
    if (!print_event(q, sequence, false, e) || !facts_print(q, sequence, e))
        return false;
    if (!*q->argument && !at_event(q) && events_done(q) < q->a->own->events)
        fprintf(q->out, "  this event is complete; the next event is %s\n", name_of(q, events_done(q), name));
    return true;
}

static bool answer_message(struct ask *q, struct drd_error *e)
{
    uint64_t sequence = present(q);
    char name[128];
    struct gdb_find f = finder(q->a, "");
    if ((*q->argument && !sequence_parse(q, q->argument, &sequence, e)) || !gdb_find_facts(&f, e))
        return false;
    if (!fact_index_print(q->a->facts, sequence, true, q->out))
        return error_set(
            e, DRD_EXIT_NOTHING,
            "%s is not a message of a protocol that DRD knows; 'drd-next message' goes to the next message",
            name_of(q, sequence, name));
    return print_event(q, sequence, true, e);
}

/* ---- how it stopped or ended ---- */

static void answer_end(const struct ask *q)
{
    const struct store_process *own = q->a->own;
    char name[128];
    fprintf(q->out, "the recording of %s ends here, after %s", own->node, name_of(q, present(q), name));
    if (own->incomplete_reason)
        fprintf(q->out, ": %s", own->incomplete_reason);
    else if (own->status >= 0 && WIFSIGNALED(own->status))
        fprintf(q->out, ": it was killed by %s", text_signal(WTERMSIG(own->status), name, sizeof name));
    putc('\n', q->out);
}

static void answer_difference(const struct ask *q, const char *what)
{
    char name[128];
    fprintf(q->out, "%s %s at %s: %.255s\n", q->a->own->node, what, name_of(q, events_done(q), name), q->file->what);
    if (*q->file->expected)
        fprintf(q->out, "  recorded  %.1023s\n  now       %.1023s\n", q->file->expected, q->file->got);
}

/* gdb sees the interpreter; which line of Python it runs stands in its memory. */
static void answer_python(struct ask *q)
{
    struct replay_frame frame[3];
    char note[256];
    size_t found = 0;
    if (!text_starts(text_base_name(q->a->own->exe), "python"))
        return;
    struct replay_file file = *q->file; /* The shim notes these only where it stops by itself. */
    memcpy(file.registers, q->stop->registers.value, sizeof file.registers);
    file.thread_pointer = q->stop->registers.thread_pointer;
    replay_frames_live(&file, frame, sizeof frame / sizeof *frame, &found, note);
    for (size_t i = 0; i < found; i++)
        if (!frame[i].offset && *frame[i].file)
            fprintf(q->out, "  %s  %s  %s:%u\n", i ? "            " : "Python stack", frame[i].function, frame[i].file, frame[i].line);
}

static bool answer_stack(struct ask *q, struct drd_error *e)
{
    (void)e;
    if (q->d->lacks_go_symbols)
        go_stack_print(q->d, q->out);
    return true;
}

static bool answer_arrived(struct ask *q, struct drd_error *e)
{
    char name[128], signal[TEXT_MAX];
    const char *node = q->a->own->node;
    if (q->d->is_at_failure && q->d->options.decision) {
        text_plain(q->d->options.decision->text, q->out);
        fputc('\n', q->out);
    } else if (q->d->is_at_failure) {
        fprintf(q->out, "%s fails here, and prints that at %s\n", node, name_of(q, q->d->options.event, name));
    } else if (q->stop->reason == TRACER_DIVERGED) {
        answer_difference(q, q->file->state == REPLAY_DIVERGED ? "diverges from the recording" : "cannot be replayed further");
    } else if (q->stop->signal) {
        fprintf(q->out, "%s is killed by %s here, after %s\n", node, text_signal(q->stop->signal, signal, sizeof signal),
                name_of(q, present(q), name));
    } else if (q->stop->reason == TRACER_END) {
        answer_end(q);
    } else {
        if (!print_event(q, present(q), false, e) || !facts_print(q, present(q), e))
            return false;
        answer_python(q);
    }
    return answer_stack(q, e);
}

/* Ends a move. There is text if a breakpoint or Ctrl-C stopped it first. */
static bool answer_astray(struct ask *q, struct drd_error *e)
{
    char target[128], before[128];
    const bool is_short = q->stop->reason == TRACER_HIT || q->stop->reason == TRACER_PAUSED || q->stop->reason == TRACER_STEPPED;
    (void)e;
    if (q->d->until != TRACER_NO_EVENT && is_short)
        fprintf(q->out, "stopped on the way to %s, before %s\n", name_of(q, q->d->until, target),
                name_of(q, events_done(q), before));
    q->d->until = TRACER_NO_EVENT;
    q->d->has_moved = false;
    return true;
}

/* ---- the way to an event ---- */

static bool put_way(struct ask *q, uint64_t sequence, struct drd_error *e)
{
    const bool is_here = at_event(q) && events_done(q) == sequence && q->stop->reason != TRACER_DIVERGED;
    const bool is_ahead = sequence >= events_done(q) + at_event(q) && q->stop->reason != TRACER_DIVERGED;
    if (is_ahead)
        q->d->until = sequence;
    else if (!is_here && !tracer_goto(q->d->tracer, sequence, e))
        return false;
    q->d->has_moved = !is_ahead && !is_here;
    const char *way = is_ahead ? "on" : "back";
    jw_put_string(&q->json, "way", is_here ? "here" : way);
    return true;
}

static bool put_goto(struct ask *q, struct drd_error *e)
{
    uint64_t sequence;
    if (!sequence_parse(q, q->argument, &sequence, e))
        return false;
    return put_way(q, sequence, e);
}

static bool put_found(struct ask *q, bool back, struct drd_error *e)
{
    struct gdb_find f = finder(q->a, q->argument);
    uint64_t done = events_done(q), from = done + (!back && at_event(q)), found = 0;
    char name[128];
    int any = gdb_find_event(&f, from, back, &found, e);
    if (any > 0)
        return put_way(q, found, e);
    if (any == 0)
        error_set(e, DRD_EXIT_NOTHING, "%s has no %s%s%s %s", q->a->own->node, q->argument, *q->argument ? " " : "event",
                  back ? "before" : "from here on, at", name_of(q, done, name));
    return false;
}

static bool put_next(struct ask *q, struct drd_error *e)
{
    return put_found(q, false, e);
}

static bool put_back(struct ask *q, struct drd_error *e)
{
    return put_found(q, true, e);
}

static bool put_state(struct ask *q, struct drd_error *e)
{
    (void)e;
    jw_put_bool(&q->json, "go", q->d->go != NULL);
    jw_put_bool(&q->json, "bare", q->d->lacks_go_symbols);
    jw_put_bool(&q->json, "hidden", tracer_hides_shim(q->d->tracer));
    jw_put_bool(&q->json, "at_event", at_event(q));
    jw_put_bool(&q->json, "over", q->stop->reason == TRACER_END || q->stop->reason == TRACER_DIVERGED);
    jw_put_uint(&q->json, "frame", q->d->is_at_failure ? q->d->failure_frame : 0);
    const struct debugger_decision *decision = q->d->is_at_failure ? q->d->options.decision : NULL;
    jw_put_string(&q->json, "file", decision ? text_base_name(decision->place.file) : "");
    jw_put_uint(&q->json, "line", decision ? decision->place.line : 0);
    return true;
}

/* Is this Go function the program's own? */
static bool put_own(struct ask *q, struct drd_error *e)
{
    (void)e;
    const enum code_owner owner = go_function_owner(q->d->go, q->argument);
    const bool is_own = owner != CODE_RUNTIME && !function_carries_calls(owner, q->argument);
    jw_put_bool(&q->json, "own", strchr(q->argument, '.') && is_own);
    return true;
}

/* Where is this source file, and is it the one that ran? */
static bool put_source(struct ask *q, struct drd_error *e)
{
    char path[PATH_MAX];
    char doubt[SOURCE_DOUBT] = "";
    const struct replay_frame place = replay_frame_at("", q->argument, 1);
    const bool is_found = source_find(q->a->run->store, q->a->own->number, &place, path);
    (void)e;
    if (!is_found)
        source_doubt(q->a->run->store, q->a->own->number, &place, doubt);
    jw_put_string(&q->json, "path", is_found ? path : NULL);
    char *visible = text_visible(doubt, strlen(doubt), 0);
    jw_put_string(&q->json, "doubt", visible);
    free(visible);
    return true;
}

static bool put_prompt(struct ask *q, struct drd_error *e)
{
    char name[128];
    (void)e;
    jw_put_string(&q->json, "event", name_of(q, present(q), name));
    return true;
}

/* ---- explain ---- */

static void chain_print(const struct ask *q, const struct verdict *v, FILE *out)
{
    if (v->finding)
        verdict_headline(v, v->finding, out), putc('\n', out);
    for (size_t i = 0; i < v->cause.steps; i++) {
        const struct chain_step *step = &v->cause.step[i];
        char event[128], text[SENTENCE_MAX];
        verdict_event(v, &step->at, event, sizeof event);
        fprintf(out, "%c %-2zu  %-12s %s\n", step->at.process == q->a->own->number ? '*' : ' ', i + 1, event,
                sentence_text(&step->says, text, sizeof text));
    }
    fprintf(out,
            v->cause.steps ? "* an event of %s, which drd-goto accepts\n"
                           : "drd explain finds no violation in this run\n",
            q->a->own->node);
}

static bool chain_make(const struct ask *q, FILE *out, struct drd_error *e)
{
    struct gdb_answers *a = q->a;
    struct conclusion c;
    if (!conclusion_read(&c, a->run, NULL, e))
        return false;
    const bool has_chain = conclusion_chain_extend(&c, a->run, e);
    if (has_chain)
        chain_print(q, &c.verdict, out);
    conclusion_fini(&c);
    return has_chain;
}

static bool answer_chain(struct ask *q, struct drd_error *e)
{
    size_t size = 0;
    if (!q->a->chain) {
        FILE *out = xopen_memstream(&q->a->chain, &size);
        bool good = chain_make(q, out, e);
        fclose(out);
        if (!good) {
            free(q->a->chain);
            q->a->chain = NULL;
            return false;
        }
    }
    fputs(q->a->chain, q->out);
    return true;
}

/* ---- answering ---- */

static const struct {
    const char *word;
    bool (*say)(struct ask *q, struct drd_error *e); /* a member "text" */
    bool (*put)(struct ask *q, struct drd_error *e); /* members of its own */
} questions[] = {
    {"state", NULL, put_state},        {"arrived", answer_arrived, NULL}, {"astray", answer_astray, NULL},
    {"stack", answer_stack, NULL},     {"prompt", NULL, put_prompt},      {"event", answer_event, NULL},
    {"message", answer_message, NULL}, {"chain", answer_chain, NULL},     {"goto", NULL, put_goto},
    {"next", NULL, put_next},          {"back", NULL, put_back},          {"own", NULL, put_own},
    {"source", NULL, put_source},
};

/* Words come out of the run too: nothing in them may steer the terminal. The last newline is print's. */
static void put_words(struct ask *q, char *text, size_t length)
{
    while (length && text[length - 1] == '\n')
        length--;
    for (size_t i = 0; i < length; i++)
        if (iscntrl((unsigned char)text[i]) && text[i] != '\n')
            text[i] = '?';
    jw_key(&q->json, "text");
    jw_bytes(&q->json, text, length);
}

static bool answer(struct ask *q, size_t which, struct drd_error *e)
{
    char *text = NULL;
    size_t length = 0;
    if (questions[which].put)
        return questions[which].put(q, e);
    q->out = xopen_memstream(&text, &length);
    bool good = questions[which].say(q, e);
    if (!fclose(q->out) && good)
        put_words(q, text, length);
    free(text);
    return good;
}

void gdb_answers_give(void *context, struct debugger *d, const char *request, FILE *out)
{
    struct drd_error error = { 0 };
    struct ask q = { .a = context, .d = d, .file = tracer_file(d->tracer), .stop = tracer_stopped(d->tracer) };
    size_t length = strcspn(request, " "), which = 0;
    const size_t count = sizeof questions / sizeof *questions;
    while (which < count && !text_bytes_are(request, length, questions[which].word))
        which++;
    q.argument = request[length] ? request + length + 1 : "";
    jw_init(&q.json, out);
    jw_object(&q.json);
    bool good =
        which < count ? answer(&q, which, &error) : error_set(&error, DRD_EXIT_USAGE, "unknown request: %s", request);
    if (!good)
        jw_put_string(&q.json, "error", error.message);
    jw_end(&q.json);
}
