/* Some failures take more than a message and a line to describe: a data race has two accesses, a leak check lists
 * goroutines, and a Rust test can have several panics. */
#include "failure/internal.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "failure/frames.h"
#include "util/alloc.h"
#include "util/search.h"
#include "util/text.h"

/* ---- data races: Go's race detector and ThreadSanitizer write the same report ---- */

static void place_set(struct failure_place *place, const struct match *m)
{
    found_text(place->file, sizeof place->file, m->file.at, m->file.length);
    found_text(place->function, sizeof place->function, m->function.at ? m->function.at : "", m->function.length);
    place->line = m->line;
}

/* "Previous write at 0xc000012345 by goroutine 7:", "Read of size 4 at 0x7b04 by thread T1 (mutexes: write M0):" */
static bool access_read(struct failure_access *access, const char *line)
{
    static const char *const patterns[] = {
        "~{%A} of size %N at 0x%W by %T (%A):", "~{%A} of size %N at 0x%W by %T:", "~{%A} at 0x%W by %T:"};
    struct match m;
    for (size_t i = 0; i < sizeof patterns / sizeof *patterns; i++) {
        if (!match_line(patterns[i], line, &m))
            continue;
        const size_t skipped = strncmp(m.message.at, "Previous ", 9) ? 0 : 9;
        found_text(access->what, sizeof access->what, m.message.at + skipped, m.message.length - skipped);
        access->what[0] = (char)tolower((unsigned char)access->what[0]);
        found_text(access->who, sizeof access->who, m.test.at, m.test.length);
        return true;
    }
    return false;
}

/* "Goroutine 7 (finished) created at:", "Thread T1 (tid=12, running) created by main thread at:" */
static struct failure_place *start_read(struct failure_race *race, const char *line)
{
    line += strspn(line, " ");
    for (size_t i = 0; i < 2 && strstr(line, " created "); i++) {
        const size_t length = strlen(race->access[i].who);
        if (length && !strncasecmp(line, race->access[i].who, length) && line[length] == ' ')
            return &race->access[i].started;
    }
    return NULL;
}

/* Each stack gives its first frame that is the program's own, or else its innermost frame. */
static void race_continue(struct voice *v, const char *line)
{
    struct failure_race *race = v->race;
    struct match m;
    if (frame_read(line, v->previous, &m)) {
        const bool is_own = !frame_is_library(v->owners, m.file, m.function);
        if (v->race_place && (is_own || !v->race_place->line))
            place_set(v->race_place, &m);
        if (is_own)
            v->race_place = NULL;
        return;
    }

    struct failure_access *next = *race->access[0].who ? &race->access[1] : &race->access[0];
    if (strstr(line, "=========="))
        v->race = NULL;
    else if (!*next->who && access_read(next, line))
        v->race_place = &next->place;
    else if (!*line || line[strlen(line) - 1] == ':')
        v->race_place = start_read(race, line);
}

static void race_begin(struct said *w, struct voice *v)
{
    if (w->races == FAILURE_ITEMS)
        return;
    if (!w->race)
        w->race = xcalloc(FAILURE_ITEMS, sizeof *w->race);
    v->race = &w->race[w->races++];
    v->race_place = NULL;
    v->open->item.race = (unsigned)w->races;
}

/* ---- leaked goroutines: goleak, and the checks that projects write themselves ---- */

bool failure_names_leak(const char *text)
{
    static const char *const leaks[] = {"leak",      "unexpected goroutine", "too many goroutines", " left",
                                        "lingering", "still running",        "running after",       NULL};
    static const char *const others[] = {"created by ", "no leak", "no goroutine", "checking", "=== ", "--- ", NULL};
    const char *word = strcasestr(text, "goroutine");
    const bool is_word = word && (word == text || !isalnum((unsigned char)word[-1]));
    return is_word && text_mentions_any(text, leaks) && !text_mentions_any(text, others);
}

/* "goroutine 7 [chan receive]:", "[Goroutine 7 in state chan receive, with ..." */
static void leak_continue(struct failure_leak *leak, const char *line)
{
    const char *word = strcasestr(line, "goroutine ");
    if (!word)
        return;

    char *rest;
    const uint64_t id = strtoull(word + strlen("goroutine "), &rest, 10);
    const bool is_heading = id && (!strncmp(rest, " [", 2) || !strncmp(rest, " in state ", 10));
    const bool is_repeated = leak->goroutines && leak->goroutine[leak->goroutines - 1] == id;
    if (is_heading && !is_repeated && leak->goroutines < FAILURE_GOROUTINES)
        leak->goroutine[leak->goroutines++] = id;
}

static void leak_begin(struct said *w, struct voice *v, const char *line)
{
    if (!w->leak)
        w->leak = xcalloc(FAILURE_ITEMS, sizeof *w->leak);
    if (w->leaks == FAILURE_ITEMS)
        return;

    v->leak = &w->leak[w->leaks++];
    v->leak->item = (struct failure_item){.kind = FAILURE_RUNNER, .process = w->from.process, .event = w->from.event};
    found_text(v->leak->item.message, sizeof v->leak->item.message, line, strlen(line));
}

/* ---- Rust's panics ---- */

/* "thread 'main' (4711) panicked at src/log.rs:12:5:" */
static void panic_begin(struct said_failure *f, const char *line)
{
    static const char *const patterns[] = {
        "~thread '%T' panicked at '%A', %F:%L:%N",
        "~thread '%T' panicked at %F:%L:%N:", "~thread '%T' (%N) panicked at %F:%L:%N:"};
    struct match m;
    for (size_t i = 0; i < sizeof patterns / sizeof *patterns; i++) {
        if (!match_line(patterns[i], line, &m))
            continue;
        const char *rest = m.test.at + m.test.length;
        f->tid = strncmp(rest, "' (", 3) ? 0 : (uint32_t)strtoul(rest + 3, NULL, 10);
        found_text(f->thread, sizeof f->thread, m.test.at, m.test.length);
        place_set(&f->raised, &m);
        return;
    }
}

static int by_order(const void *one, const void *other)
{
    const struct said_failure *a = one;
    const struct said_failure *b = other;
    return NUMBER_ORDER(a->order, b->order);
}

static void panics_list(struct failure *f, struct said_failure *found, size_t count)
{
    size_t panics = 0;
    for (size_t i = 0; i < count; i++)
        panics += found[i].raised.line != 0;
    f->panic = panics ? xcalloc(panics, sizeof *f->panic) : NULL;
    if (!f->panic)
        return;

    qsort(found, count, sizeof *found, by_order);
    for (struct said_failure *from = found; from < found + count; from++) {
        if (!from->raised.line)
            continue;
        struct failure_panic *panic = &f->panic[f->panics++];
        from->item.panic = (unsigned)f->panics;
        *panic = (struct failure_panic){.item = from->item, .tid = from->tid, .raised = from->raised};
        memcpy(panic->thread, from->thread, sizeof panic->thread);
        if (!panic->item.line) {
            memcpy(panic->item.file, from->raised.file, sizeof panic->item.file);
            panic->item.line = from->raised.line;
        }
    }
}

/* A panic in a library has no line of the program's own, so it has got the line of the test's next panic. */
static void panic_place_restore(struct failure *f, struct failure_item *item)
{
    struct failure_panic *panic = &f->panic[item->panic - 1];
    memcpy(panic->named.file, item->file, sizeof item->file);
    memcpy(panic->named.function, item->function, sizeof item->function);
    panic->named.line = item->line;

    memcpy(item->file, panic->item.file, sizeof item->file);
    memcpy(item->function, panic->item.function, sizeof item->function);
    item->line = panic->item.line;
}

const struct failure_panic *failure_next_panic(const struct failure *f, const struct failure_item *item,
                                               const struct failure_panic *after)
{
    for (size_t i = after ? (size_t)(after - f->panic) + 1 : 0; item->panic && i < f->panics; i++) {
        const struct failure_item *other = &f->panic[i].item;
        const bool is_of_test = !strcmp(other->test, item->test) || failure_same_test(other->test, item->test);
        if (i + 1 == item->panic || (other->process == item->process && is_of_test))
            return &f->panic[i];
    }
    return NULL;
}

bool failure_panic_is(const struct failure_panic *panic, uint32_t tid, const char *file, unsigned line)
{
    return (!panic->tid || panic->tid == tid) && panic->raised.line == line && !strcmp(panic->raised.file, file);
}

/* ---- all ---- */

void details_before(struct said *w, struct voice *v, const char *line)
{
    if (v->race)
        race_continue(v, line);
    if (v->leak && (strstr(line, "--- ") || strstr(line, "=== ")))
        v->leak = NULL;
    if (!v->leak && failure_names_leak(line))
        leak_begin(w, v, line);
    if (v->leak)
        leak_continue(v->leak, line);
}

void details_after(struct said *w, struct voice *v, const char *line)
{
    const bool has_begun = v->open && !v->told;
    if (has_begun && v->open->item.kind == FAILURE_SANITIZER && strcasestr(v->open->item.message, "data race"))
        race_begin(w, v);
    if (has_begun)
        own_check_place(v, line);
    if (has_begun && v->open->item.kind == FAILURE_PANIC)
        panic_begin(v->open, line);
    threads_see_heading(v, line);
    runtimes_see_node(w, v, line);
}

void details_choose(struct failure *f, struct said *w, const struct endings *n)
{
    size_t count;
    struct said_failure *found = said_failures(w, &count, &f->more);
    f->has_changed_words |= w->words.has_changed;
    f->thread = w->thread;
    f->threads = w->threads;
    w->thread = NULL;
    conduct_see_failures(n, found, count);
    deaths_see_failures(n, f, found, count);
    const bool has_death = f->crash.process || deaths_have_panic(n);
    if (!f->failed && !has_death && !n->has_workload && !n->is_live)
        return;

    panics_list(f, found, count);
    survived_drop_routine(w, found, count, n);
    const int weight = choose_items(f, found, count, n);
    go_line_list_further(f, w, found, count);
    steps_find(f, found, count, n);
    f->has_changed_choice = w->choice.demoted && (w->choice.demoted >= weight || w->choice.demoted >= WEIGHT_TESTS);
    for (size_t i = 0; i < f->items; i++)
        if (f->item[i].panic)
            panic_place_restore(f, &f->item[i]);

    f->race = w->race;
    f->leak = w->leak;
    f->races = w->races;
    f->leaks = w->leaks;
    w->race = NULL;
    w->leak = NULL;
}

/* A runner reports a crashed test without a place. It has run the test itself, or in a child. */
bool failure_crash_is_of_other_test(const struct failure *f, const struct store_process *crashed)
{
    if (!f->items || !*f->item[0].test || !f->item[0].line || f->item[0].kind != FAILURE_ASSERTION)
        return false;
    for (const struct failure_item *other = f->item + 1; other < f->item + f->items; other++) {
        const bool is_of_runner = other->process == crashed->number || other->process == crashed->parent;
        if (is_of_runner && *other->test && !other->line)
            return true;
    }
    return false;
}

const struct failure_race *failure_race(const struct failure *f, const struct failure_item *item)
{
    const struct failure_race *race = item && item->race && f->race ? &f->race[item->race - 1] : NULL;
    return race && *race->access[1].who ? race : NULL;
}
