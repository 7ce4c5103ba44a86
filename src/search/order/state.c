#include "order/state.h"

#include <stdlib.h>
#include <string.h>

#include "util/alloc.h"
#include "util/secret.h"
#include "util/secret_value.h"
#include "util/text.h"

#define SINGLES_MOST 24
#define VALUE_COLUMNS 48

struct change *changes_add(struct changes *all, enum order_state_kind kind, const char *name, const char *before,
                           const char *after)
{
    struct change *c = ARRAY_ADD(all->change, all->count);
    *c = (struct change){kind, xstrdup(name), before ? xstrdup(before) : NULL, after ? xstrdup(after) : NULL, 0};
    return c;
}

void changes_fini(struct changes *all)
{
    for (size_t i = 0; i < all->count; i++) {
        free(all->change[i].name);
        free(all->change[i].before);
        free(all->change[i].after);
    }
    free(all->change);
    *all = (struct changes){0};
}

/* ---- the result ---- */

/* A test may have set a variable to a secret that DRD's own environment lacks. */
static void secret_note(void *context, const struct secret *secret)
{
    (void)context;
    secret_remember(secret);
}

static char *value_masked(const struct inquiry *q, const struct change *c, const char *value)
{
    const char *dot = strrchr(c->name, '.');
    const size_t quote = value && (*value == '"' || *value == '\'') && strlen(value) > 1;
    char *variable = xasprintf("%s=%s", dot ? dot + 1 : c->name, value ? value + quote : "");
    secrets_find(variable, strlen(variable) - quote, false, secret_note, NULL);
    free(variable);
    char *masked = sandbox_path_shown(&q->sandbox, value ? value : "(unset)");
    secret_hide(masked, strlen(masked));
    char *shown = secret_value_shown(c->name, masked);
    free(masked);
    return shown;
}

static void value_set(const char *value, size_t skipped, char *out, size_t size)
{
    char *shown = text_visible(value + skipped, strlen(value + skipped), VALUE_COLUMNS);
    snprintf(out, size, "%s%s", skipped ? "..." : "", shown);
    free(shown);
}

/* Long values are shown from the word in which they begin to differ. */
static void state_set(const struct inquiry *q, const struct change *c, bool is_undone)
{
    struct order_state *s = &q->out->state;
    char *before = value_masked(q, c, c->before);
    char *after = value_masked(q, c, c->after);
    size_t same = 0;
    while (before[same] && before[same] == after[same])
        same++;
    same = same < VALUE_COLUMNS / 2 ? 0 : same;
    while (same && !strchr(" {[", before[same - 1]))
        same--;

    *s = (struct order_state){.kind = c->kind, .is_undone = is_undone};
    text_copy(c->name, s->name, sizeof s->name);
    value_set(before, same, s->before, sizeof s->before);
    value_set(after, same, s->after, sizeof s->after);
    if (!strcmp(s->before, s->after))
        *s->before = *s->after = '\0';
    free(before);
    free(after);
}

/* ---- experiments ---- */

/* The failure came in every run so far, but that may have been luck. */
static unsigned repeats_wanted(const struct inquiry *q)
{
    return inquiry_has_quick_runs(q) ? 6 : inquiry_has_cheap_runs(q) ? 2 : 1;
}

static bool proves(struct inquiry *q, const struct change *c, undo_function *undo, void *context)
{
    for (unsigned i = repeats_wanted(q); i > 0; i--)
        if (undo(context, c, 1) != ANSWER_PASSED)
            return false;
    state_set(q, c, true);
    return true;
}

bool state_prove_by_undoing(struct inquiry *q, const struct changes *all, undo_function *undo, void *context)
{
    if (!all->count)
        return false;
    if (undo(context, all->change, 1) == ANSWER_PASSED && proves(q, all->change, undo, context))
        return true;

    const struct change *part = all->change + 1;
    size_t count = all->count - 1;
    const enum answer answer = count ? undo(context, part, count) : ANSWER_FAILED;
    while (answer == ANSWER_PASSED && count > 1) {
        const size_t half = count / 2;
        const bool is_in_first = undo(context, part, half) == ANSWER_PASSED;
        part += is_in_first ? 0 : half;
        count = is_in_first ? half : count - half;
    }
    if (answer == ANSWER_FAILED)
        return false;
    if (answer == ANSWER_PASSED && undo(context, part, 1) == ANSWER_PASSED && proves(q, part, undo, context))
        return true;

    /* Undoing one of the harmless changes may break the program. */
    for (size_t i = 1; i < all->count && i < SINGLES_MOST && inquiry_seconds_left(q) > 0; i++)
        if (undo(context, &all->change[i], 1) == ANSWER_PASSED && proves(q, &all->change[i], undo, context))
            return true;
    return false;
}

bool state_prove_by_making(struct inquiry *q, const struct change *c, const struct attempt *alone)
{
    for (unsigned i = 0; i < 2; i++)
        if (inquiry_attempt(q, alone) != ANSWER_FAILED)
            return false;
    state_set(q, c, false);
    return true;
}

void state_find(struct inquiry *q)
{
    const struct order *o = q->out;
    const bool is_in_sequence = o->kind == ORDER_AFTER || o->kind == ORDER_REPEATED;
    if (!is_in_sequence || !o->is_minimal || o->with.failures < o->with.runs)
        return;
    if (q->test->is_go && state_find_in_go(q))
        return;
    if (q->group->kind == &group_pytest && state_find_in_python(q))
        return;
    state_find_in_files(q);
}
