#include "diff/setup.h"

#include <stdlib.h>

#include "replay/loaded.h"
#include "simulate/simulate.h"
#include "util/alloc.h"
#include "util/text.h"

/* A failing run loads code that a passing run does not need. So builds differ only if each has its own version of one
 * file. */
static enum diff_builds builds_compare(const struct loaded l[2], char *program[2])
{
    struct map only[2] = {0}; /* by role */
    bool is_open = l[0].is_partial || l[1].is_partial;
    for (int side = 0; side < 2; side++) {
        for (size_t i = 0; i < l[side].count && !program[0]; i++) {
            struct loaded_code *code = &l[side].code[i];
            if (map_get(&l[!side].digests, code->digest))
                continue;
            is_open |= text_ends(code->path, ".py"); /* The other run may have used the cache of another version. */
            if (!map_get(&only[side], code->role))
                map_put(&only[side], code->role, code);
            const struct loaded_code *other = code->role ? map_get(&only[!side], code->role) : NULL;
            if (other) {
                program[0] = xstrdup(other->path);
                program[1] = xstrdup(code->path);
            }
        }
    }
    is_open |= only[0].count && only[1].count;
    map_fini(&only[0]);
    map_fini(&only[1]);
    if (program[0])
        return DIFF_BUILDS_DIFFER;
    return is_open ? DIFF_BUILDS_UNKNOWN : DIFF_BUILDS_SAME;
}

static bool is_renamed(const struct map *a, const struct map *b)
{
    for (size_t i = 0; i < a->capacity; i++) {
        const char *other = a->slot[i].value ? map_get(b, a->slot[i].key) : NULL;
        if (other && !text_is(a->slot[i].value, other))
            return true;
    }
    return false;
}

static bool share_fact(const struct inputs_run run[2], const char *key)
{
    char a[TEXT_MAX], b[TEXT_MAX];
    return store_fact(run[0].run->store, key, a, sizeof a) && store_fact(run[1].run->store, key, b, sizeof b) &&
           text_is(a, b);
}

/* A run that resumes a recording has that recording's first process, with its pid and its time in nanoseconds. */
static bool share_recording(const struct inputs_run run[2])
{
    const bool has_resumed = store_fact(run[0].run->store, SIMULATE_RESUMED_FACT, NULL, 0) ||
                             store_fact(run[1].run->store, SIMULATE_RESUMED_FACT, NULL, 0);
    return has_resumed && run[0].run->processes && run[1].run->processes &&
           run[0].run->process->pid == run[1].run->process->pid &&
           run[0].run->process->start == run[1].run->process->start;
}

/* A stored time has nine decimals: "0.050000000" becomes "0.05". */
static char *zeros_trim(char *line)
{
    for (char *dot = line; (dot = strchr(dot, '.')); dot++) {
        const bool is_time = strspn(dot + 1, "0123456789") == 9;
        for (int last = 9; is_time && last > 1 && dot[last] == '0'; last--)
            memmove(dot + last, dot + last + 1, strlen(dot + last));
    }
    return line;
}

/* Lists the steps of `own` that `other` lacks. Faults and pauses come before settings such as `loops timed`. */
static void steps_find(struct diff_setup *s, int side, const struct plan *own, const struct plan *other)
{
    struct map known = {0};
    const bool has_one_seed = s->is_simulated[!side] && s->seed[0] == s->seed[1];
    size_t actions = 0;
    for (size_t i = 0; i < other->count + own->count; i++) {
        struct plan_step *step = i < other->count ? &other->step[i] : &own->step[i - other->count];
        char *line = plan_line(step);
        if (i < other->count)
            map_put(&known, map_text_key(line), step);
        const bool is_setting = plan_is_setting(step) && step->kind != PLAN_SLEEP;
        const bool is_lost_in_chance = is_setting && !plan_is_scheduling(step) && !has_one_seed;
        if (map_get(&known, map_text_key(line)) || is_lost_in_chance) {
            free(line);
            continue;
        }

        const size_t at = is_setting ? s->steps[side] : actions++;
        *ARRAY_ADD(s->step[side], s->steps[side]) = NULL;
        memmove(s->step[side] + at + 1, s->step[side] + at, (s->steps[side] - at - 1) * sizeof line);
        s->step[side][at] = zeros_trim(line);
        s->is_reseeded |=
            s->are_twins && (step->kind == PLAN_FRESH || step->kind == PLAN_SCHEDULE || step->kind == PLAN_RANDOM);
        s->are_twins &= !s->is_reseeded;
    }
    map_fini(&known);
}

void diff_setup_read(struct diff_setup *s, const struct inputs_run run[2])
{
    const bool resume_alike = share_fact(run, "follow_seed") && share_fact(run, SIMULATE_RESUMED_FACT);
    *s = (struct diff_setup){.are_twins = share_fact(run, "seed") || resume_alike};
    s->is_resumed = share_recording(run);
    struct loaded loaded[2];
    struct plan plan[2] = {0};
    for (int side = 0; side < 2; side++) {
        struct store *store = run[side].run->store;
        char seed[TEXT_MAX] = "";
        s->is_simulated[side] =
            store_fact(store, "seed", seed, sizeof seed) || store_fact(store, "follow_seed", seed, sizeof seed);
        s->seed[side] = strtoull(seed, NULL, 10);
        commit_of_run(store, s->commit[side]);
        loaded_read(&loaded[side], run_of(store, NULL));

        /* One model draws other faults as soon as the runs diverge. Those are an effect, and no part of the set-up. */
        char *text = store_fact_text(store, share_fact(run, SIMULATE_MODEL_FACT) ? SIMULATE_GIVEN_FACT : "plan");
        s->are_twins &= plan_read(&plan[side], text, &(struct drd_error){0});
        free(text);
    }

    s->is_renamed = s->are_twins && is_renamed(&loaded[0].names, &loaded[1].names);
    s->are_twins &= !s->is_renamed;
    s->builds = builds_compare(loaded, s->program);
    for (int side = 0; side < 2 && inputs_are_recorded(run); side++) /* A redacted run has lost its plan. */
        steps_find(s, side, &plan[side], &plan[!side]);
    for (int side = 0; side < 2; side++) {
        loaded_fini(&loaded[side]);
        plan_fini(&plan[side]);
    }
}

bool diff_setup_commits_differ(const struct diff_setup *s)
{
    return *s->commit[0] && *s->commit[1] && !text_is(s->commit[0], s->commit[1]);
}

void diff_setup_fini(struct diff_setup *s)
{
    for (int side = 0; side < 2; side++) {
        for (size_t i = 0; i < s->steps[side]; i++)
            free(s->step[side][i]);
        free(s->step[side]);
        free(s->program[side]);
    }
}
