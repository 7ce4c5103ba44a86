/* What a process said last, where no grammar knows a better line. */
#include "failure/internal.h"
#include "log/words.h"

#include <ctype.h>

#define SHAPE_LETTERS 24
#define WRONG 1   /* what it adds to the weight of a last line that it sounds wrong ... */
#define NEWS 2    /* ... and that none like it came before */
#define RECENT 60 /* lines: text that is older is not the last word */

/* What is left of a line without numbers and names: lines of one kind have one shape. */
static uint64_t shape_of(const char *text)
{
    uint64_t hash = 14695981039346656037u;
    size_t letters = 0;
    for (; *text && letters < SHAPE_LETTERS; text++) {
        if (!isalpha((unsigned char)*text))
            continue;
        hash = (hash ^ (unsigned char)*text) * 1099511628211u;
        letters++;
    }
    return hash ^ hash >> 32;
}

/* A line is news if none like it came before: what ended a program is said once, what a node can live with again and
 * again. */
static bool is_news(struct said *w, uint64_t shape)
{
    uint64_t *word = &w->shapes[shape % SHAPES / 64], bit = UINT64_C(1) << shape % 64;
    bool is_first = !(*word & bit);
    *word |= bit;
    return is_first;
}

static void keep(struct said *w, struct last_line *l, const struct match *m)
{
    struct said_failure *f = &l->found;
    *f = (struct said_failure){.weight = 1, .time = w->from.time, .order = w->order, .from = &w->from};
    f->item.kind = FAILURE_LAST_LINE;
    f->is_log = l->is_log;
    f->item.process = w->from.process;
    f->item.event = w->from.event;
    found_message(f, m->message.at, m->message.length);
    if (m->file.at)
        found_place(&f->item, m);
}

static bool says_less(const struct last_line *a, const struct last_line *b)
{
    if (!a->found.weight || !b->found.weight)
        return a->found.weight < b->found.weight;
    return a->sounds_wrong != b->sounds_wrong ? b->sounds_wrong : a->found.order < b->found.order;
}

void last_add(struct said *w, int output, bool is_log, const struct match *m)
{
    bool has_letter = false;
    for (size_t i = 0; i < m->message.length && !has_letter; i++)
        has_letter = isalpha((unsigned char)m->message.at[i]) || (m->message.at[i] & 0x80);
    if (!has_letter)
        return;
    struct last_line *list = w->last[output == 1 ? 2 : is_log], *least = &list[1];
    const uint64_t shape = shape_of(m->message.at);
    w->order++;
    if (output == 2 || !is_log || !list[0].found.weight || list[0].is_log) {
        list[0].is_log = is_log;
        keep(w, &list[0], m);
    }
    for (size_t i = 1; i < LAST_LINES; i++) {
        if (list[i].shape == shape) /* it was no news, then */
            list[i].found.weight = 0;
        if (says_less(&list[i], least))
            least = &list[i];
    }
    if (!is_news(w, shape))
        return;
    least->is_log = is_log;
    keep(w, least, m);
    least->shape = shape;
    least->sounds_wrong = log_sounds_wrong(least->found.item.message);
}

/* Standard error says more than standard output, and text more than a log. Of a process what sounds wrong and was said
 * once says more than the very last line. */
static int weigh(const struct said *w, int which, const struct last_line *l, bool is_last)
{
    static const int base[] = {12, 8, 5};
    if (log_is_tally(l->found.item.message))
        return 1;
    bool is_recent = which == 1 || l->found.order + RECENT >= w->order;
    int weight = base[which] - (which == 2 && l->is_log ? 4 : 0);
    return weight + (is_recent ? NEWS * !is_last + WRONG * log_sounds_wrong(l->found.item.message) : -!is_last);
}

struct said_failure *last_choose(struct said *w)
{
    struct said_failure *best = NULL;
    for (int which = 0; which < 3; which++) {
        for (size_t i = 0; i < LAST_LINES; i++) {
            struct said_failure *f = &w->last[which][i].found;
            if (!f->weight)
                continue;
            f->weight = weigh(w, which, &w->last[which][i], i == 0);
            bool is_later = best && f->weight == best->weight && f->order > best->order;
            if (!best || f->weight > best->weight || is_later)
                best = f;
        }
    }
    return best;
}
