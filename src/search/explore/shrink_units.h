/* The faults of a plan in units. A unit is a fault with its repair, so no trial leaves a node down or partitioned that
 * the original run got back. */
#ifndef DRD_EXPLORE_SHRINK_UNITS_H
#define DRD_EXPLORE_SHRINK_UNITS_H

#include "simulate/plan.h"

#define UNITS_MOST 64 /* A set of units is a mask of bits. In a longer plan, the earliest faults share a unit. */

struct unit {
    size_t fault;  /* index of the step that does the harm: the damage if there is one, else the first step */
    size_t begins; /* index of the first step */
    size_t ends;   /* index of the last repair; `begins` if there is none */
};

struct units {
    struct plan plan;
    uint64_t *owners;             /* for each step, the units that need it. One `heal` may repair several cuts. */
    struct unit unit[UNITS_MOST]; /* in order of time */
    size_t count;
    bool has_delays; /* Unit 0 is not a fault, but all holds and sleeps. */
    bool is_merged;  /* There were more than UNITS_MOST. */
};

/* Faults that begin after `end` get no unit. */
void units_init(struct units *u, const struct plan *plan, uint64_t end);
void units_fini(struct units *u);
/* `steps` is u->plan, or a copy with other times or nodes. The result has the steps of these units, and all steps that
 * are neither faults nor delays. */
struct plan units_select(const struct units *u, const struct plan *steps, uint64_t kept);
/* The fault that does the harm, with all its nodes. The unit of the delays has none. */
struct fault units_describe(const struct units *u, size_t unit);
/* Turns a unit with damage into a plain kill and restart. */
void units_damage_drop(struct units *u, size_t unit);

static inline uint64_t unit_bit(size_t unit)
{
    return UINT64_C(1) << unit;
}

/* The units before this one, which may be UNITS_MOST. */
static inline uint64_t units_before(size_t unit)
{
    return unit < UNITS_MOST ? unit_bit(unit) - 1 : UINT64_MAX;
}

static inline uint64_t unit_from(const struct units *u, size_t unit)
{
    return u->has_delays && !unit ? 0 : u->plan.step[u->unit[unit].begins].at;
}

static inline uint64_t unit_until(const struct units *u, size_t unit)
{
    return u->has_delays && !unit ? 0 : u->plan.step[u->unit[unit].ends].at;
}

#endif
