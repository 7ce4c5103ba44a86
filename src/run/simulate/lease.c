/* Leases: what comes with an answer, and what became of it. */
#include "simulate/answer.h"
#include "simulate/files.h"
#include "simulate/jvm.h"
#include "simulate/lease.h"
#include "simulate/machine.h"
#include "simulate/pipe.h"
#include "simulate/ready.h"
#include "simulate/socket.h"
#include "simulate/tree.h"
#include "simulate/waits.h"

#include <inttypes.h>
#include <string.h>
#include <sys/epoll.h>

#include "trace/calls.h"
#include "trace/numbers.h"
#include "util/search.h"

/* ---- what it is likely to ask about ---- */

static void want(struct task *t, int64_t fd, int64_t set, uint32_t use)
{
    for (uint32_t i = 0; i < LEASE_FILES; i++) {
        struct lease_want *w = &t->want[i];
        if (w->use && w->fd == (int32_t)fd && w->set == (int32_t)set) {
            w->use |= use;
            return;
        }
    }
    t->want[t->wants++ % LEASE_FILES] = (struct lease_want){(int32_t)fd, (int32_t)set, use};
}

/* What was asked about once is asked about again. */
static void want_again(struct task *t)
{
    const int64_t *a = t->arg;
    switch (t->nr) {
    case SYS_read:
    case SYS_recvfrom: want(t, a[0], -1, LEASE_READ); break;
    case SYS_write:
    case SYS_writev:
    case SYS_sendto: want(t, a[0], -1, LEASE_WRITE); break;
    case SYS_accept:
    case SYS_accept4: want(t, a[0], -1, LEASE_ACCEPT); break;
    case SYS_epoll_ctl:
        if (a[1] == EPOLL_CTL_MOD)
            want(t, a[2], a[0], LEASE_WATCH);
        break;
    }
}

/* ---- what is known of it ---- */

/* Bytes and room are there once, by however many descriptors they can be reached: the first gets them, the others ask.
 */
static uint32_t use_left(const struct task *t, const struct lease *l, const struct file *f, uint32_t wanted)
{
    for (uint32_t i = 0; i < l->files && f->references > 1; i++)
        if (file_of(t, l->file[i].fd) == f)
            wanted &= ~l->file[i].use;
    return wanted;
}

/* Faults aim at a workload's lines and at writes to files. A leased write takes no time under the setting `files`, so
 * this must not depend on the model, which a stored plan lacks, and must not apply to runs without a workload. */
static bool must_see_writes(const struct machine *m, const struct file *f, int32_t fd)
{
    return workload_output_applies(&m->workload) && (f->kind == &file_regular || workload_output_is_watched(fd));
}

static void file_lease(struct machine *m, const struct task *t, const struct lease_want *w, struct lease *l)
{
    struct file *f = file_of(t, w->fd);
    struct lease_file *to = &l->file[l->files];
    *to = (struct lease_file){.fd = w->fd, .set = w->set, .where = l->filled};
    if (!f)
        return;
    const uint32_t use = must_see_writes(m, f, w->fd) ? w->use & ~(uint32_t)LEASE_WRITE : w->use;
    if (w->use & LEASE_WATCH)
        to->use = set_has(file_of(t, w->set), f, w->fd) ? LEASE_WATCH : 0;
    else if (f->kind == &file_socket)
        socket_lease(m, f, use_left(t, l, f, use), to, l->text + l->filled, LEASE_TEXT / 2 - l->filled);
    else if (f->kind == &file_regular)
        tree_lease(m, t, f, use, to);
    else
        pipe_lease(f, use_left(t, l, f, w->use), to, l->text + l->filled, LEASE_TEXT / 2 - l->filled);
    l->filled += to->size;
    l->files += to->use != 0;
}

/* The number of the first event from here on that the plan wants something of. A question that is no call, such as the
 * first one of a resumed thread, leaves its number to the next call. */
static uint64_t plan_wants(const struct machine *m, const struct mail *mail)
{
    const uint64_t first = mail->event + (mail->nr >= 0);
    const size_t at = COUNT_BEFORE(i, m->steps,
                                   m->step[i]->process < mail->stream ||
                                       (m->step[i]->process == mail->stream && m->step[i]->event < first));
    if (m->afters) /* any event may be the one that another waits for */
        return 0;
    return at < m->steps && m->step[at]->process == mail->stream ? m->step[at]->event : UINT64_MAX;
}

/* Its next question may let a signal through that waits. A child of vfork(2) speaks for its parent's thread, and
 * ld.so's calls take no time: both ask. */
static bool has_lease(const struct task *t, const struct mail *mail)
{
    return !t->pending && !t->process->pending && !t->vfork_parent && mail->stream;
}

void lease_grant(struct machine *m, struct task *t)
{
    struct mail *mail = task_mail(m, t);
    struct lease *l = &m->box->lease[t->mail];
    want_again(t);
    l->calls = l->files = l->filled = 0;
    l->left = has_lease(t, mail) && m->burst < BURST_MOST ? (uint32_t)(BURST_MOST - m->burst) : 0;
    if (m->workload.is_broken || t->process->suspicion.is_close) /* The run may end at its next call. */
        l->left = 0;
    l->until = m->dues ? m->due[0].time : NEVER;
    l->event = plan_wants(m, mail);
    l->numbers = t->process->numbers.state;
    l->soonest = m->network.least;
    for (uint32_t i = 0; i < LEASE_FILES && l->left; i++)
        if (t->want[i].use)
            file_lease(m, t, &t->want[i], l);
    waits_grant(m, t);
    jvm_lease(m, t);
}

/* ---- what it did with that ---- */

bool lease_get(struct machine *m, void *to, int64_t address, size_t size)
{
    const struct lease_call *c = m->settled;
    const struct lease *l = &m->box->lease[m->asking->mail];
    const uint64_t at = (uint64_t)address - c->address;
    if (at > c->size || size > c->size - at || c->where > LEASE_TEXT || c->size > LEASE_TEXT - c->where)
        return false;
    memcpy(to, l->text + c->where + at, size);
    return true;
}

static void settle(struct machine *m, struct task *t, const struct lease_call *c)
{
    t->nr = c->nr;
    memcpy(t->arg, c->arg, sizeof t->arg);
    t->deadline = NEVER;
    t->begun = false;
    t->done = 0;
    t->steps = 0;
    m->answered++;
    m->burst++;
    m->box->now = c->now + MAILBOX_CALL_COST;
    m->settled = c;
    const long result = answer(m, t);
    m->settled = NULL;
    if (result == c->result || m->failure.exit_code)
        return;
    const struct call_info *info = call_info(c->nr);
    error_set(&m->failure, DRD_EXIT_CANNOT,
              "bug in DRD: %s returned %" PRId64 " in the process, and %ld in the simulator", info ? info->name : "?",
              c->result, result);
}

void lease_settle(struct machine *m, struct task *t)
{
    struct lease *l = &m->box->lease[t->mail];
    const uint64_t now = m->box->now;
    jvm_note_reads(m, t);
    waits_settle(m, t);
    if (!l->calls)
        return;
    m->is_alone = false;
    for (uint32_t i = 0; i < l->calls && i < LEASE_CALLS; i++)
        settle(m, t, &l->call[i]);
    l->calls = 0;
    m->box->now = now;
}
