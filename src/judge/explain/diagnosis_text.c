/* The words for a diagnosis. They report what the reruns showed, and blame neither the test nor the code under test. */
#include <inttypes.h>
#include <stdarg.h>
#include <stdlib.h>

#include "explain/account.h"
#include "explain/diagnosis.h"
#include "explain/explain.h"
#include "util/alloc.h"
#include "util/text.h"

#define BUSY_MACHINE_NS 10000000u /* A scheduler delays a thread this long only under load. */

/* Returned by value, so that a sentence can use several. */
struct words {
    char text[400];
};

__attribute__((format(printf, 3, 4))) static void say(struct account *a, enum section section, const char *format, ...)
{
    struct account_line *line = account_add_line(a, section, "");
    if (!line)
        return;
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(line->text, sizeof line->text, format, arguments);
    va_end(arguments);
}

/* Two or three digits: the figures come from a bisection. */
static struct words duration(uint64_t ns)
{
    struct words w;
    text_short_duration(ns, w.text);
    return w;
}

/* Go's names begin with the package's path, which the file's name makes unnecessary. */
static struct function_name function_name(const struct diagnosis *d, const char *function)
{
    struct function_name name;
    if (!d->is_go) {
        text_copy(*function ? function : "a function", name.text, sizeof name.text);
        return name;
    }

    const struct function_name with_package = verdict_go_name(function);
    const char *dot = strchr(with_package.text, '.');
    text_copy(dot ? dot + 1 : with_package.text, name.text, sizeof name.text);
    return name;
}

/* "line 72" in the file that the failure names, otherwise "store.go:72". */
static struct words line_name(const struct account *a, const struct diagnosis_frame *f)
{
    struct words w;
    if (a->item && a->item->test[0] && !strcmp(text_base_name(a->item->file), f->file))
        snprintf(w.text, sizeof w.text, "line %u", f->line);
    else
        snprintf(w.text, sizeof w.text, "%s:%u", f->file, f->line);
    return w;
}

static struct words frame_name(const struct diagnosis *d, const struct diagnosis_frame *f)
{
    struct words w;
    snprintf(w.text, sizeof w.text, "%s (%s:%u)", function_name(d, f->function).text, f->file, f->line);
    return w;
}

static const char *tester(const struct account *a)
{
    return !a->item || a->item->test[0] ? "the test" : "the program";
}

static void source_tell(struct account *a, enum excerpt_role role, const struct diagnosis_frame *f, uint64_t task)
{
    const struct replay_frame place = diagnosis_place(f);
    account_add_excerpt(a, role, &place, &(struct excerpt_visit){.task = task});
}

/* Go numbers the closures of a function, and such a name says nothing about the goroutine. */
static bool is_closure(const struct diagnosis_frame *f)
{
    return strstr(f->function, ".func") || strstr(f->function, "-range") || strstr(f->function, "{{closure}}");
}

/* The innermost line, its first caller in the user's code, and the outermost function, which says what thread it is. */
static void stack_tell(struct account *a, const struct diagnosis *d, enum excerpt_role role,
                       const struct diagnosis_stack *s)
{
    size_t caller = 1;
    source_tell(a, role, &s->frame[0], s->task);
    while (caller < s->frames && s->frame[caller].is_dependency)
        caller++;
    if (caller >= s->frames)
        caller = 1;
    if (caller >= s->frames)
        return;

    size_t outermost = s->frames - 1;
    while (outermost > caller && is_closure(&s->frame[outermost]) && !s->test.line)
        outermost--;
    const struct diagnosis_frame *f = &s->frame[caller];
    if (outermost == caller)
        say(a, SECTION_CONTINUED, "called by %s", frame_name(d, f).text);
    else if (s->test.line)
        say(a, SECTION_CONTINUED, "called by %s, from %s", frame_name(d, f).text, line_name(a, &s->test).text);
    else
        say(a, SECTION_CONTINUED, "called by %s, from %s", frame_name(d, f).text,
            function_name(d, s->frame[outermost].function).text);
    source_tell(a, EXCERPT_CALLER, f, 0);
}

/* Drops the frames of dependencies that the user's code has called, and names the function that it called. */
static struct words users_part(const struct diagnosis *d, struct diagnosis_stack *s)
{
    const size_t first = diagnosis_users_frame(s);
    if (!first)
        return frame_name(d, &s->frame[0]);

    struct words w;
    snprintf(w.text, sizeof w.text, "%.250s, inside %s", frame_name(d, &s->frame[first]).text,
             function_name(d, s->frame[first - 1].function).text);
    s->frames -= first;
    memmove(s->frame, s->frame + first, s->frames * sizeof *s->frame);
    return w;
}

/* ---- the cause ---- */

/* One side of a race. If both are in the same function, only their tasks tell them apart. */
static struct words side_name(const struct diagnosis *d, const struct diagnosis_race *r,
                              const struct diagnosis_stack *s)
{
    const struct words name = frame_name(d, &s->frame[0]);
    struct words w;
    if (!s->task || strcmp(r->early.frame[0].function, r->late.frame[0].function) != 0)
        return name;
    snprintf(w.text, sizeof w.text, "%s %" PRIu64 " in %.350s", d->is_go ? "Goroutine" : "Thread", s->task - !d->is_go,
             name.text);
    return w;
}

/* The number may be a part of something, such as a length. So it is shown only if the line has no named values. */
static struct words change_words(struct account *a, const struct diagnosis_race *r, enum excerpt_role role)
{
    const struct diagnosis_stack *writer = role == EXCERPT_EARLY ? &r->early : &r->late;
    const struct replay_frame place = diagnosis_place(writer->frame);
    const struct excerpt *x = excerpts_want(a->excerpts, role, &place, &(struct excerpt_visit){.task = writer->task});
    struct words w = {""};
    for (size_t i = 0; x && i < x->lines; i++)
        if (x->line[i].values)
            return w;
    if (r->before != r->after)
        snprintf(w.text, sizeof w.text, " (from %u to %u)", r->before, r->after);
    return w;
}

static void early_read_tell(struct account *a, const struct diagnosis *d)
{
    const struct diagnosis_race *r = &d->race;
    const struct diagnosis_frame *read = &r->early.frame[0];
    const struct diagnosis_frame *test = r->early.test.line ? &r->early.test : read;
    const char *verb = r->is_update ? "used" : "read";
    for (size_t i = r->early.frames; i--;) /* The function in which the wait helped may be a helper. */
        if (!strcmp(r->early.frame[i].function, d->wait.stack.frame[0].function))
            test = &r->early.frame[i];
    if (diagnosis_is_same_line(test, read))
        say(a, SECTION_TOO_EARLY, "At %s, %s %s a value.", line_name(a, test).text, tester(a), verb);
    else
        say(a, SECTION_TOO_EARLY, "At %s, %s %s a value in %s.", line_name(a, test).text, tester(a), verb,
            frame_name(d, read).text);
    if (!diagnosis_is_same_line(test, read))
        source_tell(a, EXCERPT_CALLER, test, 0);
    source_tell(a, EXCERPT_EARLY, read, r->early.task);
    say(a, SECTION_LATER, "%s changed it %s later%s.", side_name(d, r, &r->late).text, duration(r->gap_ns).text,
        change_words(a, r, EXCERPT_LATE).text);
    stack_tell(a, d, EXCERPT_LATE, &r->late);
}

static void order_tell(struct account *a, const struct diagnosis *d)
{
    const struct diagnosis_race *r = &d->race;
    const bool is_write = r->kind == RACE_LATE_WRITE;
    say(a, SECTION_ORDER, "%s %s a value during the delay%s.", side_name(d, r, &r->early).text,
        is_write ? "used" : "changed", is_write ? "" : change_words(a, r, EXCERPT_EARLY).text);
    stack_tell(a, d, EXCERPT_EARLY, &r->early);
    say(a, SECTION_LATER, "%s %s it %s later%s.", side_name(d, r, &r->late).text, is_write ? "changed" : "read",
        duration(r->gap_ns).text, is_write ? change_words(a, r, EXCERPT_LATE).text : "");
    stack_tell(a, d, EXCERPT_LATE, &r->late);
}

static void stale_tell(struct account *a, const struct diagnosis *d)
{
    const struct diagnosis_race *r = &d->stale;
    say(a, SECTION_STALE, "%s read a value before the delay.", side_name(d, r, &r->early).text);
    source_tell(a, EXCERPT_STALE, &r->early.frame[0], r->early.task);
    say(a, SECTION_CONTINUED, "%s changed it during the delay%s.", side_name(d, r, &r->late).text,
        change_words(a, r, EXCERPT_CHANGE).text);
    stack_tell(a, d, EXCERPT_CHANGE, &r->late);
}

static void timer_tell(struct account *a, const struct diagnosis *d)
{
    const struct diagnosis_timer *t = &d->timer;
    struct diagnosis_stack stack = t->stack;
    say(a, SECTION_TIMER, "A %s of %s %sended too soon, in %s.", t->is_sleep ? "sleep" : "timer", duration(t->ns).text,
        t->longer_ns ? "" : "probably ", users_part(d, &stack).text);
    stack_tell(a, d, EXCERPT_TIMER, &stack);
    if (*t->runs)
        say(a, SECTION_CONTINUED, "It ran %s.", function_name(d, t->runs).text);
    if (!t->longer_ns)
        say(a, SECTION_CONTINUED,
            "The failure begins with the delay that lets it expire. But making only it longer did not help.");
}

static void input_tell(struct account *a, const struct diagnosis *d)
{
    static const char *const headline[INPUT_KINDS] = {
        [INPUT_RANDOM_BYTES] = "The failure depends on the random bytes that this line drew:",
        [INPUT_RANDOM_SEED] = "The failure depends on the random bytes that the process got at its start.",
        [INPUT_MATH_RAND] = "The failure depends on Go's random seed, probably through math/rand here:",
        [INPUT_MAP_ORDER] = "The failure depends on Go's random seed, probably through a map's order here:",
        [INPUT_SELECT] = "The failure depends on Go's random seed, probably through a select here:",
        [INPUT_CLOCK] = "The failure depends on the time of day that was read here:",
        [INPUT_FULL_SECOND] = "A full second began between these two reads of the clock:",
    };
    say(a, d->input.kind >= INPUT_CLOCK ? SECTION_CLOCK : SECTION_RANDOM, "%s", headline[d->input.kind]);
    for (const struct diagnosis_stack *s = d->input.site; s < d->input.site + d->input.sites; s++) {
        say(a, SECTION_CONTINUED, "%s", frame_name(d, &s->frame[0]).text);
        stack_tell(a, d, EXCERPT_INPUT, s);
    }
}

static void wait_tell(struct account *a, const struct diagnosis *d)
{
    const struct diagnosis_wait *w = &d->wait;
    const struct diagnosis_frame *at = &w->stack.frame[0];
    const bool is_in_helper = w->stack.test.line && !diagnosis_is_same_line(&w->stack.test, at);
    if (is_in_helper)
        say(a, SECTION_PASSES, "if %s waits before %s:%u, in the call at %s.", tester(a), at->file, at->line,
            line_name(a, &w->stack.test).text);
    else
        say(a, SECTION_PASSES, "if %s waits before %s.", tester(a), line_name(a, at).text);
    if (d->race.kind != RACE_READ_TOO_EARLY || !diagnosis_is_same_line(&d->race.early.test, at))
        source_tell(a, EXCERPT_WAIT, at, 0);

    const bool may_be_chance = w->without.runs && w->without.passed + 1 >= w->without.runs;
    say(a, SECTION_CONTINUED, "%u of %u reruns passed with the wait, and %u of %u without it%s.", w->with.passed,
        w->with.runs, w->without.passed, w->without.runs, may_be_chance ? ", so this may be chance" : "");
}

static void passes_tell(struct account *a, const struct diagnosis *d)
{
    const bool has_wait = d->wait.stack.frames > 0;
    const bool has_timer = d->timer.stack.frames && d->timer.longer_ns;
    if (has_wait)
        wait_tell(a, d);
    if (has_timer)
        say(a, has_wait ? SECTION_CONTINUED : SECTION_PASSES, "%s that %s lasts %s.",
            has_wait ? "It also passes if" : "if", d->timer.is_sleep ? "sleep" : "timer",
            duration(d->timer.longer_ns).text);
    if (has_wait || has_timer)
        say(a, SECTION_CONTINUED, "Such a change can also hide a bug in the code under test.");
    if (!has_wait && d->wait.lines_tried && !d->input.kind)
        say(a, SECTION_NO_WAIT, "A wait did not help before any of %u lines of %s.", d->wait.lines_tried, tester(a));
}

void diagnosis_tell_cause(struct account *a, const struct diagnosis *d)
{
    if (d->input.kind)
        input_tell(a, d);
    const bool has_deadlock = a->verdict && hangs_event(a->verdict->hangs);
    if (d->never.ns && !has_deadlock)
        say(a, SECTION_NEVER, "What %s waits for at %s does not come, even in %s more.", tester(a),
            line_name(a, &d->never.frame).text, duration(d->never.ns).text);
    const bool is_timer_first = d->timer.stack.frames && !d->wait.stack.frames;
    if (is_timer_first)
        timer_tell(a, d);
    if (d->stale.kind)
        stale_tell(a, d);
    const bool repeats_stale = d->stale.kind && diagnosis_is_same_line(d->stale.late.frame, d->race.early.frame);
    if (d->race.kind == RACE_READ_TOO_EARLY)
        early_read_tell(a, d);
    else if (d->race.kind && !repeats_stale)
        order_tell(a, d);
    if (d->timer.stack.frames && !is_timer_first)
        timer_tell(a, d);
    passes_tell(a, d);
}

/* ---- delays and factors ---- */

static void delay_tell(struct account *a, const struct diagnosis *d, const struct diagnosis_delay *delay)
{
    struct diagnosis_stack stack = delay->stack;
    const struct diagnosis_stack *s = &stack;
    if (!s->frames)
        return;
    const struct words where = users_part(d, &stack);
    if (s->test.line)
        say(a, SECTION_CONTINUED, "The reruns delayed %s itself for %s, in %s.", tester(a), duration(delay->ns).text,
            where.text);
    else
        say(a, SECTION_CONTINUED, "The reruns delayed a %s for %s, in %s.", d->is_go ? "goroutine" : "thread",
            duration(delay->ns).text, where.text);
    stack_tell(a, d, EXCERPT_DELAY, s);

    if (s->test.line || !delay->test_to.line)
        return;
    if (!delay->test_from.line || diagnosis_is_same_line(&delay->test_from, &delay->test_to))
        say(a, SECTION_CONTINUED, "Meanwhile %s was at %s.", tester(a), line_name(a, &delay->test_to).text);
    else
        say(a, SECTION_CONTINUED, "Meanwhile %s went from %s to %s.", tester(a), line_name(a, &delay->test_from).text,
            line_name(a, &delay->test_to).text);
}

/* Whether delay_tell would print the same for both, apart from their lengths. */
static bool is_same_delay(const struct diagnosis_delay *a, const struct diagnosis_delay *b)
{
    const bool is_same_task = a->process == b->process && a->stack.task == b->stack.task;
    if (!is_same_task || !a->stack.frames || a->stack.frames != b->stack.frames)
        return false;
    for (size_t i = 0; i < a->stack.frames; i++)
        if (!diagnosis_is_same_line(&a->stack.frame[i], &b->stack.frame[i]))
            return false;
    return diagnosis_is_same_line(&a->test_from, &b->test_from) && diagnosis_is_same_line(&a->test_to, &b->test_to);
}

static void threshold_tell(struct account *a, const struct diagnosis *d)
{
    const char *which = d->delays > 1 ? "at the first place" : "there";
    if (d->survives_ns)
        say(a, SECTION_CONTINUED, "It passes with a delay of %s %s, and fails with %s.", duration(d->survives_ns).text,
            which, duration(d->fails_ns).text);
    else
        say(a, SECTION_CONTINUED, "Even a delay of %s %s is enough.", duration(d->fails_ns).text, which);
    if (d->survives_ns >= BUSY_MACHINE_NS)
        say(a, SECTION_CONTINUED, "So the failure needs a slow or busy machine%s.",
            d->is_from_recording ? ", or DRD's own cost while recording" : "");
}

static void factors_tell(struct account *a, const struct diagnosis *d)
{
    static const char *const change[FACTORS] = {"another schedule", "other random bytes", "another time of day"};
    struct diagnosis_count all = {0};
    char text[300] = "";
    size_t used = 0;
    for (size_t i = 0; i < FACTORS; i++) {
        all.runs += d->factor[i].runs;
        all.passed += d->factor[i].passed;
        if (d->factor[i].runs)
            used += (size_t)snprintf(text + used, sizeof text - used, "%s%u of %u with %s", used ? ", " : "",
                                     d->factor[i].passed, d->factor[i].runs, change[i]);
    }

    if (all.passed)
        say(a, SECTION_RERUNS, "Passed%s: %s.", d->delays ? " despite the delay" : "", text);
    else if (all.runs && d->delays)
        say(a, SECTION_RERUNS,
            "The delay decides: all %u reruns with another schedule, other random bytes or another time of "
            "day failed too.",
            all.runs);
    else if (all.runs)
        say(a, SECTION_RERUNS,
            "All %u reruns with another schedule, other random bytes or another time of day failed too. "
            "In the simulator this failure is not flaky.",
            all.runs);
    if (d->is_from_recording)
        say(a, used ? SECTION_CONTINUED : SECTION_RERUNS, "This run repeats a recorded failure in the simulator.");
    if (!d->is_complete)
        say(a, used ? SECTION_CONTINUED : SECTION_RERUNS, "drd shrink was stopped before it had run all experiments.");
}

void diagnosis_tell_delays(struct account *a, const struct diagnosis *d)
{
    for (size_t i = 0; i < d->delays; i++) {
        if (i && is_same_delay(&d->delay[i - 1], &d->delay[i]))
            say(a, SECTION_CONTINUED, "They delayed it once more at that line, for %s.", duration(d->delay[i].ns).text);
        else
            delay_tell(a, d, &d->delay[i]);
    }
    if (d->fails_ns)
        threshold_tell(a, d);
    factors_tell(a, d);
}

void diagnosis_want_excerpts(const struct diagnosis *d, struct excerpts *all)
{
    struct account *a = xcalloc(1, sizeof *a);
    a->excerpts = all;
    diagnosis_tell_cause(a, d);
    diagnosis_tell_delays(a, d);
    free(a);
}
