#include "printed/watch.h"

#include <assert.h>
#include <ctype.h>
#include <stdlib.h>

#include "store/watch_setting.h"
#include "util/alloc.h"
#include "util/interpreter.h"
#include "util/text.h"

#define LINE_START STATE_MARKER " {\"hook\""
#define STACK_KEY ", \"at\": \"" /* the last key of a line */
#define PROBLEMS_MOST 5
#define PROBLEM_BYTES 400

void watch_begin(struct watch *w, struct store *s)
{
    assert(w->steps.step && !w->guess);
    w->guess = watch_guess_create(!watch_setting_is_guess(s));
    w->stacks = json_object();
}

void watch_fini(struct watch *w)
{
    watch_guess_destroy(w->guess);
    json_decref(w->stacks);
    map_fini(&w->loaded);
    for (size_t i = 0; i < w->problems; i++)
        free(w->problem[i].text);
    free(w->problem);
}

static const char *name_of(const struct watch *w, uint32_t process)
{
    const struct store_process *own = store_process_find(w->process, w->processes, process);
    return own && own->node ? own->node : "a process";
}

/* All nodes run the same code, so they mostly have the same problems. */
static void problem_add(struct watch *w, uint32_t process, const char *text)
{
    char *copy = xstrndup(text, PROBLEM_BYTES);
    for (char *at = copy; *at; at++)
        *at = iscntrl((unsigned char)*at) ? ' ' : *at;

    bool is_wanted = w->problems < PROBLEMS_MOST;
    for (size_t i = 0; i < w->problems; i++)
        is_wanted &= !text_is(w->problem[i].text, copy);
    if (is_wanted)
        *ARRAY_ADD(w->problem, w->problems) = (struct hook_problem){process, copy};
    else
        free(copy);
}

static void line_survey(struct watch *w, uint32_t process, json_t *line)
{
    const char *problem = json_string_value(json_object_get(line, "problem"));
    map_put(&w->loaded, process, w);
    if (!line)
        problem_add(w, process, "it wrote a line that is too long or damaged, so DRD may have missed a change");
    else if (problem)
        problem_add(w, process, problem);
    else if (json_object_get(line, "node"))
        watch_guess_see(w->guess, process, line);
}

static void line_use(struct watch *w, const struct flow_at *at, const json_t *line)
{
    json_t *state = watch_guess_apply(w->guess, at->process, line, name_of(w, at->process));
    if (state)
        watch_steps_see(&w->steps, at, line, state);
}

/* Stacks are more than half of the lines' bytes, and a program has few different ones. So each is decoded only once. */
static json_t *line_load(struct watch *w, const char *text, size_t length)
{
    const char *key = memmem(text, length, STACK_KEY, strlen(STACK_KEY));
    if (!key)
        return state_json_load(text, length);

    char *bytes = xstrndup(key + strlen(STACK_KEY) - 1, length - (size_t)(key - text) - strlen(STACK_KEY));
    if (!json_object_get(w->stacks, bytes))
        json_object_set_new_nocheck(w->stacks, bytes, json_loads(bytes, JSON_DECODE_ANY, NULL));
    json_t *stack = json_object_get(w->stacks, bytes);
    free(bytes);
    if (!stack)
        return state_json_load(text, length);

    char *rest = xasprintf("%.*s}", (int)(key - text), text);
    json_t *line = state_json_load(rest, strlen(rest));
    json_object_set(line, "at", stack);
    free(rest);
    return line;
}

bool watch_see(struct watch *w, const struct output_line *out)
{
    if (!text_bytes_start(out->text, out->length, LINE_START))
        return false;
    if (out->is_read || (w->has_chosen && !w->has_nodes))
        return true;

    json_t *line = line_load(w, out->text + STATE_MARKER_LENGTH, out->length - STATE_MARKER_LENGTH);
    if (!w->has_chosen)
        line_survey(w, out->at.process, line);
    else if (json_object_get(line, "node"))
        line_use(w, &out->at, line);
    json_decref(line);
    return true;
}

void watch_reading_end(struct watch *w)
{
    if (w->has_chosen)
        watch_steps_finish(&w->steps);
    else
        w->has_nodes = watch_guess_finish(w->guess);
    w->has_chosen = true;
}

/* A forked child has its parent's hook. A process that was killed early, or that only started another program, may
 * not have come far enough. */
static bool lacks_hook(const struct watch *w, const struct store_process *p)
{
    if (!interpreter_is_watchable(p->exe) || p->forked || map_get(&w->loaded, p->number))
        return false;
    for (const struct store_process *other = w->process; other < w->process + w->processes; other++) {
        const bool is_successor = other->parent == p->number && other->same_pid;
        const bool is_other_life = text_is(other->node ?: "", p->node ?: "") && map_get(&w->loaded, other->number);
        if (is_successor || is_other_life)
            return false;
    }
    return true;
}

void watch_warnings_print(const struct watch *w, FILE *out)
{
    for (const struct hook_problem *p = w->problem; p < w->problem + w->problems; p++)
        fprintf(out, "--watch-state in %s: %s\n", name_of(w, p->process), p->text);

    if (w->has_nodes && watch_guess_has_idle_log(w->guess))
        fputs("--watch-state did not check the logs, because the guessed list stayed empty while nodes committed; "
              "write the lines log and entry in drd.probes\n",
              out);

    if (w->steps.has_twins)
        fputs("--watch-state saw two objects with the same id at the same time; let a test stop its old nodes, or "
              "correct the id in drd.probes\n",
              out);

    /* A client may have no hook. Once DRD has found nodes, only a named process can be a further node. */
    for (const struct store_process *p = w->process; p < w->process + w->processes; p++) {
        if ((w->has_nodes && store_process_is_helper(p)) || !lacks_hook(w, p))
            continue;
        const bool is_java = text_is(text_base_name(p->exe), "java");
        fprintf(out, "--watch-state could not load its hook into %s; %s\n", name_of(w, p->number),
                is_java ? "keep JAVA_TOOL_OPTIONS, and check with drd doctor that DRD was built with a JDK"
                        : "start Python without -S, -E and -I");
        return;
    }
}
