/* Breakpoint instructions in the process's memory, and watchpoints in its debug registers. */
#include <string.h>

#include "tracer/tracee.h"
#include "util/alloc.h"
#include "util/search.h"

#define SITE_WAS_POINT 256 /* a use while the points are replaced */

static size_t sites_before(const struct tracer *t, uint64_t address)
{
    return COUNT_BEFORE(at, t->sites, t->site[at].address < address);
}

struct site *site_find(const struct tracer *t, uint64_t address)
{
    const size_t i = sites_before(t, address);
    return i < t->sites && t->site[i].address == address && t->site[i].is_planted ? &t->site[i] : NULL;
}

static bool is_in_memory(int memory, const struct site *site)
{
    uint8_t now[CPU_BREAKPOINT_BYTES];
    return pread(memory, now, sizeof now, (off_t)site->address) == sizeof now &&
           !memcmp(now, CPU_BREAKPOINT, sizeof now);
}

static void plant(struct tracer *t, struct site *site)
{
    site->is_planted = tracee_peek(t, site->address, site->original, sizeof site->original) &&
                       tracee_poke(t, site->address, CPU_BREAKPOINT, CPU_BREAKPOINT_BYTES);
}

/* The program may have unmapped or replaced that code meanwhile. */
static bool erase(int memory, const struct site *site)
{
    return site->is_planted && is_in_memory(memory, site) &&
           pwrite(memory, site->original, sizeof site->original, (off_t)site->address) > 0;
}

static void site_remove(struct tracer *t, size_t i)
{
    erase(t->memory, &t->site[i]);
    if (t->lifted == t->site[i].address)
        t->lifted = 0;
    memmove(&t->site[i], &t->site[i + 1], (--t->sites - i) * sizeof *t->site);
}

void site_use(struct tracer *t, uint64_t address, enum site_use use, bool is_used)
{
    const size_t i = sites_before(t, address);
    const bool exists = i < t->sites && t->site[i].address == address;
    if (!is_used) {
        if (exists && !(t->site[i].uses &= ~(unsigned)use))
            site_remove(t, i);
        return;
    }

    if (!exists) {
        ARRAY_GROW(t->site, t->sites + 1, t->site_room);
        memmove(&t->site[i + 1], &t->site[i], (t->sites++ - i) * sizeof *t->site);
        t->site[i] = (struct site){.address = address};
    }
    t->site[i].uses |= use;
    if (!t->site[i].is_planted)
        plant(t, &t->site[i]);
}

void site_lift_once(struct tracer *t, const struct site *site)
{
    if (t->lifted == site->address)
        return;
    sites_replant(t);
    tracee_poke(t, site->address, site->original, sizeof site->original);
    t->lifted = site->address;
}

void sites_replant(struct tracer *t)
{
    if (t->lifted)
        tracee_poke(t, t->lifted, CPU_BREAKPOINT, CPU_BREAKPOINT_BYTES);
    t->lifted = 0;
}

void sites_refresh(struct tracer *t)
{
    t->lifted = 0;
    for (size_t i = 0; i < t->sites; i++) {
        if (!t->site[i].is_planted || !is_in_memory(t->memory, &t->site[i]))
            plant(t, &t->site[i]);
    }
}

void sites_erase(const struct tracer *t, int memory)
{
    for (size_t i = 0; i < t->sites; i++)
        erase(memory, &t->site[i]);
}

void sites_hide(const struct tracer *t, uint64_t address, uint8_t *bytes, size_t size)
{
    size_t i = sites_before(t, address > CPU_BREAKPOINT_BYTES ? address - CPU_BREAKPOINT_BYTES : 0);
    for (; i < t->sites && t->site[i].address < address + size; i++) {
        for (size_t k = 0; k < CPU_BREAKPOINT_BYTES && t->site[i].is_planted; k++) {
            const uint64_t offset = t->site[i].address + k - address;
            if (offset < size && bytes[offset] == (uint8_t)CPU_BREAKPOINT[k])
                bytes[offset] = t->site[i].original[k];
        }
    }
}

/* ---- points ---- */

static void breakpoints_replace(struct tracer *t)
{
    for (size_t i = 0; i < t->sites; i++) {
        if (t->site[i].uses & SITE_POINT)
            t->site[i].uses ^= SITE_POINT | SITE_WAS_POINT;
    }
    for (size_t i = 0; i < t->armeds; i++) {
        if (t->armed[i].point.kind == TRACER_BREAK)
            site_use(t, t->armed[i].point.address, SITE_POINT, true);
    }
    for (size_t i = t->sites; i-- > 0;) {
        if (!(t->site[i].uses &= ~(unsigned)SITE_WAS_POINT))
            site_remove(t, i);
    }
}

static bool watch_add(struct tracer_point watch[TRACER_WATCHPOINTS], size_t *count, const struct tracer_point *point,
                      struct drd_error *e)
{
    const unsigned length = point->length;
    if (!length || length > 8 || length & (length - 1) || point->address % length)
        return error_set(e, DRD_EXIT_CANNOT, "a watchpoint must cover 1, 2, 4 or 8 aligned bytes");
    for (size_t i = 0; i < *count; i++) {
        if (point_equals(&watch[i], point))
            return true;
    }
    if (*count == TRACER_WATCHPOINTS)
        return error_set(e, DRD_EXIT_CANNOT, "the processor has only %d watchpoints", TRACER_WATCHPOINTS);
    watch[(*count)++] = *point;
    return true;
}

static bool watchpoints_replace(struct tracer *t, struct drd_error *e)
{
    struct tracer_point watch[TRACER_WATCHPOINTS] = {0};
    size_t count = 0;
    for (size_t i = 0; i < t->armeds; i++) {
        if (t->armed[i].point.kind != TRACER_BREAK && !watch_add(watch, &count, &t->armed[i].point, e))
            return false;
    }
    bool is_same = count == t->watches;
    for (size_t i = 0; i < count && is_same; i++)
        is_same = point_equals(&watch[i], &t->watch[i]);
    if (is_same)
        return true;

    /* Each thread has its own debug registers. It gets them when it is resumed. */
    tasks_halt(t);
    struct task *task = task_find(t, t->current);
    const bool works = !task || cpu_set_watchpoints(task->pid, watch, count);
    memcpy(t->watch, watch, sizeof watch);
    t->watches = works ? count : 0;
    t->watch_generation++;
    if (task)
        task->watch_generation = works ? t->watch_generation : UINT32_MAX;
    return works || error_set(e, DRD_EXIT_CANNOT, "cannot set a hardware watchpoint there on this machine");
}

bool points_arm(struct tracer *t, const struct tracer_point *points, size_t count, const struct tracer_point *extra,
                size_t extras, struct drd_error *e)
{
    ARRAY_GROW(t->armed, count + extras, t->armed_room);
    t->is_any_due = false;
    for (size_t i = 0; i < count + extras; i++) {
        const struct tracer_point *point = i < count ? &points[i] : &extra[i - count];
        if (i >= t->armeds || !point_equals(&t->armed[i].point, point))
            t->armed[i] = (struct armed){.point = *point};
        t->is_any_due |= t->armed[i].is_due;
    }
    t->armeds = count + extras;
    t->are_points_armed = false;

    breakpoints_replace(t);
    return watchpoints_replace(t, e);
}

bool points_collect(struct tracer *t, const struct task *task, bool is_in_shim)
{
    const unsigned triggered = t->watches ? cpu_take_watchpoints(task->pid) : 0;
    for (size_t k = 0; k < t->watches; k++) {
        /* The shim reads what the program passes to a call, as the kernel would. That is no access by the program. */
        if (!(triggered & 1u << k) || (is_in_shim && t->watch[k].kind == TRACER_ACCESS))
            continue;

        for (size_t i = 0; i < t->armeds; i++) {
            struct armed *a = &t->armed[i];
            if (!point_equals(&a->point, &t->watch[k]))
                continue;
            a->is_due = t->is_any_due = true;
            a->is_by_shim = is_in_shim;
            a->shim_event = tracee_events(t);
        }
    }
    return triggered != 0;
}

bool points_arrive(struct tracer *t, uint64_t pc, bool sees_breakpoints)
{
    bool is_any_hit = false;
    for (size_t i = 0; i < t->armeds; i++) {
        struct armed *a = &t->armed[i];
        a->is_hit = a->point.kind == TRACER_BREAK ? sees_breakpoints && a->point.address == pc : a->is_due;
        a->is_due = false;
        is_any_hit |= a->is_hit;
    }
    t->is_any_due = false;
    return is_any_hit;
}

void points_forget_due(struct tracer *t)
{
    for (size_t i = 0; i < t->armeds; i++)
        t->armed[i].is_due = false;
    t->is_any_due = false;
}
