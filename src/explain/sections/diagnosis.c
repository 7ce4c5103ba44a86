/* The words for a diagnosis. They report what the reruns showed, and blame neither the test nor the code under test.
 * The sentence that completes a claim ends with its evidence. */
#include <inttypes.h>
#include <stdarg.h>
#include <string.h>

#include "account/account.h"
#include "account/java_pause.h"
#include "hang/hang.h"
#include "sections/account.h"
#include "sections/diagnosis_words.h"
#include "util/text.h"

__attribute__((format(printf, 3, 4))) static void say(struct explanation *x, enum section section, const char *format,
                                                      ...)
{
    char text[1100];
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    doc_section_continue(&x->failure, section);
    doc_line(&x->failure, "%s", text);
}

static void rates_tell(struct explanation *x, const struct diagnosis *d, struct rates rates, const char *with,
                       const char *without)
{
    say(x, SECTION_CONTINUED, "%s.", wording_rates(d, rates, with, without).text);
}

/* Continues "passes if". A proved change may only make the failure rarer. */
static const char *scope_words(struct rates rates)
{
    return diagnosis_evidence(rates) == CLAIM_PROVED && !rates.without.failed ? "" : ", in this run";
}

static struct wording frame_name(const struct diagnosis *d, const struct diagnosis_frame *f)
{
    return wording_of("%s (%s:%u)", wording_function(d, f->function).text, diagnosis_file(f), f->line);
}

static void source_tell(struct explanation *x, enum excerpt_role role, const struct diagnosis_frame *f, uint64_t task)
{
    const struct replay_frame place = diagnosis_place(f);
    doc_excerpt(&x->failure, excerpts_want(x->account->excerpts, role, &place, &(struct excerpt_visit){.task = task}));
}

/* Go numbers the closures of a function, and such a name says nothing about the goroutine. */
static bool is_closure(const struct diagnosis_frame *f)
{
    return strstr(f->function, ".func") || strstr(f->function, "-range") || strstr(f->function, "{{closure}}");
}

/* The stack without the frames of dependencies and helpers that the project's code has called. */
static struct diagnosis_stack users_part(const struct diagnosis_stack *whole)
{
    const size_t first = diagnosis_users_frame(whole);
    struct diagnosis_stack s = *whole;
    s.frames -= first;
    memmove(s.frame, s.frame + first, s.frames * sizeof *s.frame);
    return s;
}

/* The project's frame, and the function that it called if the stack begins further in. */
static struct wording stack_name(const struct diagnosis *d, const struct diagnosis_stack *s)
{
    const size_t first = diagnosis_users_frame(s);
    if (!first)
        return frame_name(d, &s->frame[0]);
    return wording_of("%s, inside %s", frame_name(d, &s->frame[first]).text,
                      wording_function(d, s->frame[first - 1].function).text);
}

/* The project's line, its first caller in the project, and the outermost function, which says what thread it is. */
static void stack_tell(struct explanation *x, const struct diagnosis *d, enum excerpt_role role,
                       const struct diagnosis_stack *whole)
{
    const struct diagnosis_stack s = users_part(whole);
    size_t caller = 1;
    source_tell(x, role, &s.frame[0], s.task);
    while (caller < s.frames && !diagnosis_is_users(&s.frame[caller]))
        caller++;
    if (caller >= s.frames)
        caller = 1;
    if (caller >= s.frames)
        return;

    size_t outermost = s.frames - 1;
    while (outermost > caller && is_closure(&s.frame[outermost]) && !s.test.line)
        outermost--;
    const struct diagnosis_frame *f = &s.frame[caller];
    if (outermost == caller)
        say(x, SECTION_CONTINUED, "called by %s", frame_name(d, f).text);
    else
        say(x, SECTION_CONTINUED, "called by %s, from %s", frame_name(d, f).text,
            s.test.line ? wording_line(x->account, &s.test).text
                        : wording_function(d, s.frame[outermost].function).text);
    source_tell(x, EXCERPT_CALLER, f, 0);
}

/* ---- the cause ---- */

/* One side of a race. If both are in the same function, only their tasks tell them apart. */
static struct wording side_name(const struct diagnosis *d, const struct diagnosis_race *r,
                                const struct diagnosis_stack *s)
{
    const struct wording name = frame_name(d, &s->frame[diagnosis_users_frame(s)]);
    const char *early = r->early.frame[diagnosis_users_frame(&r->early)].function;
    const char *late = r->late.frame[diagnosis_users_frame(&r->late)].function;
    if (!s->task || strcmp(early, late) != 0)
        return name;
    return wording_of("%s %" PRIu64 " in %s", d->is_go ? "Goroutine" : "Thread", s->task - !d->is_go, name.text);
}

/* The number may be a part of something, such as a length. So it is shown only if the line has no named values. */
static struct wording change_words(struct explanation *x, const struct diagnosis_race *r, enum excerpt_role role)
{
    const struct diagnosis_stack *writer = role == EXCERPT_EARLY ? &r->early : &r->late;
    const struct replay_frame place = diagnosis_place(&writer->frame[diagnosis_users_frame(writer)]);
    const struct excerpt *source =
        excerpts_want(x->account->excerpts, role, &place, &(struct excerpt_visit){.task = writer->task});
    struct wording w = {""};
    for (size_t i = 0; source && i < source->lines; i++)
        if (source->line[i].values)
            return w;
    const bool is_channel = strstr(excerpt_text(source), "<-") != NULL; /* The number is one of the runtime's. */
    if (r->before != r->after && !is_channel)
        snprintf(w.text, sizeof w.text, " (from %u to %u)", r->before, r->after);
    return w;
}

static void early_read_tell(struct explanation *x, const struct diagnosis *d)
{
    const struct diagnosis_race *r = &d->race;
    const struct diagnosis_frame *read = &r->early.frame[diagnosis_users_frame(&r->early)];
    const struct diagnosis_frame *test = diagnosis_reading_line(d);
    const bool is_in_call = !diagnosis_is_same_line(test, read);
    say(x, SECTION_ORDER, "At %s, %s %s %s%s%s.", wording_line(x->account, test).text, wording_tester(x->account),
        r->is_update ? "used" : "read", wording_variable(r), is_in_call ? " in " : "",
        is_in_call ? frame_name(d, read).text : "");
    if (is_in_call)
        source_tell(x, EXCERPT_CALLER, test, 0);
    source_tell(x, EXCERPT_EARLY, read, r->early.task);
    say(x, SECTION_CONTINUED, "%s changed it %s later%s. (%s)", side_name(d, r, &r->late).text,
        wording_duration(r->gap_ns).text, change_words(x, r, EXCERPT_LATE).text, claim_evidence_id(r->evidence));
    stack_tell(x, d, EXCERPT_LATE, &r->late);
}

static void order_tell(struct explanation *x, const struct diagnosis *d)
{
    const struct diagnosis_race *r = &d->race;
    const bool is_write = r->kind == RACE_LATE_WRITE;
    say(x, SECTION_ORDER, "%s %s %s during the delay%s.", side_name(d, r, &r->early).text,
        is_write ? "used" : "changed", wording_variable(r), is_write ? "" : change_words(x, r, EXCERPT_EARLY).text);
    stack_tell(x, d, EXCERPT_EARLY, &r->early);
    say(x, SECTION_CONTINUED, "%s %s it %s later%s. (%s)", side_name(d, r, &r->late).text,
        is_write ? "changed" : "read", wording_duration(r->gap_ns).text,
        is_write ? change_words(x, r, EXCERPT_LATE).text : "", claim_evidence_id(r->evidence));
    stack_tell(x, d, EXCERPT_LATE, &r->late);
}

static void stale_tell(struct explanation *x, const struct diagnosis *d)
{
    const struct diagnosis_race *r = &d->stale;
    say(x, SECTION_ORDER, "%s read %s before the delay.", side_name(d, r, &r->early).text, wording_variable(r));
    source_tell(x, EXCERPT_STALE, &r->early.frame[diagnosis_users_frame(&r->early)], r->early.task);
    say(x, SECTION_CONTINUED, "%s changed it during the delay%s. (%s)", side_name(d, r, &r->late).text,
        change_words(x, r, EXCERPT_CHANGE).text, claim_evidence_id(r->evidence));
    stack_tell(x, d, EXCERPT_CHANGE, &r->late);
}

static void timer_tell(struct explanation *x, const struct diagnosis *d)
{
    const struct diagnosis_timer *t = &d->timer;
    say(x, SECTION_ORDER, "A %s of %s %sended too soon, in %s. (%s)", t->is_sleep ? "sleep" : "timer",
        wording_duration(t->ns).text, diagnosis_timer_evidence(t) == CLAIM_PROVED ? "" : "may have ",
        stack_name(d, &t->stack).text, claim_evidence_id(diagnosis_timer_evidence(t)));
    stack_tell(x, d, EXCERPT_TIMER, &t->stack);
    if (*t->runs)
        say(x, SECTION_CONTINUED, "It ran %s.", wording_function(d, t->runs).text);
    if (!t->longer_ns)
        say(x, SECTION_CONTINUED,
            "It ends when the shortest delay that fails does. No rerun showed that a longer one helps.");
}

static void input_tell(struct explanation *x, const struct diagnosis *d)
{
    static const char *const headline[INPUT_KINDS] = {
        [INPUT_RANDOM_BYTES] = "The failure depends on the random bytes that this line drew:",
        [INPUT_RANDOM_SEED] = "The failure depends on random bytes. DRD did not find the line that uses them.",
        [INPUT_MATH_RAND] = "The failure depends on Go's random seed, probably through math/rand here:",
        [INPUT_MAP_ORDER] = "The failure depends on Go's random seed, probably through a map's order here:",
        [INPUT_SELECT] = "The failure depends on Go's random seed, probably through a select here:",
        [INPUT_CLOCK] = "The failure depends on the time of day that was read here:",
        [INPUT_FULL_SECOND] = "A full second began between these two reads of the clock:",
    };
    say(x, SECTION_RERUNS, "%s (%s)", headline[d->input.kind], claim_evidence_id(diagnosis_input_evidence(&d->input)));
    for (const struct diagnosis_stack *s = d->input.site; s < d->input.site + d->input.sites; s++) {
        say(x, SECTION_CONTINUED, "%s", stack_name(d, s).text);
        stack_tell(x, d, EXCERPT_INPUT, s);
    }
}

static void wait_tell(struct explanation *x, const struct diagnosis *d)
{
    const struct diagnosis_wait *w = &d->wait;
    const struct diagnosis_frame *at = &w->stack.frame[0];
    const enum claim_evidence evidence = diagnosis_wait_evidence(w);
    const bool is_in_helper = w->stack.test.line && !diagnosis_is_same_line(&w->stack.test, at);
    if (is_in_helper)
        say(x, SECTION_RERUNS, "It passes if %s waits before %s:%u, in the call at %s%s. (%s)",
            wording_tester(x->account), diagnosis_file(at), at->line, wording_line(x->account, &w->stack.test).text,
            scope_words(w->rates), claim_evidence_id(evidence));
    else
        say(x, SECTION_RERUNS, "It passes if %s waits before %s%s. (%s)", wording_tester(x->account),
            wording_line(x->account, at).text, scope_words(w->rates), claim_evidence_id(evidence));
    if (d->race.kind != RACE_READ_TOO_EARLY || !diagnosis_is_same_line(diagnosis_reading_line(d), at))
        source_tell(x, EXCERPT_WAIT, at, 0);

    rates_tell(x, d, w->rates, "without the wait", "with it");
}

/* A longer sleep of the test is a wait too, at a visit that the search for a wait may not have tried. */
static bool has_no_wait(const struct diagnosis *d)
{
    const bool has_longer_sleep = d->timer.longer_ns && d->timer.is_sleep && d->timer.stack.test.line;
    return d->wait.is_exhaustive && !d->wait.stack.frames && !has_longer_sleep && !d->input.kind;
}

static void passes_tell(struct explanation *x, const struct diagnosis *d)
{
    const bool has_wait = d->wait.stack.frames > 0;
    const bool has_timer = d->timer.stack.frames && d->timer.longer_ns;
    if (has_wait)
        wait_tell(x, d);
    if (has_timer) {
        say(x, SECTION_RERUNS, "%s that %s lasts %s%s.", has_wait ? "It also passes if" : "It passes if",
            d->timer.is_sleep ? "sleep" : "timer", wording_duration(d->timer.longer_ns).text,
            scope_words(d->timer.rates));
        rates_tell(x, d, d->timer.rates, "without that change", "with it");
    }
    if (has_wait || has_timer)
        say(x, SECTION_CONTINUED, "Such a change can also hide a bug in the code under test.");
    if (has_no_wait(d) && d->wait.lines_tried == 1)
        say(x, SECTION_NO_WAIT, "A wait of %s did not help before the last line of %s.",
            wording_duration(d->wait.ns).text, wording_tester(x->account));
    else if (has_no_wait(d))
        say(x, SECTION_NO_WAIT, "A wait of %s did not help before any of the last %u lines of %s.",
            wording_duration(d->wait.ns).text, d->wait.lines_tried, wording_tester(x->account));
}

void diagnosis_tell_cause(struct explanation *x, const struct diagnosis *d)
{
    if (d->input.kind)
        input_tell(x, d);
    const bool has_deadlock = x->verdict && hangs_event(x->verdict->hangs);
    if (d->never.ns && d->never.is_awaited && !has_deadlock)
        say(x, SECTION_NEVER, "What %s waits for at %s did not come, even in %s more.", wording_tester(x->account),
            wording_line(x->account, &d->never.frame).text, wording_duration(d->never.ns).text);
    const bool is_timer_first = d->timer.stack.frames && !d->wait.stack.frames;
    if (is_timer_first)
        timer_tell(x, d);
    if (d->stale.kind)
        stale_tell(x, d);
    const bool repeats_stale = d->stale.kind && diagnosis_is_same_line(d->stale.late.frame, d->race.early.frame);
    if (d->race.kind == RACE_READ_TOO_EARLY)
        early_read_tell(x, d);
    else if (d->race.kind && !repeats_stale)
        order_tell(x, d);
    if (d->timer.stack.frames && !is_timer_first)
        timer_tell(x, d);
    passes_tell(x, d);
}

/* ---- delays and factors ---- */

static struct wording delayed_name(const struct explanation *x, const struct diagnosis *d,
                                   const struct diagnosis_delay *delay)
{
    if (delay->stack.test.line)
        return wording_of("%s itself", wording_tester(x->account));
    if (*delay->thread)
        return wording_of("the thread \"%s\"", delay->thread);
    return delay->sleeps > 1 ? wording_of("threads") : wording_of("a %s", d->is_go ? "goroutine" : "thread");
}

static struct wording delay_place(const struct diagnosis *d, const struct diagnosis_delay *delay)
{
    if (!delay->stack.frames)
        return wording_hold_place(delay->place);
    if (java_place_call(delay->place))
        return wording_of("in %s, after a call of that line", stack_name(d, &delay->stack).text);
    return wording_of("in %s", stack_name(d, &delay->stack).text);
}

static void delay_tell(struct explanation *x, const struct diagnosis *d, size_t index)
{
    const struct diagnosis_delay *delay = &d->delay[index];
    const struct diagnosis_stack *s = &delay->stack;
    say(x, SECTION_CONTINUED, "The reruns delayed %s%s for %s, %s. (%s)", delayed_name(x, d, delay).text,
        delay->sleeps > 1 ? wording_of(" %u times", delay->sleeps).text : "", wording_duration(delay->ns).text,
        delay_place(d, delay).text, claim_evidence_id(diagnosis_delay_evidence(d, index)));
    if (!s->frames)
        return;

    stack_tell(x, d, EXCERPT_DELAY, s);
    if (!index && d->overtaker.frames && d->race.evidence != CLAIM_SEEN && !d->stale.kind && !d->timer.stack.frames) {
        say(x, SECTION_CONTINUED, "Meanwhile another %s ran %s.", d->is_go ? "goroutine" : "thread",
            stack_name(d, &d->overtaker).text);
        source_tell(x, EXCERPT_EARLY, &d->overtaker.frame[diagnosis_users_frame(&d->overtaker)], d->overtaker.task);
    }
    if (!s->test.line && delay->sleeps && delay->test_from.line)
        say(x, SECTION_CONTINUED, "When that began, %s had reached %s.", wording_tester(x->account),
            wording_line(x->account, &delay->test_from).text);
    if (s->test.line || !delay->test_to.line)
        return;
    if (!delay->test_from.line || diagnosis_is_same_line(&delay->test_from, &delay->test_to))
        say(x, SECTION_CONTINUED, "Meanwhile %s was at %s.", wording_tester(x->account),
            wording_line(x->account, &delay->test_to).text);
    else
        say(x, SECTION_CONTINUED, "Meanwhile %s went from %s to %s.", wording_tester(x->account),
            wording_line(x->account, &delay->test_from).text, wording_line(x->account, &delay->test_to).text);
}

/* Whether delay_tell would print the same for both, apart from their lengths. */
static bool is_same_delay(const struct diagnosis_delay *a, const struct diagnosis_delay *b)
{
    const bool is_same_task =
        a->process == b->process && a->stack.task == b->stack.task && text_is(a->thread, b->thread);
    if (a->sleeps > 1 || b->sleeps > 1 || java_place_call(a->place) != java_place_call(b->place))
        return false;
    if (!is_same_task || !a->stack.frames || a->stack.frames != b->stack.frames)
        return false;
    for (size_t i = 0; i < a->stack.frames; i++)
        if (!diagnosis_is_same_line(&a->stack.frame[i], &b->stack.frame[i]))
            return false;
    return diagnosis_is_same_line(&a->test_from, &b->test_from) && diagnosis_is_same_line(&a->test_to, &b->test_to);
}

static void threshold_tell(struct explanation *x, const struct diagnosis *d)
{
    const struct wording place = wording_hold_place(d->delay[0].place);
    const char *which = d->delays > 1 ? place.text : "there";
    if (d->survives_ns)
        say(x, SECTION_CONTINUED, "It passes with a delay of %s %s, and fails with %s, in this run.",
            wording_duration(d->survives_ns).text, which, wording_duration(d->fails_ns).text);
    else
        say(x, SECTION_CONTINUED, "Even a delay of %s %s is enough in this run.", wording_duration(d->fails_ns).text,
            which);
    if (d->survives_ns >= DIAGNOSIS_BUSY_NS)
        say(x, SECTION_CONTINUED, "Such a delay needs a slow or busy machine%s.",
            d->is_from_recording ? ", or DRD's own cost while recording" : "");
}

static void factors_tell(struct explanation *x, const struct diagnosis *d)
{
    static const char *const change[FACTORS] = {"another schedule", "other random bytes", "another time of day"};
    struct diagnosis_count all = {0};
    char text[300] = "";
    for (size_t i = 0; i < FACTORS; i++) {
        all.runs += d->factor[i].runs;
        all.passed += d->factor[i].passed;
        if (d->factor[i].runs)
            text_appendf(text, sizeof text, "%s%u of %u with %s", *text ? ", " : "", d->factor[i].passed,
                         d->factor[i].runs, change[i]);
    }

    if (all.passed)
        say(x, SECTION_RERUNS, "Passed%s: %s.", d->delays ? " despite the delay" : "", text);
    else if (all.runs)
        say(x, SECTION_RERUNS, "All %u reruns with another schedule%s failed too.", all.runs,
            d->factor[FACTOR_CLOCK].runs    ? ", other random bytes or another time of day"
            : d->factor[FACTOR_RANDOM].runs ? " or other random bytes"
                                            : "");
}

/* Experiments that did not make the test pass, but that rule nothing out. */
static void attempts_tell(struct explanation *x, const struct diagnosis *d)
{
    if (d->never.ns && !d->never.is_awaited)
        say(x, SECTION_RERUNS, "It also failed when %s lasted %s longer.",
            wording_line(x->account, &d->never.frame).text, wording_duration(d->never.ns).text);
    if (d->wait.lines_tried && !d->wait.is_exhaustive && !diagnosis_has_cause(d))
        say(x, SECTION_RERUNS, "Waits before %u lines of %s did not cure it, but a wait may still be missing.",
            d->wait.lines_tried, wording_tester(x->account));
    if (d->is_from_recording)
        say(x, SECTION_RERUNS, "This run repeats a recorded failure in the simulator.");
    if (!d->is_complete)
        say(x, SECTION_RERUNS, "drd shrink was stopped before it had run all experiments.");
}

static void second_tell(struct explanation *x, const struct diagnosis *d)
{
    const struct diagnosis_second *second = &d->second;
    say(x, SECTION_RERUNS, "A second check failed in a rerun: %s: %s", second->place, second->message);
    if (second->pauses)
        say(x, SECTION_CONTINUED, "That run needs a pause of %s %s%s.", wording_duration(second->pause_ns).text,
            wording_hold_place(second->pause_place).text, second->pauses > 1 ? ", among others" : "");
    else
        say(x, SECTION_CONTINUED, "That failure needs no pause.");
    if (second->read.line)
        say(x, SECTION_CONTINUED, "At %s, %s used a value that changed later. (%s)",
            wording_line(x->account, &second->read).text, wording_tester(x->account),
            claim_evidence_id(second->read_evidence));
    if (!second->wait.line)
        return;
    say(x, SECTION_CONTINUED, "That check passes if %s waits before %s. (%s)", wording_tester(x->account),
        wording_line(x->account, &second->wait).text, claim_evidence_id(diagnosis_evidence(second->wait_rates)));
    rates_tell(x, d, second->wait_rates, "without the wait", "with it");
}

void diagnosis_tell_delays(struct explanation *x, const struct diagnosis *d)
{
    for (size_t i = 0; i < d->delays; i++) {
        if (i && is_same_delay(&d->delay[i - 1], &d->delay[i]))
            say(x, SECTION_CONTINUED, "They delayed it once more at that line, for %s.",
                wording_duration(d->delay[i].ns).text);
        else
            delay_tell(x, d, i);
        if (!i || d->delay[i].rates.with.runs)
            rates_tell(x, d, d->delay[i].rates, "with this delay", "without it");
    }
    if (d->fails_ns)
        threshold_tell(x, d);
    factors_tell(x, d);
    attempts_tell(x, d);
    if (*d->second.place)
        second_tell(x, d);
}

void diagnosis_want_excerpts(const struct diagnosis *d, struct excerpts *all)
{
    const struct account a = {.excerpts = all};
    struct explanation x = {.account = &a};
    diagnosis_tell_cause(&x, d);
    diagnosis_tell_delays(&x, d);
    doc_fini(&x.failure);
}
