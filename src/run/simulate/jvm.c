#include "simulate/jvm.h"

#include "simulate/futex.h"
#include "trace/numbers.h"
#include "util/text.h"

/* Encoding, copying and decoding a large message takes longer than a few syncs, and tests rely on that. */
#define SEND_NS_PER_BYTE 16

void jvm_note_open(struct process *p, const char *host)
{
    p->is_jvm |= host && text_ends(host, "/libjvm.so");
}

static bool is_timed(const struct machine *m, const struct task *t)
{
    return m->times_jvm && t && t->process->is_jvm;
}

bool jvm_asks(const struct machine *m)
{
    return is_timed(m, m->asking);
}

/* A write that a lease could answer must not make anything due. */
uint64_t jvm_send_time(const struct machine *m, size_t size)
{
    return size > LEASE_TEXT && jvm_asks(m) ? size * SEND_NS_PER_BYTE : 0;
}

void jvm_note_name(struct task *t, const char *name)
{
    t->is_compiler = text_starts(name, "C1 CompilerThre") || text_starts(name, "C2 CompilerThre");
}

/* A test's JVM compiles in the foreground. The compiler runs next, and then the thread that waits for it. Otherwise
 * other threads would run at each compilation, which they do neither natively nor in a warm JVM. */
void jvm_note_wake(const struct machine *m, struct task *woken)
{
    if (!jvm_asks(m))
        return;
    woken->goes_first = woken->is_compiler || m->asking->is_compiler;
    if (!woken->goes_first) {
        ticks_note_work(&woken->ticks);
        ticks_note_work(&m->asking->ticks);
    }
}

/* DRD's Java agent lets time pass with clock_nanosleep, and Java's own sleeps are futex waits. */
void jvm_note_call(struct task *t)
{
    if (t->nr != SYS_futex && t->nr != SYS_gettid && t->nr != SYS_clock_nanosleep && t->nr != MAIL_HOLD)
        ticks_note_work(&t->ticks);
}

/* Since its last answer, only clock reads and leased calls have taken time, unless it has ended a wait by itself. */
void jvm_note_reads(const struct machine *m, struct task *t)
{
    const struct mailbox *box = m->box;
    const uint64_t calls = (uint64_t)(box->lease[t->mail].calls + box->waits.instants) * MAILBOX_CALL_COST;
    if (is_timed(m, t) && t->resumed && !box->waits.sleeps)
        t->ticks.reads += (box->now - t->resumed - calls) / box->tick;
}

void jvm_lease(struct machine *m, struct task *t)
{
    t->resumed = m->box->now;
    struct lease_threads *threads = &m->box->threads;
    const bool has_waited_in_loop = t->spins_since || t->overdue; /* Only a question ends that state. */
    threads->tid = is_timed(m, t) && !has_waited_in_loop ? t->tid : 0;
    if (threads->tid)
        threads->waiters = futex_words(m, t->process, threads->word);
}
