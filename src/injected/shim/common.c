/* Memory that several processes of the run have mapped at the same time. One of them runs at a time, so that what the
 * others write there changes while this one waits, and at no other moment; when it goes on, what has changed is
 * recorded (TRACE_CONTENT). Which pages those are, common_pages.c knows.
 *
 * Nobody waits long for his turn: a process that computes for TURN ns without a call loses it, and goes on beside the
 * next. What it reads of the others from there on may be missing in the record. TRACE_COMMON says who it is. */
#include "shim/shim.h"

#include <linux/futex.h>
#include <sys/stat.h>

#include "shim/descriptors.h"

#define TURN 50000000         /* ns: on a busy machine the others do not run sooner than that */
#define TURN_SHORTEST 5000000 /* ns, where a process makes calls and waits for nothing */

bool common_any OFTEN;

static struct spool_common *entries(void)
{
    return stream.run->common;
}

/* ---- who has it mapped ---- */

/* One that nobody has mapped any more makes room where there is none. */
static uint32_t entry_find(uint64_t key)
{
    struct spool_common *all = entries();
    for (uint32_t i = 0; i < 2 * SPOOL_COMMON; i++) {
        uint32_t at = (uint32_t)((key >> 40) + i) % SPOOL_COMMON;
        uint64_t there = i < SPOOL_COMMON ? 0 : all[at].key;
        if (!at || (i >= SPOOL_COMMON && all[at].users))
            continue;
        if (__atomic_compare_exchange_n(&all[at].key, &there, key, false, __ATOMIC_SEQ_CST, __ATOMIC_SEQ_CST)) {
            __atomic_fetch_add(&all[at].generation, 1, __ATOMIC_SEQ_CST);
            return at;
        }
        if (there == key)
            return at;
    }
    return 0; /* none: what others write is missed */
}

/* Another mapping of the same object in this process; with `writes`: through which it can write. */
static const struct mapping *elsewhere(const struct mapping *m, bool writes)
{
    for (unsigned i = 0; i < mapping_count; i++) {
        const struct mapping *other = &mapping_table[i];
        if (other != m && other->common == m->common && (!writes || other->is_writable))
            return other;
    }
    return NULL;
}

/* This process has seen what it has changed itself. */
static void changes_known(uint32_t common, uint32_t before)
{
    for (unsigned i = 0; i < mapping_count; i++)
        if (mapping_table[i].common == common && mapping_table[i].changes == before)
            mapping_table[i].changes = before + 1;
}

/* So many processes more have it mapped, and so many more may write to it. */
static void entry_count(uint32_t common, int users, int writers, uint32_t process)
{
    struct spool_common *e = &entries()[common];
    if (!users && !writers)
        return;
    uint32_t before = __atomic_fetch_add(&e->users, (uint32_t)users, __ATOMIC_SEQ_CST);
    __atomic_fetch_add(&e->writers, (uint32_t)writers, __ATOMIC_SEQ_CST);
    if (users > 0) {
        e->latest[before % 2] = process;
        e->joined = before ? e->joined + 1 : 1;
    }
    changes_known(common, __atomic_fetch_add(&e->changes, 1, __ATOMIC_SEQ_CST));
    __atomic_fetch_add(&stream.run->common_changes, 1, __ATOMIC_SEQ_CST);
}

static uint64_t key_of(uint64_t device, uint64_t name)
{
    return (device * 31 + name + 1) * 0x9e3779b97f4a7c15u | 1;
}

static bool is_gone(uint32_t process)
{
    const struct spool_process *p = &stream.run->process[process], *own = &stream.run->process[stream.process];
    return p->pid && p->pid_namespace == own->pid_namespace && RAW(SYS_kill, p->pid, 0) == -ESRCH;
}

/* Who was killed has not said that it is a user no more. One that is started again would take turns with it, and look
 * at all that it has mapped before each of them: etcd maps its database with 10 GB. */
static void users_killed(uint32_t common)
{
    struct spool_common *e = &entries()[common];
    uint32_t users = e->users;
    if (!users || users > 2 || e->joined != users)
        return;
    for (uint32_t i = 0; i < users; i++)
        if (!is_gone(e->latest[i]))
            return;
    if (__atomic_compare_exchange_n(&e->users, &users, 0, false, __ATOMIC_SEQ_CST, __ATOMIC_SEQ_CST))
        __atomic_store_n(&e->writers, 0, __ATOMIC_SEQ_CST);
}

void common_mapped(struct mapping *m)
{
    uint64_t name =
        m->inode ? m->inode : (uint64_t)stream.process << 32 | m->object; /* the latter: of memory without a file */
    m->common = entry_find(key_of(m->device, name));
    if (!m->common)
        return;
    const struct mapping *other = elsewhere(m, false);
    if (!other)
        users_killed(m->common);
    if (other) {
        m->known = other->known;
        m->changes = other->changes;
        m->is_told = other->is_told;
    } else {
        m->changes = entries()[m->common].changes;
    }
    entry_count(m->common, !other, m->is_writable && !elsewhere(m, true), stream.process);
    common_any = true;
    long_way_set(LONG_WAY_COMMON);
}

void common_unmapped(const struct mapping *m)
{
    if (m->common)
        entry_count(m->common, -!elsewhere(m, false), -(m->is_writable && !elsewhere(m, true)), stream.process);
}

/* All that this process has: a forked child has it as well, and a program that is executed has none of it. */
void common_users(int change, uint32_t process)
{
    for (unsigned i = 0; i < mapping_count && common_any; i++) {
        struct mapping *m = &mapping_table[i];
        bool is_first = m->common;
        for (unsigned k = 0; k < i; k++)
            is_first = is_first && mapping_table[k].common != m->common;
        if (!is_first)
            continue;
        entry_count(m->common, change, m->is_writable || elsewhere(m, true) ? change : 0, process);
        m->is_told = false;
    }
}

/* False where nobody else has the file of this descriptor mapped; true where that is to be found out, too. In the
 * simulated world it is not: the questions would take time of its clock. */
HOT bool common_may_be(int fd)
{
    uint32_t changes = __atomic_load_n(&stream.run->common_changes, __ATOMIC_RELAXED);
    const uint32_t *known = process_vfork_child ? NULL : descriptor_apart(fd);
    return changes && !simulated && !(known && *known == changes);
}

/* A call of this process has written to a file. Where others have that mapped, this process takes turns with them from
 * now on, as if it had mapped it, too: as a mapping of no length. */
HOT void common_written(int fd, uint64_t from, uint64_t length)
{
    uint32_t changes = __atomic_load_n(&stream.run->common_changes, __ATOMIC_RELAXED), common = 0;
    uint32_t *known = process_vfork_child ? NULL : descriptor_apart(fd);
    struct stat st;
    if (!program_call(SYS_fstat, fd, (long)&st, 0, 0) && S_ISREG(st.st_mode))
        for (uint32_t i = 1; i < SPOOL_COMMON && !common; i++)
            common = entries()[i].key == key_of(st.st_dev, st.st_ino) ? i : 0;
    const struct mapping none = {.common = common};
    const struct mapping *own = common ? elsewhere(&none, false) : NULL;
    if (!common || entries()[common].users <= (own ? 1u : 0u)) {
        if (known)
            *known = changes;
        return;
    }
    if (!own)
        mapped_writer_add(st.st_dev, st.st_ino);
    pages_publish_file(common, fd, from, length);
}

/* ---- what has changed ---- */

static bool has_waited; /* others may have had their turn */

static bool has_others(const struct mapping *m)
{
    const struct spool_common *e = &entries()[m->common];
    return m->common && e->users > 1 && e->writers;
}

/* Was it alone with it all the time? */
static bool is_alone(const struct mapping *m)
{
    return !has_others(m) && entries()[m->common].changes == m->changes;
}

/* What this process has written while nobody else could, its replay writes as well, and is not told of it. Before a
 * fork that holds for memory that it had alone, too. */
static void writes_publish(bool are_own, bool forks)
{
    uint32_t before = pages_clock();
    for (unsigned i = 0; i < mapping_count; i++) {
        struct mapping *m = &mapping_table[i];
        if (m->common && m->is_writable && (has_others(m) || forks))
            pages_publish(m, false);
    }
    for (unsigned i = 0; i < mapping_count; i++) {
        struct mapping *m = &mapping_table[i];
        if (m->common && ((are_own && m->known == before) || (forks && is_alone(m))))
            m->known = pages_clock();
    }
}

static void process_tell(struct mapping *m, bool is_told)
{
    const struct spool_common *e = &entries()[m->common];
    uint32_t other = e->latest[0] != stream.process ? e->latest[0] : e->latest[1];
    stream_put(TRACE_COMMON, 3, (int64_t)m->object, (int64_t)other, (int64_t)is_told);
}

void common_look(void)
{
    uint32_t now = pages_clock(), oldest = now;
    if (!has_waited && !simulated)
        return;
    has_waited = false;
    for (unsigned i = 0; i < mapping_count; i++) {
        struct mapping *m = &mapping_table[i];
        const struct spool_common *e = &entries()[m->common];
        bool was_there = m->common && e->writers && e->changes != m->changes; /* since the last look */
        m->is_looked_at = has_others(m) || was_there;
        if (!m->is_looked_at)
            continue;
        m->changes = e->changes;
        if (!m->is_told || (e->is_lost && !m->is_lost))
            process_tell(m, !e->is_lost);
        m->is_told = true;
        m->is_lost = e->is_lost;
        oldest = m->known < oldest ? m->known : oldest;
    }
    if (oldest < now)
        pages_tell(oldest);
    for (unsigned i = 0; i < mapping_count; i++)
        if (mapping_table[i].is_looked_at)
            mapping_table[i].known = now;
}

/* ---- turns ---- */

static bool is_common(void)
{
    static uint32_t changes;
    static bool is;
    uint32_t now = __atomic_load_n(&stream.run->common_changes, __ATOMIC_RELAXED);
    if (now == changes)
        return is;
    changes = now;
    is = false;
    for (unsigned i = 0; i < mapping_count; i++)
        is |= has_others(&mapping_table[i]);
    return is;
}

static bool waits_for_children;

static void leave(bool forks)
{
    struct spool_run *run = stream.run;
    uint32_t me = stream.process;
    bool is_mine = simulated || run->common_turn == me;
    /* A traced process takes no turns: loader/native.c. */
    const bool are_own = is_mine && !has_waited && !run->tracing && !waits_for_children;
    writes_publish(are_own, forks);
    has_waited = true;
    if (simulated || !is_mine ||
        !__atomic_compare_exchange_n(&run->common_turn, &me, 0, false, __ATOMIC_SEQ_CST, __ATOMIC_SEQ_CST))
        return;
    if (__atomic_load_n(&run->common_waits, __ATOMIC_SEQ_CST))
        RAW(SYS_futex, &run->common_turn, FUTEX_WAKE, 1, 0, 0, 0);
}

void common_leave(void)
{
    leave(false);
}

/* A child that was killed has told nothing of its last writes, and the kernel writes to futexes whose owner dies. */
void common_leave_to(const struct call *call)
{
    waits_for_children = call->nr == SYS_wait4 || call->nr == SYS_waitid;
    leave(false);
}

/* Who loses his turn goes on, and has not told what he wrote. */
static void writes_of_others_publish(void)
{
    for (unsigned i = 0; i < mapping_count; i++)
        if (has_others(&mapping_table[i]))
            pages_publish(&mapping_table[i], true);
}

static uint64_t turn_began;

void common_enter(void)
{
    static const struct timespec longest = {0, TURN};
    struct spool_run *run = stream.run;
    uint32_t me = stream.process, now = 0;
    if (simulated || !is_common())
        return;
    if (run->common_turn == me)
        return;
    has_waited = true; /* another thread may have gone on meanwhile, and looked */
    while (!__atomic_compare_exchange_n(&run->common_turn, &now, me, false, __ATOMIC_SEQ_CST, __ATOMIC_SEQ_CST) &&
           now != me) {
        __atomic_fetch_add(&run->common_waits, 1, __ATOMIC_SEQ_CST);
        bool is_late = RAW(SYS_futex, &run->common_turn, FUTEX_WAIT, now, &longest, 0, 0) == -ETIMEDOUT;
        __atomic_fetch_sub(&run->common_waits, 1, __ATOMIC_SEQ_CST);
        if (!is_late) /* else it is taken from whoever has it, who may be gone */
            now = 0;
    }
    turn_began = monotonic_now();
    if ((now && now != me) || run->tracing || waits_for_children)
        writes_of_others_publish();
    waits_for_children = false;
}

/* The child begins with all that its parent has, and knows. */
void common_forks(uint32_t child)
{
    leave(true);
    common_users(1, child);
    common_enter(); /* the child waits for its turn */
}

/* At each call: who has lost his turn takes another, and who has one lets those go first who wait for it. */
void common_turn(bool gives_way)
{
    struct spool_run *run = stream.run;
    if (simulated)
        common_leave();
    if (simulated || !is_common())
        return;
    bool is_mine = run->common_turn == stream.process;
    if (is_mine && !__atomic_load_n(&run->common_waits, __ATOMIC_RELAXED))
        return;
    if (is_mine && !gives_way && monotonic_now() - turn_began < TURN_SHORTEST)
        return;
    common_leave();
    for (int i = 0; i < 100 && is_mine && !__atomic_load_n(&run->common_turn, __ATOMIC_SEQ_CST) && run->common_waits;
         i++)
        RAW(SYS_sched_yield);
    common_enter();
}
