/* A server that died without failing the run: the command passed, or had already failed. */
#include <sys/wait.h>

#include "account/account.h"
#include "describe/beside.h"
#include "util/text.h"

/* NULL if its runtime printed no reason. */
static const struct failure_item *words_of(const struct account *a)
{
    for (const struct failure_item *item = a->failure->item; item < a->failure->item + a->failure->items; item++) {
        if (item->process == a->death.process->number && item->kind != FAILURE_LAST_LINE)
            return item;
    }
    return NULL;
}

static void death_text(const struct account *a, char out[DIAGNOSTIC_TEXT])
{
    const struct account_death *death = &a->death;
    const struct failure_item *words = words_of(a);
    char how[TEXT_MAX];
    if (WIFSIGNALED(death->status))
        text_signal(WTERMSIG(death->status), how, sizeof how);
    else
        snprintf(how, sizeof how, "status %d", WEXITSTATUS(death->status));

    const char *when = a->failed ? " after the failure" : " in the cleanup";
    snprintf(out, DIAGNOSTIC_TEXT, "%.60s ended with %s%s%s%.400s", death->process->node, how,
             death->is_late ? when : "", words ? ": " : "", words ? words->message : "");
}

static void death_screen(struct diagnostic *d, const struct explanation *x, const struct claim *claim)
{
    (void)claim;
    const struct account *a = x->account;
    const struct failure_item *words = words_of(a);
    char text[DIAGNOSTIC_TEXT];
    death_text(a, text);
    d->is_warning = true;
    d->stop_label = "stop at its end";
    diagnostic_title(d, CLAIM_SEEN, "%s", text);
    if (words) {
        const struct replay_frame place = replay_frame_at(words->function, words->file, words->line);
        diagnostic_place(d, &place, NULL, "%s", "");
    }
    diagnostic_note(d, NOTE_HARM, "The command did not fail, so DRD counts no failure.");
    if (a->death.others)
        diagnostic_note(d, NOTE_DETAIL, "%zu more process%s died later: see drd show", a->death.others,
                        a->death.others == 1 ? "" : "es");
}

void death_aside(struct diagnostic *d, const struct verdict *v)
{
    char text[DIAGNOSTIC_TEXT];
    death_text(v->account, text);
    diagnostic_note(d, NOTE_ENDED, "%s", text);
}

const struct describer death_describer = {
    .screen = death_screen,
    .fills_screen = true,
};
