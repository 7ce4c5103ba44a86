#include "conclude/defect.h"

#include <string.h>

#include "account/helpers.h"
#include "conclude/conclude.h"
#include "hang/hang.h"
#include "source/test_code.h"
#include "store/redact.h"
#include "util/text.h"
#include "util/units.h"
#include "waits/failing_call.h"

#define BLOCKED_SHORTEST (3 * SECOND) /* more than any delay of a search */

enum party { PARTY_UNKNOWN, PARTY_TEST, PARTY_PRODUCT };

struct inquiry {
    const struct conclusion *c;
    const struct run *run;
    struct defect_found *out;
};

static enum party party_of(const struct inquiry *q, uint32_t process, const struct replay_frame *f)
{
    if (!f->line || replay_frame_is_library(f))
        return PARTY_UNKNOWN;
    return source_is_of_tests(q->run->store, process, f) ? PARTY_TEST : PARTY_PRODUCT;
}

static struct replay_frame frame_of(const struct failure_place *place)
{
    return replay_frame_at(place->function, place->file, place->line);
}

static void defect_set(const struct inquiry *q, enum defect kind, const struct replay_frame *f)
{
    q->out->kind = kind;
    if (f->line)
        snprintf(q->out->place, sizeof q->out->place, "%s:%u", text_base_name(f->file), f->line);
}

/* A test that has failed or ended leaves the product in a state that nobody has promised to handle. */
static bool test_was_over(const struct inquiry *q, uint32_t process, uint64_t event)
{
    const struct run *run = q->run;
    const struct store_process *p = store_process_find(run->process, run->processes, process);
    const struct failing_test test = {run, &q->c->failure, NULL};
    return p && failure_is_go_test(p) && store_has(run->store, STORE_STREAMS) &&
           failing_go_test_was_over(&test, process, event);
}

/* ---- data races ---- */

/* A stack without a frame of the project belongs to the code that started its goroutine. */
static enum party access_party(const struct inquiry *q, uint32_t process, const struct failure_access *access)
{
    const struct replay_frame place = frame_of(&access->place);
    const struct replay_frame started = frame_of(&access->started);
    const enum party party = party_of(q, process, &place);
    if (party)
        return party;
    return function_is_of_test_library(place.function) ? PARTY_TEST : party_of(q, process, &started);
}

static void race_classify(const struct inquiry *q, const struct failure_item *item, const struct failure_race *race)
{
    const uint32_t process = item->process;
    const struct replay_frame place[2] = {frame_of(&race->access[0].place), frame_of(&race->access[1].place)};
    const enum party party[2] = {access_party(q, process, &race->access[0]),
                                 access_party(q, process, &race->access[1])};
    /* A test that has given up waiting reads and cleans up what is still in use. */
    if ((party[0] == PARTY_TEST || party[1] == PARTY_TEST) && test_was_over(q, process, item->event))
        return;

    /* The product may log through the test's t.Logf, which races with the end of the test. */
    const bool is_with_runner =
        function_is_of_test_library(place[0].function) || function_is_of_test_library(place[1].function);
    if (is_with_runner || (party[0] == PARTY_TEST && party[1] == PARTY_TEST))
        defect_set(q, DEFECT_TEST_DATA_RACE, &place[replay_frame_is_library(&place[0])]);
    else if (party[0] == PARTY_PRODUCT || party[1] == PARTY_PRODUCT)
        defect_set(q, DEFECT_DATA_RACE, &place[party[0] != PARTY_PRODUCT]);
}

/* ---- crashes ---- */

/* The project's frames of the crash, innermost first and without the helpers at the top. */
struct crash {
    const struct failure_item *item; /* NULL: the process printed nothing about it */
    uint32_t process;
    struct replay_frame frame[ACCOUNT_FRAMES + FAILURE_FRAMES];
    size_t frames;
};

static void crash_frames_read(struct crash *crash, const struct account *a)
{
    for (size_t i = 0; i < a->frames; i++)
        if (a->frame[i].line && !replay_frame_is_library(&a->frame[i]))
            crash->frame[crash->frames++] = a->frame[i];
    if (crash->frames || !crash->item)
        return;

    /* Without frames of the project in its stack, a Go panic has the line of another goroutine. */
    const struct failure_stack *stack = &crash->item->stack;
    for (size_t i = 0; i < stack->frames; i++)
        crash->frame[crash->frames++] = frame_of(&stack->frame[i]);
    if (!crash->frames && crash->item->line && !text_ends(crash->item->file, ".go"))
        crash->frame[crash->frames++] = replay_frame_at(crash->item->function, crash->item->file, crash->item->line);
}

/* An exception that the product raises on purpose is a result of its API, and the test did not expect it. */
static bool is_crash(const struct account *a, const struct crash *crash, bool is_killed)
{
    const enum failure_kind kind = crash->item ? crash->item->kind : FAILURE_NONE;
    if (is_killed || kind == FAILURE_PANIC)
        return true;
    if (kind == FAILURE_SANITIZER)
        return !strcasestr(crash->item->message, "leak") && !strstr(crash->item->message, " lost");
    if (kind == FAILURE_EXCEPTION && helpers_is_accident(a))
        return true;
    const bool may_be_assertion = kind == FAILURE_ASSERTION || kind == FAILURE_EXCEPTION;
    return may_be_assertion && text_starts(crash->item->message, "AssertionError");
}

/* The product may give up on an error that the test's setup or a long pause has caused: a port is still in use, a
 * folder is gone, a deadline has passed. Rust's threads and tasks also unwrap errors when the test stops their peers.
 * Only the fixed text of an error value counts, which ends Go's message and follows a colon in Rust's. The author's own
 * words excuse nothing. */
static bool follows_outside_error(const struct failure_item *item)
{
    /* clang-format off */
    static const char *const errors[] = {
        "address already in use", "connection refused", "no such file or directory", "too many open files",
        "context deadline exceeded", "i/o timeout", NULL};
    static const char *const rust_errors[] = {
        "SendError", "RecvError", "Disconnected", "Closed", "Cancel", "Poison", "JoinError", "BrokenPipe",
        "Any { .. }", "ConnectionReset", "Elapsed(", NULL};
    /* clang-format on */
    if (!item || item->kind == FAILURE_SANITIZER)
        return false;

    const char *value = strstr(item->message, ": ");
    if (text_ends_any(item->message, errors))
        return true;
    return value && (text_mentions_any(value, errors) || (item->panic && text_has_any(value, rust_errors)));
}

static bool may_have_got_nil(const struct failure_item *item, const struct replay_frame *entry)
{
    for (const struct failure_place *p = item->stack.frame; p < item->stack.frame + item->stack.frames; p++)
        if (p->line == entry->line && !strcmp(p->function, entry->function))
            return !p->has_no_nil_argument;
    return true;
}

/* A test whose own wait has run out goes on with nil, with -1, or with a node that is not ready. `depth` is the number
 * of the product's frames above the test's. */
static bool may_be_misuse(const struct account *a, const struct crash *crash, size_t depth)
{
    static const char *const shared_state[] = {
        " closed channel",        "concurrent map", "sync: ",      "changed size during",
        "ConcurrentModification", "use-after-free", "double-free", NULL};
    static const char *const bad_values[] = {"[-1]", "NoneType", "NullPointer", "18446744073709551615", NULL};
    const char *message = crash->item ? crash->item->message : "";
    if (text_mentions_any(message, shared_state))
        return false;
    if (strstr(message, "nil pointer dereference"))
        return may_have_got_nil(crash->item, &crash->frame[depth - 1]);
    return depth == 1 || a->has_faulted || strstr(message, "SEGV") || text_mentions_any(message, bad_values);
}

static void crash_classify(const struct inquiry *q)
{
    const struct account *a = q->c->verdict.account;
    const struct failure_ending *killed = &q->c->failure.crash;
    struct crash crash = {.item = account_is_telling(a) ? a->item : NULL};
    crash.process = crash.item ? crash.item->process : killed->process;
    if (!crash.process || !is_crash(a, &crash, killed->process == crash.process))
        return;
    if (crash.item && crash.item->stack.is_raised_by_test_library)
        return;

    crash_frames_read(&crash, a);
    size_t depth = 0;
    while (depth < crash.frames && party_of(q, crash.process, &crash.frame[depth]) == PARTY_PRODUCT)
        depth++;
    q->out->has_product_failed |= depth || (crash.item && crash.item->stack.dependency.line);
    if (follows_outside_error(crash.item))
        return;
    if (depth < crash.frames && (!depth || may_be_misuse(a, &crash, depth)))
        return;

    /* A dependency may have goroutines of its own, as etcd's Raft library has. */
    if (!crash.frames && crash.item)
        crash.frame[0] = frame_of(&crash.item->stack.dependency);
    if (crash.frame->line && !(crash.item && test_was_over(q, crash.process, crash.item->event)))
        defect_set(q, DEFECT_CRASH, crash.frame);
}

/* A server or a thread of Rust may panic, and the test then fails a check of its own. A panic after the test's failure
 * says nothing. */
static bool has_other_panic(const struct inquiry *q)
{
    const struct failure *f = &q->c->failure;
    const struct failure_item *first = q->c->verdict.account->item;
    for (const struct failure_item *item = f->item; first && item < f->item + f->items; item++) {
        const struct replay_frame place = replay_frame_at(item->function, item->file, item->line);
        const bool is_later = item->process == first->process && item->event >= first->event;
        if (item->kind == FAILURE_PANIC && !is_later && party_of(q, item->process, &place) == PARTY_PRODUCT)
            return true;
    }
    return false;
}

/* ---- hangs ---- */

static const struct replay_frame *wait_place(const struct waiter *w)
{
    return &w->frame[waiter_own_frame(w)];
}

/* A lock that the test took and kept blocks the product through no fault of its own. */
static bool is_blocked_by_test(const struct inquiry *q, const struct hang *h, const struct waiter *w)
{
    for (size_t i = 0; i < w->links && wait_is_for_lock(w->kind); i++)
        if (party_of(q, h->process->number, &w->link[i].frame) == PARTY_TEST)
            return true;
    return false;
}

/* A mock or a callback of the test may block where the real thing would not. */
static bool waits_in_mock(const struct inquiry *q, const struct hang *h, const struct waiter *w)
{
    if (party_of(q, h->process->number, wait_place(w)) != PARTY_TEST)
        return false;
    for (const struct replay_frame *caller = wait_place(w) + 1; caller < w->frame + w->frames; caller++)
        if (party_of(q, h->process->number, caller) == PARTY_PRODUCT)
            return true;
    return false;
}

/* Returns a member of the deadlock that waits in the product, or NULL. */
static const struct waiter *deadlocked_find(const struct inquiry *q, const struct hangs *all)
{
    const struct hang *h = all->deadlock;
    if (!h || h->deadlock.kind == DEADLOCK_ALL_WAIT || !(all->names_failure || h->deadlock.kind == DEADLOCK_CYCLE))
        return NULL;

    const struct waiter *found = NULL;
    for (size_t i = h->deadlock.members; i-- > 0;) {
        const struct waiter *w = h->deadlock.member[i];
        if (is_blocked_by_test(q, h, w) || waits_in_mock(q, h, w))
            return NULL;
        if (party_of(q, h->process->number, wait_place(w)) == PARTY_PRODUCT)
            found = w;
    }
    return found;
}

/* The goroutine of the innermost subtest. In other languages the test's thread is the first that runs the project's
 * code, and a future that this thread runs shows where the test is. */
static const struct waiter *test_waiter(const struct hang *h)
{
    const struct waiter *found = NULL;
    for (const struct waiter *w = h->waits.waiter; w < h->waits.waiter + h->waits.waiters; w++) {
        if (h->waits.is_go) {
            found = w->test == TEST_RUNS && (!found || w->id > found->id) ? w : found;
        } else if (w->unit != UNIT_TASK && w->frames && !replay_frame_is_library(wait_place(w))) {
            const bool is_first = !found || w->id < found->id || (w->id == found->id && w->unit == UNIT_BLOCK_ON);
            found = is_first ? w : found;
        }
    }
    return found;
}

/* For most of its process's life, and without a timeout. */
static bool waits_long(const struct hang *h, const struct waiter *w)
{
    return w->kind >= WAIT_SELECT && !w->is_timed && 2 * waiter_duration(h, w) >= h->waits.time - h->process->start;
}

/* A loop that polls, and a call that makes progress, have begun their last wait a moment ago. */
static bool is_blocked_for_good(const struct hang *h, const struct waiter *w)
{
    if (w->kind < WAIT_SELECT || w->is_timed)
        return false;
    if (h->deadlock.kind == DEADLOCK_ALL_WAIT)
        return true;
    return waits_long(h, w) && waiter_duration(h, w) >= BLOCKED_SHORTEST;
}

static bool is_lost_wakeup(const struct inquiry *q)
{
    const struct hangs *all = q->c->verdict.hangs;
    if (!all || !all->is_cut_off || all->count != 1 || q->run->processes != 1)
        return false;

    const struct waits *waits = &all->item->waits;
    for (const struct waiter *w = waits->waiter; w < waits->waiter + waits->waiters; w++) {
        if (w->kind < WAIT_SELECT && w->kind != WAIT_SLEEP)
            return false;
    }
    const struct waiter *test = test_waiter(all->item);
    return test && (all->names_failure || waits_long(all->item, test));
}

static bool has_blocked_mock(const struct inquiry *q, const struct hang *h)
{
    for (const struct waiter *w = h->waits.waiter; w < h->waits.waiter + h->waits.waiters; w++)
        if (is_blocked_for_good(h, w) && waits_in_mock(q, h, w))
            return true;
    return false;
}

static void hang_classify(const struct inquiry *q)
{
    const struct hangs *all = q->c->verdict.hangs;
    const struct waiter *w = all ? deadlocked_find(q, all) : NULL;
    if (w) {
        defect_set(q, DEFECT_HANG, wait_place(w));
        return;
    }

    for (size_t i = 0; all && all->is_cut_off && i < all->count && !q->out->kind; i++) {
        const struct hang *h = &all->item[i];
        w = h->is_awaited ? test_waiter(h) : NULL;
        if (!w || !is_blocked_for_good(h, w) || is_blocked_by_test(q, h, w) || has_blocked_mock(q, h))
            continue;
        const uint32_t process = h->process->number;
        if (party_of(q, process, wait_place(w)) == PARTY_PRODUCT && !test_was_over(q, process, h->waits.event))
            defect_set(q, DEFECT_HANG, wait_place(w));
    }
}

/* ---- all ---- */

static void classify(const struct inquiry *q)
{
    const struct conclusion *c = q->c;
    const struct account *a = c->verdict.account;
    if (!a || !a->failed)
        return;

    q->out->has_product_failed = c->verdict.finding || c->verdict.cause.rule_break || has_other_panic(q);
    const struct failure_race *race = failure_race(&c->failure, a->item);
    if (race)
        race_classify(q, a->item, race);
    else if (!c->verdict.hangs || !c->verdict.hangs->is_cut_off)
        crash_classify(q);
    if (!q->out->kind && !race)
        hang_classify(q);
    q->out->is_lost_wakeup = is_lost_wakeup(q);
}

void defect_classify(struct defect_found *out, const struct conclusion *c, const struct run *run)
{
    *out = (struct defect_found){0};
    classify(&(struct inquiry){c, run, out});
}

void defect_read(struct defect_found *out, const char *path)
{
    const struct conclusion_request request = {FOR_STACKS, .is_one_of_many = true, .omits_passing_run = true};
    RUN_SCOPED *run = run_open(path, NULL);
    struct conclusion c;
    *out = (struct defect_found){0};
    if (!run || !conclusion_read(&c, run, &request, NULL))
        return;
    defect_classify(out, &c, run);
    conclusion_fini(&c);
}
