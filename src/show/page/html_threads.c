/* A race or a deadlock, with a lane for each thread or goroutine and its steps from top to bottom. The steps come from
 * reruns and replays, which give their order but no common clock. */
#include <inttypes.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include "doc/draw.h"
#include "hang/hang.h"
#include "page/html.h"
#include "sections/diagnosis_words.h"
#include "sections/waits.h"
#include "util/alloc.h"
#include "util/search.h"
#include "util/text.h"

#define THREADS_MOST 6 /* page.css has a class for each */
#define STEPS_MOST 24
#define NO_THREAD THREADS_MOST

enum thread_step_kind { STEP_ACTS, STEP_IS_DELAYED, STEP_WAITS };

struct thread {
    uint64_t task; /* as in struct excerpt_visit; 0 if it is not known */
    bool is_test;
    char name[64];
    char function[128];
    char note[200]; /* a delay whose place among the steps is not known */
};

struct thread_step {
    size_t thread;
    uint64_t task; /* in the rerun or replay that found it */
    enum thread_step_kind kind;
    enum excerpt_role role;
    struct replay_frame place;
    char words[200];
};

struct threads {
    const struct verdict *verdict;
    bool is_go;
    const char *order; /* a sentence about what is known of the steps' order */
    struct thread thread[THREADS_MOST];
    size_t threads;
    struct thread_step step[STEPS_MOST];
    size_t steps;
};

static size_t thread_find(const struct threads *t, uint64_t task)
{
    for (size_t i = 0; task && i < t->threads; i++) {
        if (t->thread[i].task == task)
            return i;
    }
    return NO_THREAD;
}

/* Without a task, only the function identifies a thread. `where` may be NULL. */
static size_t thread_add(struct threads *t, uint64_t task, const struct replay_frame *where, bool is_test)
{
    const struct function_name name = where ? verdict_function_name(where) : (struct function_name){""};
    const char *function = name.text;
    size_t i = thread_find(t, task);
    for (size_t n = 0; i == NO_THREAD && n < t->threads; n++) {
        const struct thread *known = &t->thread[n];
        const bool is_alike = is_test ? known->is_test : !strcmp(known->function, function);
        if (is_alike && !(task && known->task))
            i = n;
    }
    if (i != NO_THREAD || t->threads == THREADS_MOST)
        return i;

    struct thread *added = &t->thread[t->threads];
    *added = (struct thread){.task = task, .is_test = is_test};
    text_copy(function, added->function, sizeof added->function);
    if (task)
        snprintf(added->name, sizeof added->name, "%s %" PRIu64, t->is_go ? "goroutine" : "thread", task - !t->is_go);
    else if (is_test)
        snprintf(added->name, sizeof added->name, "the test");
    else
        snprintf(added->name, sizeof added->name, "a %s", t->is_go ? "goroutine" : "thread");
    return t->threads++;
}

__attribute__((format(printf, 6, 7))) static void step_add(struct threads *t, size_t thread, enum thread_step_kind kind,
                                                           enum excerpt_role role, const struct replay_frame *place,
                                                           const char *format, ...)
{
    if (thread == NO_THREAD || t->steps == STEPS_MOST)
        return;

    struct thread_step *step = &t->step[t->steps++];
    *step = (struct thread_step){
        .thread = thread, .task = t->thread[thread].task, .kind = kind, .role = role, .place = *place};
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(step->words, sizeof step->words, format, arguments);
    va_end(arguments);
}

/* --- what the experiments found --- */

static bool is_closure(const char *function)
{
    return strstr(function, ".gowrap") || strstr(function, ".func") || strstr(function, "{{closure}}");
}

/* A lane is named by the outermost function that has a name of its own. */
static size_t thread_of(struct threads *t, const struct diagnosis_stack *s)
{
    size_t outermost = s->frames - 1;
    while (outermost && is_closure(s->frame[outermost].function))
        outermost--;
    const struct replay_frame where = diagnosis_place(s->test.line ? &s->test : &s->frame[outermost]);
    return thread_add(t, s->task, &where, s->test.line != 0);
}

static void add_stack(struct threads *t, const struct diagnosis_stack *s, enum thread_step_kind kind,
                      enum excerpt_role role, const char *words)
{
    if (!s->frames)
        return;
    const struct replay_frame place = diagnosis_place(&s->frame[diagnosis_users_frame(s)]);
    step_add(t, thread_of(t, s), kind, role, &place, "%s", words);
}

/* An early read is found in a rerun with a wait, in which the threads that run one function may have changed places.
 * So a late write in the delayed thread's function goes into that lane, which then has no number. */
static void merge_last_lane(struct threads *t)
{
    struct thread_step *late = &t->step[t->steps - 1];
    struct thread_step *delay = NULL;
    for (struct thread_step *step = t->step; step < late; step++) {
        if (step->thread == late->thread)
            return;
        if (step->kind == STEP_IS_DELAYED)
            delay = step;
    }

    struct thread *delayed = delay ? &t->thread[delay->thread] : NULL;
    if (!delayed || strcmp(delayed->function, t->thread[late->thread].function) != 0)
        return;
    snprintf(delayed->name, sizeof delayed->name, "a %s", t->is_go ? "goroutine" : "thread");
    late->thread = delay->thread;
    t->threads--;
}

static void add_race(struct threads *t, const struct diagnosis_race *r)
{
    static const char *const early[RACE_KINDS] = {
        [RACE_READ_TOO_EARLY] = "reads", [RACE_LATE_WRITE] = "uses", [RACE_LATE_READ] = "changes"};
    char words[80], gap[TEXT_MAX];
    if (!early[r->kind])
        return;

    snprintf(words, sizeof words, "%s it, %s later", r->kind == RACE_LATE_READ ? "reads" : "changes",
             text_short_duration(r->gap_ns, gap));
    add_stack(
        t, &r->early, STEP_ACTS, EXCERPT_EARLY,
        wording_of("%s %s%s", early[r->kind], wording_variable(r), r->kind == RACE_READ_TOO_EARLY ? " too early" : "")
            .text);
    add_stack(t, &r->late, STEP_ACTS, EXCERPT_LATE, words);
    if (r->kind == RACE_READ_TOO_EARLY && t->steps > 2 && t->step[t->steps - 1].role == EXCERPT_LATE)
        merge_last_lane(t);
}

static void add_experiments(struct threads *t, const struct diagnosis *d)
{
    const struct diagnosis_delay *delay = &d->delay[0];
    char words[120], length[TEXT_MAX];
    t->order = "The steps are in the order of the reruns that drd shrink made.";
    if (d->stale.kind)
        add_stack(t, &d->stale.early, STEP_ACTS, EXCERPT_STALE,
                  wording_of("reads %s", wording_variable(&d->stale)).text);
    snprintf(words, sizeof words, "is delayed for %s before this line", text_short_duration(delay->ns, length));
    if (d->delays)
        add_stack(t, &delay->stack, STEP_IS_DELAYED, EXCERPT_DELAY, words);

    const size_t before = t->steps;
    if (d->stale.kind)
        add_stack(t, &d->stale.late, STEP_ACTS, EXCERPT_CHANGE, "changes it");
    snprintf(words, sizeof words, "its %s of %s %sends too soon", d->timer.is_sleep ? "sleep" : "timer",
             text_short_duration(d->timer.ns, length), d->timer.longer_ns ? "" : "probably ");
    add_stack(t, &d->timer.stack, STEP_ACTS, EXCERPT_TIMER, words);
    add_race(t, &d->race);

    const bool has_test_moved = d->delays && !delay->stack.test.line && delay->test_to.line;
    if (t->steps == before && has_test_moved) {
        const struct replay_frame place = diagnosis_place(&delay->test_to);
        step_add(t, thread_add(t, 0, &place, true), STEP_ACTS, EXCERPT_CALLER, &place, "gets this far meanwhile");
    }
}

static void note_delays(struct threads *t, const struct diagnosis *d, size_t first)
{
    char length[TEXT_MAX];
    for (const struct diagnosis_delay *delay = d->delay + first; delay < d->delay + d->delays; delay++) {
        const bool is_known = delay->stack.frames && delay->process == d->delay[0].process;
        const size_t i = is_known ? thread_of(t, &delay->stack) : NO_THREAD;
        if (i != NO_THREAD)
            snprintf(t->thread[i].note, sizeof t->thread[i].note, "delayed for %s at %s",
                     text_short_duration(delay->ns, length), delay->place);
    }
}

/* --- what a race detector reported --- */

static void add_accesses(struct threads *t, const struct failure_race *race)
{
    t->order = "The race detector found no synchronization between these accesses.";
    for (size_t i = 2; i-- > 0;) {
        const struct failure_access *access = &race->access[i];
        struct replay_frame place = {.line = access->place.line};
        text_copy(access->place.function, place.function, sizeof place.function);
        text_copy(access->place.file, place.file, sizeof place.file);

        struct thread *thread = &t->thread[t->threads];
        text_copy(access->who, thread->name, sizeof thread->name);
        text_copy(verdict_function_name(&place).text, thread->function, sizeof thread->function);
        step_add(t, t->threads++, STEP_ACTS, EXCERPT_ACCESS, &place, "%s", access->what);
    }
}

/* --- who waits for whom --- */

static size_t waiter_thread(struct threads *t, uint64_t id, const struct replay_frame *where)
{
    return thread_add(t, id + !t->is_go, where, false);
}

static bool is_involved(const struct threads *t, const struct hang *h, const struct waiter *w)
{
    for (size_t i = 0; i < h->deadlock.members; i++) {
        if (h->deadlock.member[i] == w)
            return true;
    }
    if (h->deadlock.kind || w->unit || w->kind == WAIT_RUNS || !w->frames)
        return false;

    const bool has_lane = h->is_awaited && thread_find(t, w->id + !t->is_go) != NO_THREAD;
    return has_lane || w->is_leaked || (w->links && waiter_has_waited_long(w, h->waits.time));
}

static void add_links(struct threads *t, const struct waiter *w)
{
    static const char *const did[WAIT_ROLES] = {
        [ROLE_HOLDS] = "takes the lock",
        [ROLE_READS] = "takes a read lock",
        [ROLE_SENT] = "sends on the channel",
        [ROLE_RECEIVED] = "receives from the channel",
        [ROLE_TRIED_TO_SEND] = "tries to use the channel",
        [ROLE_TRIED_TO_RECEIVE] = "tries to use the channel",
        [ROLE_SIGNALLED] = "signals the condition",
    };
    const size_t waiter = waiter_thread(t, w->id, &w->frame[waiter_own_frame(w)]);
    for (const struct wait_link *link = w->link; waiter != NO_THREAD && link < w->link + w->links; link++) {
        if (did[link->role])
            step_add(t, waiter_thread(t, link->who, &link->frame), STEP_ACTS, EXCERPT_HOLDER, &link->frame,
                     "%s for which %s waits%s", did[link->role], t->thread[waiter].name,
                     link->has_ended ? ", and ends" : "");
    }
}

static int by_start(const void *a, const void *b)
{
    const struct waiter *x = *(const struct waiter *const *)a;
    const struct waiter *y = *(const struct waiter *const *)b;
    if (x->since != y->since)
        return x->since < y->since ? -1 : 1;
    return NUMBER_ORDER(x->id, y->id);
}

static void add_waits(struct threads *t, const struct hang *h)
{
    const struct waiter *waiter[THREADS_MOST];
    size_t count = 0;
    const bool has_experiments = t->steps > 0;
    for (const struct waiter *w = h->waits.waiter; w < h->waits.waiter + h->waits.waiters; w++) {
        if (count < THREADS_MOST && is_involved(t, h, w))
            waiter[count++] = w;
    }
    qsort((void *)waiter, count, sizeof *waiter, by_start);

    for (size_t i = 0; !has_experiments && i < count; i++) {
        t->order = "A red bar is a wait that did not end. The steps above the waits may have had another order.";
        add_links(t, waiter[i]);
    }
    for (size_t i = 0; i < count; i++) {
        const struct waiter *w = waiter[i];
        const struct replay_frame *place = &w->frame[waiter_own_frame(w)];
        char length[TEXT_MAX];
        const bool is_timed = waiter_duration_text(w, h->waits.time, length, sizeof length);
        step_add(t, waiter_thread(t, w->id, place), STEP_WAITS, EXCERPT_WAITER, place, "waits%s%s%s", waiter_words(w),
                 is_timed ? ", for " : "", length);
    }
}

static void threads_find(struct threads *t)
{
    const struct verdict *v = t->verdict;
    const struct account *a = v->account && v->account->failed ? v->account : NULL;
    const struct diagnosis *d = a ? a->diagnosis : NULL;
    const struct failure_race *race = a ? failure_race(a->failure, a->item) : NULL;
    const struct hang *h = v->hangs && v->hangs->count ? v->hangs->item : NULL;
    const bool has_deadlock = h && v->hangs->deadlock;
    if (race) {
        add_accesses(t, race);
        return;
    }

    h = has_deadlock ? v->hangs->deadlock : h;
    const bool is_one_process = !h || !d || !d->delays || d->delay[0].process == h->waits.process;
    t->is_go = d && !has_deadlock ? d->is_go : h && h->waits.is_go;
    if (d && !has_deadlock)
        add_experiments(t, d);
    if (h && (has_deadlock || is_one_process))
        add_waits(t, h);
    if (d && d->delays && (!has_deadlock || is_one_process))
        note_delays(t, d, has_deadlock ? 0 : 1);
}

/* --- markup --- */

/* Values belong to one visit, so another excerpt of the same line gives only its text. */
static void put_line(const struct threads *t, const struct thread_step *step, FILE *out)
{
    const struct excerpts *all = &t->verdict->excerpts;
    struct excerpt_line found = {0};
    for (size_t i = 0; i < all->count; i++) {
        const struct excerpt *x = all->item[i];
        const bool is_this_visit =
            x->role == step->role && x->visit.task == step->task && x->place.line == step->place.line;
        if (strcmp(text_base_name(x->place.file), text_base_name(step->place.file)) != 0)
            continue;
        for (const struct excerpt_line *line = x->line; line < x->line + x->lines; line++) {
            if (line->number != step->place.line || (found.number && !is_this_visit))
                continue;
            found = *line;
            found.values = is_this_visit ? line->values : 0;
        }
    }
    if (!found.number)
        return;

    const size_t indent = strspn(found.text, " \t");
    memmove(found.text, found.text + indent, sizeof found.text - indent);
    html_source_lines(&found, 1, 0, out);
}

static void put_rails(const struct threads *t, const enum thread_step_kind *state, size_t acting, FILE *out)
{
    static const char *const classes[] = {[STEP_ACTS] = "", [STEP_IS_DELAYED] = " delayed", [STEP_WAITS] = " waits"};
    for (size_t i = 0; i < t->threads; i++)
        fprintf(out, "<i class=\"rail in%zu%s%s\"></i>", i, classes[state[i]], i == acting ? " acts" : "");
}

static void put_heads(const struct threads *t, FILE *out)
{
    fputs("<div class=\"thread-names\">", out);
    for (const struct thread *thread = t->thread; thread < t->thread + t->threads; thread++) {
        fputs("<div><strong>", out);
        html_put(out, thread->name);
        fputs("</strong> <code>", out);
        html_put(out, thread->function);
        fputs(*thread->note ? "</code><br><span class=\"note\">" : "</code><span>", out);
        html_put(out, thread->note);
        fputs("</span></div>", out);
    }
    fputs("</div>\n", out);
}

static void put_threads(const struct threads *t, FILE *out)
{
    enum thread_step_kind state[THREADS_MOST] = {0};
    fprintf(out, "<div class=\"threads of%zu\">", t->threads);
    put_heads(t, out);
    fputs("<ol>\n", out);
    for (const struct thread_step *step = t->step; step < t->step + t->steps; step++) {
        state[step->thread] = step->kind;
        fputs("<li>", out);
        put_rails(t, state, step->thread, out);
        fprintf(out, "<div class=\"act in%zu\"><span class=\"who\">", step->thread);
        html_put(out, t->thread[step->thread].name);
        fputs(": </span><strong>", out);
        html_put(out, step->words);
        fputs("</strong> <code class=\"place\">", out);
        if (step->place.line)
            html_printf(out, "%s:%u", text_base_name(step->place.file), step->place.line);
        else
            html_put(out, step->place.function);
        const struct function_name function = verdict_function_name(&step->place);
        if (step->place.line && *function.text && strcmp(function.text, t->thread[step->thread].function) != 0)
            html_printf(out, " in %s", function.text);
        fputs("</code>", out);
        put_line(t, step, out);
        fputs("</div></li>\n", out);
    }
    fprintf(out, "</ol></div>\n<p class=\"hint\">%s</p>\n", t->order);
}

void report_threads(const struct report *r, size_t run, FILE *out)
{
    struct threads *t = xcalloc(1, sizeof *t);
    t->verdict = r->run[run].verdict;
    threads_find(t);
    if (t->steps > 1)
        put_threads(t, out);
    free(t);
}
