/* Collects what Go tests print. A test logs before it fails, after that, and while it cleans up. Its best line becomes
 * its item. t.Error does not end a test, so its further errors are kept beside that item. */
#include "failure/internal.h"

#include <string.h>

#include "failure/go_source.h"
#include "util/alloc.h"
#include "util/text.h"

#define FURTHER_MOST FOUND_MOST

static bool is_error(const struct said_failure *f)
{
    return f->is_go && f->weight == WEIGHT_GO_FAILURE;
}

bool go_line_is_doubtful(const struct said *w, const struct said_failure *f)
{
    return f->is_go && !is_error(f) && !w->go.is_old;
}

/* A check in a loop fails many times, with other values. */
static bool is_same_error(const struct failure_item *a, const struct failure_item *b)
{
    char one[PHRASE_MAX], other[PHRASE_MAX];
    if (a->line != b->line || a->process != b->process || !text_is(a->file, b->file) || !text_is(a->test, b->test))
        return false;
    phrase_make(NULL, 0, a->message, one, sizeof one);
    phrase_make(NULL, 0, b->message, other, sizeof other);
    return text_is(one, other);
}

static bool is_among(const struct failure_item *item, const struct failure_item *all, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        if (is_same_error(item, &all[i]))
            return true;
    }
    return false;
}

/* ---- while the output is read ---- */

/* Moves the open failure out of the contest for items. The previous one is complete now, so a repetition can go. */
static void further_keep(struct said *w, struct voice *v)
{
    struct said_go *go = &w->go;
    go->further = go->further ?: xmalloc(FURTHER_MOST * sizeof *go->further);
    bool is_repeated = false;
    for (size_t i = 0; i + 1 < go->furthers && !is_repeated; i++)
        is_repeated = is_same_error(&go->further[i].item, &go->further[go->furthers - 1].item);
    if (is_repeated || go->furthers == FURTHER_MOST)
        found_forget(w, &go->further[--go->furthers]);

    struct said_failure *kept = &go->further[go->furthers++];
    *kept = *v->open;
    found_forget(w, v->open);
    v->open = kept;
}

/* What is known of the test that speaks; NULL: nothing. */
static struct said_failure *find_before(struct said *w, const struct voice *v)
{
    const char *test = v->test[0] ? v->test : v->failed;
    for (size_t i = 0; *test && i < w->founds; i++) {
        struct said_failure *f = &w->found[i];
        if (f->weight && f->is_go && f->item.process == w->from.process && !strcmp(f->item.test, test))
            return f;
    }
    return NULL;
}

static struct go_rating line_rate(const struct go_line *l, const struct said_failure *before, struct log_line *log)
{
    return go_line_rate(l, before ? &(struct go_line){before->item.file, .line = before->item.line} : NULL, log);
}

static void line_take(struct said *w, struct voice *v, const struct go_line *l, struct match m)
{
    struct log_line log;
    struct said_failure *before = find_before(w, v);
    const struct go_rating rating = line_rate(l, before, &log);
    v->open = NULL; /* What follows continues this line, and not the previous one. */
    w->go.had_choice |= before != NULL;
    const bool is_best = !before || go_rating_replaces((struct go_rating){before->weight, before->telling}, rating);
    const bool is_further = !is_best && l->role == ROLE_FAILURE && !w->go.is_old;
    if (!rating.weight || !(is_best || is_further))
        return;

    if (before && is_best)
        found_forget(w, before);
    if (log.level != LOG_NONE)
        m.message = (struct match_text){log.message, strlen(log.message)};
    if (!found_begin(w, v, FAILURE_ASSERTION, rating.weight, &m))
        return;
    v->open->is_go = true;
    v->open->telling = rating.telling;
    if (is_further)
        further_keep(w, v);
}

void go_line_find(struct said *w, struct voice *v, const struct match *m)
{
    char text[LINES_LONGEST];
    found_text(text, sizeof text, m->message.at ?: "", m->message.length);
    found_text(v->go_heading.file, sizeof v->go_heading.file, m->file.at, m->file.length);
    v->go_heading.line = m->line;

    struct go_line l = {v->go_heading.file, m->line, text, ROLE_UNKNOWN};
    enum go_role former = ROLE_UNKNOWN;
    if (w->from.go) {
        l.role = go_source_role(w->from.go, &l);
        former = go_source_former_role(w->from.go, &l);
    }
    l.role = w->go.is_old ? former : go_line_role(&l);
    w->go.has_changed |= l.role != former;
    line_take(w, v, &l, *m);
}

void go_line_confirm(struct said *w, struct voice *v)
{
    if (w->go.is_old || (v->open && is_error(v->open)))
        return;
    w->go.has_changed = true;
    if (v->open) {
        v->open->weight = WEIGHT_GO_FAILURE;
        return;
    }
    const struct go_line l = {v->go_heading.file, v->go_heading.line, "", ROLE_FAILURE};
    line_take(w, v, &l, (struct match){.file = {l.file, strlen(l.file)}, .line = l.line});
}

/* ---- when the items are chosen ---- */

const struct failure_item *failure_first_of_test(const struct failure *f, const struct failure_item *other)
{
    const struct failure_item *related = NULL;
    for (const struct failure_item *item = f->item; *other->test && item < f->item + f->items; item++) {
        if (item->process != other->process)
            continue;
        if (text_is(item->test, other->test))
            return item;
        if (!related && (text_is_below(item->test, other->test) || text_is_below(other->test, item->test)))
            related = item;
    }
    return related;
}

static bool is_listed(const struct failure *f, const struct failure_item *item)
{
    return is_among(item, f->item, f->items) || is_among(item, f->further, f->furthers);
}

/* A test without an item has passed on a retry, or its output was only passed on by this process. */
static void further_list(struct failure *f, const struct failure_item *item)
{
    if (failure_first_of_test(f, item) && !is_listed(f, item))
        *ARRAY_ADD(f->further, f->furthers) = *item;
}

void go_line_list_further(struct failure *f, const struct said *w, const struct said_failure *found, size_t count)
{
    for (const struct said_failure *error = found; !w->go.is_old && error < found + count; error++) {
        if (!is_error(error))
            continue;
        further_list(f, &error->item); /* It may have lost to a timeout, a data race or a subtest. */
        for (const struct said_failure *later = error + 1; later < found + count; later++) {
            if (later->item.kind == FAILURE_PANIC && text_is(later->item.test, error->item.test))
                further_list(f, &later->item);
        }
    }
    for (size_t i = 0; i < w->go.furthers; i++)
        further_list(f, &w->go.further[i].item);
}

void go_line_list_mistaken(struct failure *f, const struct failure *old)
{
    for (const struct failure_item *item = old->item; item < old->item + old->items; item++) {
        if (failure_first_of_test(f, item) && !is_listed(f, item))
            *ARRAY_ADD(f->mistaken, f->mistakens) = *item;
    }
}
