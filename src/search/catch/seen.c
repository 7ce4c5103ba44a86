/* Every way in which a test has failed, whatever became of it in the ranking. */
#include "catch/catch.h"

#include "catch/target.h"
#include "util/alloc.h"
#include "util/text.h"

/* One check may have many messages, so a message tells failures apart only if they have no line. */
static bool is_same(const struct catch_seen *a, const struct catch_seen *b)
{
    if (*a->place || *b->place)
        return text_is(text_base_name(a->place), text_base_name(b->place));
    return text_is(a->text, b->text);
}

static void seen_add(struct catch_seen_list *all, const struct catch_seen *more)
{
    for (struct catch_seen *seen = all->item; seen < all->item + all->count; seen++) {
        if (is_same(seen, more)) {
            seen->has_lines |= more->has_lines;
            return;
        }
    }
    *ARRAY_ADD(all->item, all->count) = *more;
}

static struct catch_seen seen_of(const char *place, const char *text)
{
    struct catch_seen seen = {0};
    text_copy(place, seen.place, sizeof seen.place);
    text_copy(*text ? text : "it printed no reason", seen.text, sizeof seen.text);
    return seen;
}

struct catch_seen catch_seen_of_symptom(const struct symptom *s)
{
    return seen_of(s->place, s->text);
}

struct catch_seen catch_seen_of(const struct catch_failure *f)
{
    if (*f->symptom.text && !f->has_passed)
        return catch_seen_of_symptom(&f->symptom);
    return seen_of(*f->symptom.place ? f->symptom.place : f->result.place,
                   *f->result.message ? f->result.message : f->result.title);
}

static void tally_add(struct catch_seen_list *all, const struct tally *failed)
{
    for (const struct tally_kind *k = failed->kind; k < failed->kind + failed->kinds; k++) {
        const struct catch_seen seen = catch_seen_of_symptom(&k->symptom);
        seen_add(all, &seen);
    }
}

struct catch_seen_list catch_seen_list(const struct catch *c, size_t test)
{
    const struct catch_test *t = &c->test[test];
    struct catch_seen_list all = {0};
    for (const struct catch_failure *f = c->failure; f < c->failure + c->failures; f++) {
        if (f->test != test || f->is_warning)
            continue;
        struct catch_seen seen = catch_seen_of(f);
        seen.has_lines = f->stage == CATCH_DONE && catch_has_lines(c, f);
        seen_add(&all, &seen);
    }
    tally_add(&all, &t->natives.failed);
    if (t->target)
        tally_add(&all, &t->target->stress.failed);
    for (size_t i = 0; i < t->trials.failed.count; i++) {
        struct catch_seen seen = {0};
        batch_failure_split(t->trials.failed.name[i], seen.text, seen.place);
        seen_add(&all, &seen);
    }
    if (*t->unconfirmed)
        *ARRAY_ADD(all.item, all.count) = seen_of("", t->unconfirmed);
    return all;
}

void catch_seen_print(const struct catch_seen *seen, FILE *out)
{
    text_plain(seen->place, out);
    fputs(*seen->place ? ": " : "", out);
    text_plain(seen->text, out);
    fputc('\n', out);
}
