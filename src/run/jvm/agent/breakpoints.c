/* The table of breakpoints. */
#include <string.h>

#include "jvm/agent/agent.h"

#define BREAKPOINTS_MOST 4096

/* A free element has no method. Elements do not move, since threads release the lock between two of them. */
static struct breakpoint breakpoints[BREAKPOINTS_MOST];
static size_t breakpoint_count;

static bool is_of(const struct breakpoint *b, jmethodID method)
{
    return method ? b->method == method : b->method != NULL;
}

bool breakpoint_next(jmethodID method, size_t *position, struct breakpoint *out)
{
    agent_lock();
    while (*position < breakpoint_count && !is_of(&breakpoints[*position], method))
        ++*position;
    const bool is_found = *position < breakpoint_count;
    if (is_found)
        *out = breakpoints[(*position)++];
    agent_unlock();
    return is_found;
}

/* A method keeps its id when its class is redefined. The id is invalid if the class was unloaded. */
void breakpoints_restore(jmethodID method)
{
    struct breakpoint b;
    for (size_t position = 0; breakpoint_next(method, &position, &b);) {
        const jvmtiError error = JVMTI(SetBreakpoint, b.method, 0);
        const bool is_lost = error && error != JVMTI_ERROR_DUPLICATE && error != JVMTI_ERROR_INVALID_METHODID;
        if (is_lost && b.library)
            library_abandon(b.library, b.place->line, "another agent removed the breakpoint of", b.place->method.name);
    }
}

bool method_fits(jmethodID method, const struct jvm_method *wanted)
{
    char *name, *signature;
    if (JVMTI(GetMethodName, method, &name, &signature, NULL))
        return false;

    const size_t parameters = signature_parameters(signature);
    const bool has_more = wanted->has_more_parameters && parameters > wanted->parameters;
    const bool fits = !strcmp(name, wanted->name) && (has_more || parameters == wanted->parameters);
    agent_release(name);
    agent_release(signature);
    return fits;
}

static bool is_bridge(jmethodID method)
{
    jint modifiers;
    return JVMTI(GetMethodModifiers, method, &modifiers) || modifiers & ACC_BRIDGE;
}

/* A trial may load the library again, and a breakpoint keeps its class loader in memory. So the breakpoints of earlier
 * trials are cleared, except in the first loader, to which a test may return. Returns whether the place had any. */
static bool outdated_clear(const struct jvm_place *place)
{
    bool has_any = false;
    for (struct breakpoint *b = breakpoints; b < breakpoints + breakpoint_count; b++) {
        if (!b->method || b->place != place)
            continue;
        has_any = true;
        if (b->is_of_first_loader || b->trial == agent_trial())
            continue;
        JVMTI(ClearBreakpoint, b->method, 0);
        b->method = NULL;
    }
    return has_any;
}

static bool breakpoint_add(const struct breakpoint *b)
{
    size_t position = 0;
    while (position < breakpoint_count && breakpoints[position].method)
        position++;
    if (position == BREAKPOINTS_MOST)
        return false;

    breakpoints[position] = *b;
    breakpoint_count += position == breakpoint_count;
    const jvmtiError error = JVMTI(SetBreakpoint, b->method, 0);
    return error == JVMTI_ERROR_NONE || error == JVMTI_ERROR_DUPLICATE;
}

void breakpoints_set(jclass class, struct library *l, const struct jvm_place *place)
{
    jint count = 0;
    jmethodID *methods = NULL;
    bool is_bound = false;
    JVMTI(GetClassMethods, class, &count, &methods);

    agent_lock();
    const bool is_first = !outdated_clear(place);
    for (jint i = 0; i < count; i++) {
        const struct breakpoint b = {methods[i], l, place, agent_trial(), is_first};
        if (!is_bridge(methods[i]) && method_fits(methods[i], &place->method))
            is_bound |= breakpoint_add(&b);
    }
    agent_unlock();
    agent_release(methods);

    if (l && !is_bound && !place->is_optional)
        library_abandon(l, place->line, "the class has no matching method named", place->method.name);
}
