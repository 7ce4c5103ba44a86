/* System V memory and semaphores: sysvipc(7), shmget(2), shmctl(2), shmop(2), semget(2), semctl(2), semop(2). Message
 * queues are not here. */
#include "simulate/answer.h"
#include "simulate/machine.h"
#include "simulate/sysv.h"
#include "simulate/tree_internal.h"
#include "simulate/user.h"

#include <errno.h>
#include <stdlib.h>
#include <sys/ipc.h>
#include <sys/sem.h>
#include <sys/shm.h>

#include "trace/numbers.h"
#include "util/alloc.h"
#include "util/monotonic.h"

#define SEGMENT_MOST (1ull << 36)
#define SEMAPHORES_MOST 250 /* of a set: SEMMSL is larger, and the record of a call has room for these */
#define SEMAPHORE_TOP 32767
#define OPERATIONS_MOST 64

struct segment {
    struct segment *next;
    int id, key;
    uint32_t mode, creator, last;
    uint64_t size, users; /* mappings */
    struct inode *inode;
    bool is_removed;
    int64_t made, attached, detached;
};

/* One process has one segment mapped so often. */
struct attachment {
    struct attachment *next;
    const struct process *process;
    struct segment *segment;
    uint64_t count;
};

struct semaphores {
    struct semaphores *next;
    int id, key;
    uint32_t mode, count;
    int64_t made, used;
    struct {
        int value;
        uint32_t last;
    } at[];
};

/* What is taken back at the end of a process: SEM_UNDO. */
struct undo {
    struct undo *next;
    const struct process *process;
    int id, number, by;
};

struct sysv {
    struct segment *segments;
    struct attachment *attachments;
    struct semaphores *sets;
    struct undo *undos;
    int next_id;
};

static struct sysv *sysv_of(struct machine *m)
{
    if (!m->sysv)
        m->sysv = xcalloc(1, sizeof *m->sysv);
    return m->sysv;
}

static int64_t seconds(const struct machine *m)
{
    return (int64_t)(machine_day(m, m->root) / SECOND);
}

/* ---- memory ---- */

static struct segment *segment_find(struct sysv *v, int64_t id)
{
    struct segment *s = v->segments;
    while (s && s->id != (int)id)
        s = s->next;
    return s;
}

/* Removed, and the last that had it mapped is gone. */
static void segment_sweep(struct sysv *v)
{
    for (struct segment **at = &v->segments; *at;) {
        struct segment *s = *at;
        if (!s->is_removed || s->users) {
            at = &s->next;
            continue;
        }
        *at = s->next;
        inode_free(s->inode);
        free(s);
    }
}

static long segment_get(struct machine *m, const struct task *t)
{
    struct sysv *v = sysv_of(m);
    int key = (int)t->arg[0];
    uint64_t size = (uint64_t)t->arg[1];
    for (struct segment *s = v->segments; s; s = s->next) {
        if (key == IPC_PRIVATE || s->key != key || s->is_removed)
            continue;
        if (t->arg[2] & IPC_CREAT && t->arg[2] & IPC_EXCL)
            return -EEXIST;
        return size > s->size ? -EINVAL : s->id;
    }
    if (key != IPC_PRIVATE && !(t->arg[2] & IPC_CREAT))
        return -ENOENT;
    if (!size || size > SEGMENT_MOST)
        return -EINVAL;
    struct segment *s = xcalloc(1, sizeof *s);
    *s = (struct segment){.next = v->segments, .id = v->next_id++, .key = key, .mode = (uint32_t)t->arg[2] & 0777};
    s->size = size;
    s->creator = t->process->pid;
    s->made = seconds(m);
    s->inode = inode_create(m, 0100600);
    s->inode->links = 1;
    content_cut(m, s->inode, size);
    v->segments = s;
    return s->id;
}

static long segment_told(struct machine *m, struct task *t, const struct segment *s)
{
    struct shmid_ds told = {.shm_segsz = s->size, .shm_nattch = s->users};
    told.shm_perm.__key = s->key;
    told.shm_perm.mode = (unsigned short)(s->mode | (s->is_removed ? 01000 : 0)); /* SHM_DEST */
    told.shm_cpid = (pid_t)s->creator;
    told.shm_lpid = (pid_t)s->last;
    told.shm_ctime = s->made;
    told.shm_atime = s->attached;
    told.shm_dtime = s->detached;
    return user_put(m, t, t->arg[2], &told, sizeof told) ? 0 : -EFAULT;
}

static long segment_control(struct machine *m, struct task *t)
{
    struct segment *s = segment_find(sysv_of(m), t->arg[0]);
    struct shmid_ds given;
    if (!s)
        return -EINVAL;
    switch ((int)t->arg[1] & ~0x100) { /* IPC_64 */
    case IPC_STAT: return segment_told(m, t, s);
    case IPC_SET:
        if (!user_get(m, t, &given, t->arg[2], sizeof given))
            return -EFAULT;
        s->mode = given.shm_perm.mode & 0777;
        return 0;
    case IPC_RMID:
        s->is_removed = true;
        s->key = IPC_PRIVATE;
        segment_sweep(m->sysv);
        return 0;
    case SHM_LOCK:
    case SHM_UNLOCK: return 0;
    default: return -EINVAL;
    }
}

static struct attachment *attachment_of(struct sysv *v, const struct process *p, struct segment *s)
{
    struct attachment *a = v->attachments;
    while (a && (a->process != p || a->segment != s))
        a = a->next;
    if (a)
        return a;
    a = xcalloc(1, sizeof *a);
    *a = (struct attachment){.next = v->attachments, .process = p, .segment = s};
    return v->attachments = a;
}

/* The shim maps the memory itself: its length, and in the mail where it is. */
static long segment_attach(struct machine *m, struct task *t)
{
    struct mail *mail = task_mail(m, t);
    struct segment *s = segment_find(sysv_of(m), t->arg[0]);
    if (!s)
        return -EINVAL;
    long error = content_share(m, s->inode, mail->text, sizeof mail->text);
    if (error)
        return error;
    attachment_of(m->sysv, t->process, s)->count++;
    s->users++;
    s->last = t->process->pid;
    s->attached = seconds(m);
    return (long)s->size;
}

static void attachments_drop(struct machine *m, struct attachment *a, uint64_t count)
{
    count = count < a->count ? count : a->count;
    a->count -= count;
    a->segment->users -= count;
    a->segment->last = a->process->pid;
    a->segment->detached = seconds(m);
}

static long segment_detach(struct machine *m, struct task *t)
{
    struct segment *s = segment_find(sysv_of(m), t->arg[0]);
    if (!s)
        return -EINVAL;
    attachments_drop(m, attachment_of(m->sysv, t->process, s), 1);
    segment_sweep(m->sysv);
    return 0;
}

/* ---- semaphores ---- */

static struct semaphores *set_find(struct sysv *v, int64_t id)
{
    struct semaphores *s = v->sets;
    while (s && s->id != (int)id)
        s = s->next;
    return s;
}

static long set_get(struct machine *m, const struct task *t)
{
    struct sysv *v = sysv_of(m);
    int key = (int)t->arg[0], count = (int)t->arg[1];
    for (struct semaphores *s = v->sets; s; s = s->next) {
        if (key == IPC_PRIVATE || s->key != key)
            continue;
        if (t->arg[2] & IPC_CREAT && t->arg[2] & IPC_EXCL)
            return -EEXIST;
        return count > (int)s->count ? -EINVAL : s->id;
    }
    if (key != IPC_PRIVATE && !(t->arg[2] & IPC_CREAT))
        return -ENOENT;
    if (count < 1 || count > SEMAPHORES_MOST)
        return -EINVAL;
    struct semaphores *s = xcalloc(1, sizeof *s + (size_t)count * sizeof *s->at);
    s->next = v->sets;
    s->id = v->next_id++;
    s->key = key;
    s->mode = (uint32_t)t->arg[2] & 0777;
    s->count = (uint32_t)count;
    s->made = seconds(m);
    v->sets = s;
    return s->id;
}

static long set_told(struct machine *m, struct task *t, const struct semaphores *s)
{
    struct semid_ds told = {.sem_nsems = s->count, .sem_ctime = s->made, .sem_otime = s->used};
    told.sem_perm.__key = s->key;
    told.sem_perm.mode = (unsigned short)s->mode;
    return user_put(m, t, t->arg[3], &told, sizeof told) ? 0 : -EFAULT;
}

static long values_get(struct machine *m, struct task *t, const struct semaphores *s)
{
    unsigned short value[SEMAPHORES_MOST];
    for (uint32_t i = 0; i < s->count; i++)
        value[i] = (unsigned short)s->at[i].value;
    return user_put(m, t, t->arg[3], value, s->count * sizeof *value) ? 0 : -EFAULT;
}

static long values_set(struct machine *m, struct task *t, struct semaphores *s)
{
    unsigned short value[SEMAPHORES_MOST];
    if (!user_get(m, t, value, t->arg[3], s->count * sizeof *value))
        return -EFAULT;
    for (uint32_t i = 0; i < s->count; i++)
        if (value[i] > SEMAPHORE_TOP)
            return -ERANGE;
    for (uint32_t i = 0; i < s->count; i++)
        s->at[i].value = value[i];
    return 0;
}

static void set_remove(struct machine *m, struct semaphores *s)
{
    struct semaphores **at = &m->sysv->sets;
    while (*at != s)
        at = &(*at)->next;
    *at = s->next;
    free(s);
}

/* How many wait for this one to grow, or to be 0. */
static long waiting_count(const struct machine *m, const struct task *asks, bool for_zero)
{
    long count = 0;
    for (const struct task *t = m->tasks; t; t = t->next)
        if (t->state == TASK_WAITING && t->semaphore == asks->arg[1] + 1 && t->arg[0] == asks->arg[0] &&
            t->waits_for_zero == for_zero && (t->nr == SYS_semop || t->nr == SYS_semtimedop))
            count++;
    return count;
}

static long set_control(struct machine *m, struct task *t)
{
    struct semaphores *s = set_find(sysv_of(m), t->arg[0]);
    int command = (int)t->arg[2] & ~0x100; /* IPC_64 */
    if (!s)
        return -EINVAL;
    switch (command) {
    case IPC_STAT: return set_told(m, t, s);
    case IPC_SET: return 0;
    case IPC_RMID: set_remove(m, s); return 0;
    case GETALL: return values_get(m, t, s);
    case SETALL: return values_set(m, t, s);
    }
    if (t->arg[1] < 0 || t->arg[1] >= (int64_t)s->count)
        return -EINVAL;
    switch (command) {
    case GETVAL: return s->at[t->arg[1]].value;
    case GETPID: return s->at[t->arg[1]].last;
    case GETNCNT: return waiting_count(m, t, false);
    case GETZCNT: return waiting_count(m, t, true);
    case SETVAL:
        if ((int)t->arg[3] < 0 || (int)t->arg[3] > SEMAPHORE_TOP)
            return -ERANGE;
        s->at[t->arg[1]].value = (int)t->arg[3];
        return 0;
    default: return -EINVAL;
    }
}

/* All of them, or none: 0, -errno, or -EAGAIN with the one that it waits for. */
static long operations_try(struct task *t, struct semaphores *s, const struct sembuf *op, size_t count)
{
    int before[SEMAPHORES_MOST];
    long error = 0;
    for (uint32_t i = 0; i < s->count; i++)
        before[i] = s->at[i].value;
    for (size_t i = 0; i < count && !error; i++) {
        int value = s->at[op[i].sem_num].value + op[i].sem_op;
        bool waits = op[i].sem_op ? value < 0 : value != 0;
        error = waits ? -EAGAIN : value > SEMAPHORE_TOP ? -ERANGE : 0;
        if (error) {
            t->semaphore = op[i].sem_num + 1;
            t->waits_for_zero = !op[i].sem_op;
            t->may_wait = !(op[i].sem_flg & IPC_NOWAIT);
        } else {
            s->at[op[i].sem_num].value = value;
        }
    }
    for (uint32_t i = 0; i < s->count && error; i++)
        s->at[i].value = before[i];
    return error;
}

static void operations_done(struct machine *m, const struct task *t, struct semaphores *s, const struct sembuf *op,
                            size_t count)
{
    for (size_t i = 0; i < count; i++) {
        s->at[op[i].sem_num].last = t->process->pid;
        if (!(op[i].sem_flg & SEM_UNDO) || !op[i].sem_op)
            continue;
        struct undo *u = xcalloc(1, sizeof *u);
        *u = (struct undo){m->sysv->undos, t->process, s->id, op[i].sem_num, -op[i].sem_op};
        m->sysv->undos = u;
    }
    s->used = seconds(m);
}

static long operate(struct machine *m, struct task *t)
{
    struct semaphores *s = set_find(sysv_of(m), t->arg[0]);
    struct sembuf op[OPERATIONS_MOST];
    struct timespec limit;
    size_t count = (size_t)t->arg[2];
    bool has_limit = t->nr == SYS_semtimedop && t->arg[3];
    if (!s)
        return t->begun ? -EIDRM : -EINVAL;
    if (!count || count > OPERATIONS_MOST)
        return count ? -E2BIG : -EINVAL;
    if (!user_get(m, t, op, t->arg[1], count * sizeof *op) ||
        (has_limit && !user_get(m, t, &limit, t->arg[3], sizeof limit)))
        return -EFAULT;
    for (size_t i = 0; i < count; i++)
        if (op[i].sem_num >= s->count)
            return -EFBIG;
    long error = operations_try(t, s, op, count);
    if (!error)
        operations_done(m, t, s, op, count);
    if (error != -EAGAIN || !t->may_wait)
        return error;
    uint64_t after = has_limit ? timespec_ns(limit) : NEVER;
    return task_times_out(m, t, after) ? -EAGAIN : ANSWER_WAIT;
}

/* ---- processes ---- */

void sysv_fork(struct machine *m, const struct process *parent, const struct process *child)
{
    for (struct attachment *a = m->sysv ? m->sysv->attachments : NULL; a; a = a->next) {
        if (a->process != parent || !a->count)
            continue;
        attachment_of(m->sysv, child, a->segment)->count = a->count;
        a->segment->users += a->count;
    }
}

void sysv_exec(struct machine *m, const struct process *p)
{
    struct sysv *v = m->sysv;
    for (struct attachment **at = v ? &v->attachments : NULL; at && *at;) {
        struct attachment *a = *at;
        if (a->process == p)
            attachments_drop(m, a, a->count);
        if (a->count) {
            at = &a->next;
            continue;
        }
        *at = a->next;
        free(a);
    }
    if (v)
        segment_sweep(v);
}

void sysv_end(struct machine *m, const struct process *p)
{
    sysv_exec(m, p);
    for (struct undo **at = m->sysv ? &m->sysv->undos : NULL; at && *at;) {
        struct undo *u = *at;
        if (u->process != p) {
            at = &u->next;
            continue;
        }
        struct semaphores *s = set_find(m->sysv, u->id);
        int value = s ? s->at[u->number].value + u->by : 0;
        if (s)
            s->at[u->number].value = value < 0 ? 0 : value;
        *at = u->next;
        free(u);
    }
}

void sysv_fini(struct machine *m)
{
    struct sysv *v = m->sysv;
    if (!v)
        return;
    for (struct segment *s; (s = v->segments); free(s)) {
        v->segments = s->next;
        inode_free(s->inode);
    }
    for (struct attachment *a; (a = v->attachments); free(a))
        v->attachments = a->next;
    for (struct semaphores *s; (s = v->sets); free(s))
        v->sets = s->next;
    for (struct undo *u; (u = v->undos); free(u))
        v->undos = u->next;
    free(v);
    m->sysv = NULL;
}

long sysv_answer(struct machine *m, struct task *t, bool *mine)
{
    switch (t->nr) {
    case SYS_shmget: return segment_get(m, t);
    case SYS_shmctl: return segment_control(m, t);
    case SYS_shmdt: return segment_detach(m, t);
    case MAIL_SEGMENT: return segment_attach(m, t);
    case SYS_semget: return set_get(m, t);
    case SYS_semctl: return set_control(m, t);
    case SYS_semop:
    case SYS_semtimedop: return operate(m, t);
    default: return *mine = false, -ENOSYS;
    }
}
