/* Of all that was found, one item for each failure, the one to tell first in front. */
#include "failure/internal.h"
#include "log/words.h"
#include "util/search.h"
#include "util/text.h"

#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>

#define QUOTED 16 /* bytes: shorter words stand in others by accident */
#define WEIGHT_AROUND 40

/* Without the signs that runners put between names: "TestRing.test_a", "TestRing::test_a". Walks from the end. */
bool failure_same_test(const char *a, const char *b)
{
    static const char signs[] = "/.: \\#()";
    size_t i = strlen(a), j = strlen(b);
    if (!i || !j)
        return false;
    while (i && j) {
        bool a_sign = strchr(signs, a[i - 1]), b_sign = strchr(signs, b[j - 1]);
        if (a_sign && b_sign) {
            while (i && strchr(signs, a[i - 1]))
                i--;
            while (j && strchr(signs, b[j - 1]))
                j--;
        } else if (a[--i] != b[--j]) {
            return false;
        }
    }
    return (!i && !j) || (i && strchr(signs, a[i - 1])) || (j && strchr(signs, b[j - 1]));
}

bool failure_is_subtest(const char *test, const char *parent)
{
    return *parent && text_is_below(test, parent);
}

/* "AssertionError: r..." of a summary is the beginning of what was told in full; others quote all of it. */
static bool same_words(const char *part, const char *whole)
{
    size_t length = strlen(part);
    bool is_cut = length > 3 && !strcmp(part + length - 3, "...");
    if (is_cut)
        return !strncmp(part, whole, length - 3);
    return !strcmp(part, whole) ? length > 0 : length >= QUOTED && strstr(whole, part);
}

static int status_of(const struct endings *n, uint32_t number)
{
    for (size_t i = 0; i < n->count; i++) {
        if (n->process[i].number == number)
            return n->status[i];
    }
    return -1;
}

/* Signals that strike a program in the middle of something: its log did not see them come. */
static bool is_fault(int signal)
{
    return signal == SIGSEGV || signal == SIGBUS || signal == SIGFPE || signal == SIGILL;
}

/* A program that says "panic" or "fatal" and ends well did not fail; one that was killed says nothing of it in its last
 * line. */
static int weigh(const struct said_failure *f, const struct failure *failure, int status)
{
    bool is_known = status != -1;
    bool ended_well = is_known && WIFEXITED(status) && !WEXITSTATUS(status);
    bool is_command = f->item.process == failure->command.process;
    int weight = f->weight;
    if (!weight)
        return 0;
    if (ended_well && f->is_begun) /* its runner told it in a way of its own */
        return 0;
    if (ended_well && !is_command && !f->item.test[0])
        weight = weight > 30 ? weight - 30 : 1;
    if (f->item.kind != FAILURE_LAST_LINE)
        return weight;
    bool was_killed = is_known && WIFSIGNALED(status) && WTERMSIG(status) == SIGKILL;
    bool had_fault = is_known && WIFSIGNALED(status) && is_fault(WTERMSIG(status)) &&
                     (f->is_log || !log_sounds_wrong(f->item.message));
    bool has_aborted = is_known && WIFSIGNALED(status) && WTERMSIG(status) == SIGABRT;
    bool is_harmless = has_aborted && !log_sounds_wrong(f->item.message) && found_is_progress(f->item.message);
    return was_killed || had_fault || is_harmless ? 0 : ended_well ? 1 : weight + 4 * is_command;
}

/* The last exception, panic or log line ended the program. Of checks and tests, the first that failed counts. */
static bool is_last_words(const struct said_failure *f)
{
    const enum failure_kind kind = f->item.kind;
    const bool is_no_check = kind == FAILURE_EXCEPTION || kind == FAILURE_LOG || kind == FAILURE_LAST_LINE;
    return !f->item.test[0] && (is_no_check || f->weight < WEIGHT_TESTS);
}

/* The failure to report comes first. Of two with equal weight, a check comes before a program's last words. */
int choose_compare(const void *one, const void *other)
{
    const struct said_failure *a = one;
    const struct said_failure *b = other;
    if (a->weight != b->weight)
        return b->weight - a->weight;
    if (is_last_words(a) != is_last_words(b))
        return is_last_words(a) - is_last_words(b);

    int later = NUMBER_ORDER(a->time, b->time);
    if (!later)
        later = NUMBER_ORDER(a->order, b->order);
    return is_last_words(a) ? -later : later;
}

static void fill(struct failure_item *to, const struct failure_item *from)
{
    if (strlen(from->test) > strlen(to->test) && (!to->test[0] || failure_same_test(from->test, to->test)))
        memcpy(to->test, from->test, sizeof to->test);
    if (!to->message[0]) {
        memcpy(to->message, from->message, sizeof to->message);
        memcpy(to->whole, from->whole, sizeof to->whole);
    }
    if (to->line)
        return;
    memcpy(to->file, from->file, sizeof to->file);
    memcpy(to->function, from->function, sizeof to->function);
    to->line = from->line;
}

/* automake's summary calls the test "vote.sh" only "vote". */
static bool lacks_extension(const struct failure_item *part, const struct failure_item *whole)
{
    const bool are_bare = part->kind == FAILURE_RUNNER && whole->kind == FAILURE_RUNNER && !*part->message;
    const char *dot = strrchr(whole->test, '.');
    return are_bare && dot && text_starts(whole->test, part->test) && dot == whole->test + strlen(part->test);
}

/* The same failure told twice: by a test and by who read its output, in full and in a summary, by several lines of one
 * test. */
static bool is_same(const struct failure_item *a, const struct failure_item *b)
{
    if (a->test[0] && b->test[0])
        return failure_same_test(a->test, b->test) || failure_is_subtest(a->test, b->test) || lacks_extension(b, a);
    return same_words(a->message, b->message) || same_words(b->message, a->message);
}

/* Two Go packages may each have a test of the same name. */
static bool are_of_two_packages(const struct failure_item *a, const struct failure_item *b, const struct endings *n)
{
    const struct store_process *p = store_process_find(n->process, n->count, a->process);
    const struct store_process *q = store_process_find(n->process, n->count, b->process);
    return p && q && failure_is_go_test(p) && failure_is_go_test(q) && strcmp(p->exe, q->exe) != 0;
}

static struct failure_item *find_same(struct failure *f, const struct failure_item *item, const struct endings *n)
{
    for (size_t i = 0; i < f->items; i++) {
        if (is_same(&f->item[i], item) && !are_of_two_packages(&f->item[i], item, n))
            return &f->item[i];
    }
    return NULL;
}

/* Of several lines that one test wrote, the reason is the first that sounds wrong, else the last. */
static bool is_better(const struct failure_item *known, const struct said_failure *f)
{
    bool may_be_log = f->is_go && f->weight == WEIGHT_GO_LINE;
    return f->item.message[0] && f->item.kind == known->kind && f->item.process == known->process &&
           !log_sounds_wrong(known->message) && (may_be_log || log_sounds_wrong(f->item.message));
}

/* What a Go test said around its subtests, of which one failed: it fails with that one, and says nothing of it. */
static bool is_around(const struct said_failure *found, size_t count, const struct said_failure *f)
{
    for (size_t i = 0; f->is_go && f->weight == WEIGHT_GO_LINE && i < count; i++) {
        const struct said_failure *part = &found[i];
        if (part->is_go && part->item.process == f->item.process && failure_is_subtest(part->item.test, f->item.test))
            return true;
    }
    return false;
}

static uint32_t parent_of(const struct endings *n, uint32_t number)
{
    const struct store_process *p = store_process_find(n->process, n->count, number);
    return p && p->parent < number ? p->parent : 0;
}

/* Whether the last words of a process may be the message of a test that has none. */
static bool may_be_words_of(const struct said_failure *test, const struct failure_item *words, const struct endings *n)
{
    uint32_t above = parent_of(n, words->process);
    while (above && above != test->item.process)
        above = parent_of(n, above);
    return !test->is_of_munit && (!test->is_of_driver || above);
}

/* munit copies what a failed test wrote in its child. Only the copy has the test's name, and only the original has the
 * moment and the stack. Several tests may fail with the same words, so they are paired in their order. */
static void originals_name(struct said_failure *found, size_t count, const struct endings *n)
{
    for (struct said_failure *copy = found; copy < found + count; copy++) {
        for (struct said_failure *f = found; copy->is_of_munit && copy->weight && f < found + count; f++) {
            const bool is_alike = f->item.line == copy->item.line && text_is(f->item.message, copy->item.message);
            if (!is_alike || *f->item.test || !f->weight || parent_of(n, f->item.process) != copy->item.process)
                continue;
            text_copy(copy->item.test, f->item.test, sizeof f->item.test);
            f->item.is_in_test_fork = true;
            f->weight = copy->weight;
            copy->weight = 0;
        }
    }
}

int choose_items(struct failure *f, struct said_failure *found, size_t count, const struct endings *n)
{
    int weight[FAILURE_ITEMS];
    originals_name(found, count, n);
    for (size_t i = 0; i < count; i++) {
        if (is_around(found, count, &found[i]))
            found[i].weight = WEIGHT_AROUND;
    }
    for (size_t i = 0; i < count; i++)
        found[i].weight = weigh(&found[i], f, status_of(n, found[i].item.process));
    qsort(found, count, sizeof *found, choose_compare);
    for (size_t i = 0; i < count && found[i].weight; i++) {
        const struct failure_item *item = &found[i].item;
        struct failure_item *same = find_same(f, item, n);
        bool is_weak = found[i].weight < WEIGHT_TESTS && !item->test[0];
        if (same && item->test[0] && found[i].weight == weight[same - f->item] && is_better(same, &found[i])) {
            struct failure_item before = *same;
            *same = *item;
            fill(same, &before);
        } else if (same) {
            fill(same, item);
        } else if (f->items && is_weak) { /* other last words are no other failures */
            /* Of a log's last line. What was caught before a fatal one is another matter. */
            bool has_stack = !f->item[0].test[0] && found[i].has_frames && item->process == f->item[0].process &&
                             (f->item[0].kind != FAILURE_LOG || found[i].order > found[0].order);
            bool has_words = f->item[0].message[0] || found[0].is_begun; /* what was said before it is not about it */
            if ((!has_words && may_be_words_of(&found[0], item, n)) || has_stack)
                fill(&f->item[0], item);
        } else if (f->items < FAILURE_ITEMS) {
            weight[f->items] = found[i].weight;
            f->item[f->items++] = *item;
        } else {
            f->more++;
        }
    }
    return f->items ? weight[0] : 0;
}
