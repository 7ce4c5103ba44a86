/* An exception that ended one thread. No event links it to a failure, so it is never the cause of one. */
#include "account/account.h"
#include "describe/beside.h"
#include "failure/threads.h"
#include "util/text.h"

#define MESSAGE_MOST 200 /* bytes: three rows */

/* The message of an assertion or a panic has no class in front. */
static const char *kind_words(enum failure_kind kind)
{
    if (kind == FAILURE_ASSERTION)
        return "a failed assertion: ";
    return kind == FAILURE_PANIC ? "a panic: " : "";
}

static void thread_text(const struct verdict *v, const struct failure_thread *t, bool names_place,
                        char out[DIAGNOSTIC_TEXT])
{
    const char *how = t->report == THREAD_LOGGED ? "just after it printed" : "with";
    const struct store_process *p = store_process_find(v->process, v->processes, t->item.process);
    char name[sizeof t->name + 16] = "a thread", place[128] = "", message[MESSAGE_MOST];
    if (*t->name)
        snprintf(name, sizeof name, "thread \"%s\"", t->name);
    if (names_place && t->item.line)
        snprintf(place, sizeof place, " (%.100s:%u)", text_base_name(t->item.file), t->item.line);
    text_copy(t->item.message, message, sizeof message);
    snprintf(out, DIAGNOSTIC_TEXT, "%s of %.60s ended %s %s%s%s", name, p->node, how, kind_words(t->item.kind), message,
             place);
}

void threads_aside(struct diagnostic *d, const struct verdict *v)
{
    const struct account *a = v->account;
    const size_t in_title = claims_cause_kind(&v->claims) == CLAIM_THREAD;
    for (size_t i = in_title; i < a->threads; i++) {
        char text[DIAGNOSTIC_TEXT];
        thread_text(v, a->thread[i], true, text);
        diagnostic_note(d, NOTE_ENDED, "%s", text);
    }
}

static void thread_screen(struct diagnostic *d, const struct explanation *x, const struct claim *claim)
{
    (void)claim;
    const struct failure_thread *t = x->account->thread[0];
    const struct replay_frame place = replay_frame_at(t->item.function, t->item.file, t->item.line);
    char text[DIAGNOSTIC_TEXT];
    thread_text(x->verdict, t, false, text);
    d->is_warning = true;
    d->stop_label = "stop at its message";
    diagnostic_title(d, CLAIM_SEEN, "%s", text);
    diagnostic_place(d, &place, NULL, "%s", "");
    diagnostic_note(d, NOTE_HARM, "The command did not fail, so DRD counts no failure.");
}

const struct describer thread_describer = {
    .screen = thread_screen,
    .fills_screen = true,
};
