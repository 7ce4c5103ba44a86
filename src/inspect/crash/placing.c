/* Chooses the frame of a crash, and says what identifies it. */
#include <assert.h>
#include <ctype.h>
#include <inttypes.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>

#include "crash/crash_site.h"
#include "crash/report.h"
#include "failure/phrase.h"
#include "log/quote.h"
#include "program/helper.h"
#include "replay/stack.h"
#include "util/alloc.h"
#include "util/text.h"

#define CALLS_MOST 8      /* Open vSwitch has four calls between an assertion and abort(). */
#define UNNAMED_CALLS 5   /* A static program has up to four frames of libc above its own. */
#define RECURSION_LEAST 8 /* frames of one function in a full stack */

/* One frame of the machine's stack. Inlined functions share it. */
struct call {
    const struct stack_frame *frame; /* the innermost function that is not the runtime's */
    struct program_text *code;       /* may be NULL */
    struct call_site site;
    struct crash_report report;
    bool is_fatal; /* The function that it calls never returns. */
};

struct placing {
    const struct stack *stack;
    const struct last_output *output;
    const struct stack_frame *end;
    bool is_fault;
    struct call call[CALLS_MOST]; /* innermost first */
    size_t calls;
};

/* ---- signal handlers and the runtime ---- */

/* The last signal that the process got before the event; 0 if there is none. A fault is no event. */
static int last_signal(struct store *s, uint32_t process, uint64_t before)
{
    struct trace_event event;
    struct stream *st = stream_open(s, process, NULL);
    int signal = 0;
    while (st && stream_next(st, &event, NULL) == 1 && event.sequence < before)
        if (event.code == TRACE_SIGNAL)
            signal = (int)event.field[0];
    stream_close(st);
    return signal;
}

struct crash_handler crash_handler_find(struct store *s, uint32_t process, uint64_t event,
                                        const struct replay_frame *frame, size_t frames)
{
    size_t interrupted = frames;
    while (interrupted && !text_is(frame[interrupted - 1].function, FRAME_SIGNAL_RETURN))
        interrupted--;
    if (!interrupted || interrupted == frames)
        return (struct crash_handler){0};

    /* Other signals arrive at system calls. A handler of those that fails has a bug of its own. */
    const int signal = last_signal(s, process, event);
    const bool is_in_libc = text_is(frame[interrupted].object, frame[interrupted - 1].object);
    if (is_in_libc && signal && !trace_is_crash(W_EXITCODE(0, signal)))
        return (struct crash_handler){0};
    return (struct crash_handler){interrupted, is_in_libc, is_in_libc && signal == SIGABRT};
}

/* Skips a handler of std::terminate, and the libc of a static program. */
static const struct stack_frame *after_runtime(const struct stack_frame *first, const struct stack_frame *end)
{
    static const char *const entries[] = {"abort", "__assert_fail", "__cxa_throw", "__cxa_rethrow", NULL};
    for (const struct stack_frame *f = first; f + 1 < end; f++) {
        if (text_is_any(f->frame.function, entries))
            first = f + 1;
    }
    for (const struct stack_frame *f = first; f < end && f->object == first->object; f++) {
        if (f->frame.line)
            return f;
    }
    return first;
}

static bool is_of_runtime(const struct stack_frame *f)
{
    return f->owner == CODE_SYSTEM || f->owner == CODE_RUNTIME;
}

/* ---- the place ---- */

static bool is_same_call(const struct stack_frame *a, const struct stack_frame *b)
{
    return a->object == b->object && a->frame.offset == b->frame.offset;
}

static void call_add(struct placing *p, const struct stack_frame *f)
{
    assert(p->calls < CALLS_MOST && f->object);
    const struct call *callee = p->calls ? &p->call[p->calls - 1] : NULL;
    struct call *c = &p->call[p->calls++];
    *c = (struct call){.frame = f, .code = program_text_open(f->object->file)};
    if (!c->code)
        return;
    if (!callee && p->is_fault) {
        p->is_fault = !call_site_is_trap(c->code, f->frame.offset);
        if (p->is_fault) /* No code prepares a fault. */
            return;
    }

    call_site_read(&c->site, c->code, f->frame.offset);
    crash_report_read(&c->report, &c->site, &f->frame, p->output);
    const bool calls_directly = callee && c->site.target && callee->frame->object == f->object;
    if (calls_directly && !p->is_fault)
        c->is_fatal = call_site_is_inevitable(c->code, c->site.target, callee->frame->frame.offset);
}

/* A test runner passes a file and a line too, so the search ends at a callback. */
static void calls_read(struct placing *p, const struct stack_frame *first)
{
    for (const struct stack_frame *f = first; f < p->end && p->calls < CALLS_MOST; f++) {
        const struct call *last = p->calls ? &p->call[p->calls - 1] : NULL;
        if ((last && last->site.is_callback) || text_is(f->frame.function, FRAME_SIGNAL_RETURN))
            break;
        if (!is_of_runtime(f) && !(last && is_same_call(last->frame, f)))
            call_add(p, f);
    }
}

/* Whether the code below a call only reports for it. A main loop never returns either, and a tracing macro passes its
 * location too, so each of these signs needs a second one. `is_fatal`: no function down to `chosen` returns. */
static bool is_reported_for(const struct placing *p, const struct call *c, const struct call *chosen, bool is_fatal)
{
    const struct crash_report *r = &c->report;
    if (is_fatal && r->has_location)
        return true;
    if (chosen->report.has_location)
        return false;
    if (r->passes_location)
        return r->has_argument || (r->line && !p->is_fault);

    /* In a static program, the silent frames of abort() are below the function that prints. */
    const bool calls_printer = c->is_fatal && c[-1].report.line && !chosen->report.line;
    return r->has_argument && (is_fatal || calls_printer);
}

static struct call *call_choose(struct placing *p)
{
    struct call *chosen = p->call;
    bool is_fatal = true;
    for (struct call *c = p->call + 1; c < p->call + p->calls; c++) {
        is_fatal &= c->is_fatal;
        if (is_reported_for(p, c, chosen, is_fatal)) {
            chosen = c;
            is_fatal = true;
        }
    }
    return chosen;
}

/* An inlined function gets no arguments, but its message may still name a frame. A printed stack names several. */
static void named_frame_choose(const struct placing *p, struct call *c)
{
    const struct stack_frame *named = NULL;
    size_t count = 0;
    for (const struct stack_frame *f = c->frame; f < p->end; f++) {
        if (crash_report_naming(&f->frame, p->output)) {
            named = f;
            count++;
        }
    }
    const bool is_inlined = named && is_same_call(named, c->frame);
    const bool is_caller = c + 1 < p->call + p->calls && named == c[1].frame && (c[1].is_fatal || !c->code);
    if (count != 1 || (!is_inlined && !is_caller))
        return;
    if (named != c->frame || !c->report.has_location) {
        const struct printed_line *line = crash_report_naming(&named->frame, p->output);
        c->report = (struct crash_report){.has_location = true, .line = line};
        c->report.start = strstr(line->text, text_base_name(named->frame.file));
    }
    c->frame = named;
}

/* ---- the identity ---- */

/* Compilers add suffixes such as ".cold" and ".isra.0". */
static void frame_put(const struct replay_frame *f, FILE *out)
{
    if (*f->function)
        fprintf(out, "%.*s", (int)strcspn(f->function, "."), f->function);
    else
        fprintf(out, "%.*s+0x%" PRIx64, (int)strcspn(f->object, "."), f->object, f->offset);
}

/* An address changes with each build, so a constant that only this call uses is the better name. */
static bool has_own_text(const struct call *c)
{
    for (size_t i = 0; i < c->report.texts; i++) {
        if (!call_text_is_shared(c->code, &c->report.text[i]))
            return true;
    }
    return false;
}

/* A macro may have joined __FILE__, __LINE__ and the condition. Other numbers tell conditions apart. */
static void constant_put(const char *text, FILE *out)
{
    char phrase[PHRASE_MAX];
    phrase_make(NULL, 0, text, phrase, sizeof phrase);
    bool has_line = false;
    for (const char *colon = text; (colon = strchr(colon, ':')); colon++)
        has_line |= isdigit((unsigned char)colon[1]) != 0;
    fprintf(out, " \"%s\"", has_line ? phrase : text);
}

static void call_put(const struct call *c, FILE *out)
{
    if (*c->frame->frame.function || !has_own_text(c))
        frame_put(&c->frame->frame, out);
    else
        fputs("at", out);
    for (size_t i = 0; i < c->report.texts; i++)
        constant_put(c->report.text[i].text, out);
}

/* Whether the callee may fail for many callers, each with its own bug. */
static bool needs_caller(const struct call *callee, const struct call *caller, const struct call *chosen)
{
    const struct replay_frame *f = &callee->frame->frame;
    const enum helper_kind helper = helper_kind(f->file, f->function);
    const bool is_helper = helper == HELPER_FATAL || helper == HELPER_ASSERTION || helper == HELPER_LOGGER;
    if (is_helper || caller->report.has_argument)
        return true;
    if (chosen->report.has_location || chosen->report.has_argument)
        return false;
    const bool is_anonymous = !*chosen->frame->frame.function && !chosen->report.texts;
    return caller->is_fatal || (is_anonymous && caller < chosen + UNNAMED_CALLS);
}

static void abort_put(const struct placing *p, const struct call *chosen, FILE *out)
{
    call_put(chosen, out);
    for (const struct call *c = chosen + 1; c < p->call + p->calls && needs_caller(c - 1, c, chosen); c++) {
        fputs(" <- ", out);
        call_put(c, out);
    }

    /* Only a location and a constant together show one assertion. Otherwise the line or the printed words count. */
    const struct crash_report *r = &chosen->report;
    const bool has_words = r->line && *r->start;
    if (r->has_location && !has_words && chosen->frame->frame.line)
        fprintf(out, "; line %u", chosen->frame->frame.line);
    if (has_words && !(r->has_location && r->texts)) {
        char phrase[PHRASE_MAX];
        phrase_make(p->stack->process, p->stack->count, r->start, phrase, sizeof phrase);
        fprintf(out, "; %s", phrase);
    }
}

/* A stack overflows in any function of a recursion, or in a function that it calls. NULL: there is no recursion. */
static const struct replay_frame *recursion_of(const struct placing *p)
{
    const struct replay_frame *least = NULL;
    for (const struct stack_frame *f = p->call->frame; f < p->end; f++) {
        size_t count = 0;
        for (const struct stack_frame *other = f; other < p->end; other++)
            count += is_same_call(f, other) && text_is(f->frame.function, other->frame.function);
        if (count < RECURSION_LEAST)
            continue;
        const int order = least ? strcmp(f->frame.function, least->function) : -1;
        if (order < 0 || (!order && f->frame.offset < least->offset))
            least = &f->frame;
    }
    return least;
}

static void fault_put(const struct placing *p, FILE *out)
{
    const struct replay_frame *recursion = p->stack->frames == FRAMES_MAX ? recursion_of(p) : NULL;
    frame_put(recursion ? recursion : &p->call->frame->frame, out);
}

/* ---- all ---- */

static void site_fill(struct crash_site *site, const struct placing *p, const struct call *c)
{
    *site = (struct crash_site){.process = p->stack->number, .event = p->stack->sequence, .place = c->frame->frame};
    site->is_fault = p->is_fault && c == p->call;
    site->is_assertion = c->report.has_location;
    if (c->report.line) {
        log_quote(c->report.line->text, site->message, sizeof site->message);
        site->message_event = c->report.line->event;
    }

    char *text = NULL;
    size_t size;
    FILE *out = xopen_memstream(&text, &size);
    if (site->is_fault)
        fault_put(p, out);
    else
        abort_put(p, c, out);
    fclose(out);
    text_copy(text, site->identity, sizeof site->identity);
    free(text);
}

bool crash_site_place(struct crash_site *out, const struct stack *stack, const struct last_output *output, int status)
{
    struct replay_frame frame[FRAMES_MAX];
    for (size_t i = 0; i < stack->frames; i++) {
        frame[i] = stack->frame[i].frame;
        const bool is_of_python = !stack->frame[i].object;
        if (is_of_python || text_ends(frame[i].file, ".go"))
            return false;
    }

    const struct crash_handler handler =
        crash_handler_find(stack->store, stack->number, stack->sequence, frame, stack->frames);
    struct placing p = {.stack = stack, .output = output, .end = stack->frame + stack->frames};
    p.is_fault = handler.frames ? !handler.is_of_abort : WIFSIGNALED(status) && WTERMSIG(status) != SIGABRT;
    calls_read(&p, after_runtime(stack->frame + handler.frames, p.end));
    if (!p.calls)
        return false;

    struct call *chosen = call_choose(&p);
    if (!p.is_fault)
        named_frame_choose(&p, chosen);
    site_fill(out, &p, chosen);
    for (size_t i = 0; i < p.calls; i++)
        program_text_close(p.call[i].code);
    return WIFSIGNALED(status) || handler.frames || out->is_assertion;
}
