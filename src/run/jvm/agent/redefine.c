/* The JVM clears the breakpoints of a class that is redefined, as Mockito does with each class that it mocks. No event
 * reports that, so the breakpoints are set again when the call returns. Other threads may run before that, so they
 * report each method that they enter meanwhile. */
#include "jvm/agent/agent.h"

#define ARGUMENT_SLOT 1 /* after `this` */

static unsigned redefinitions; /* in progress */

static bool has_breakpoint(jclass class)
{
    jint count = 0;
    jmethodID *methods = NULL;
    bool is_found = false;
    JVMTI(GetClassMethods, class, &count, &methods);
    for (jint i = 0; i < count && !is_found; i++)
        is_found = breakpoint_next(methods[i], &(size_t){0}, &(struct breakpoint){0});
    agent_release(methods);
    return is_found;
}

/* An element is a Class for retransformClasses, and a ClassDefinition for redefineClasses. */
static bool element_has_breakpoint(struct hit *h, jobject element)
{
    jint status;
    const bool is_class = JVMTI(GetClassStatus, element, &status) == JVMTI_ERROR_NONE;
    return has_breakpoint(is_class ? element
                                   : value_call(h, element, "getDefinitionClass", "()Ljava/lang/Class;").object);
}

static bool argument_has_breakpoint(struct hit *h)
{
    jobject array = NULL;
    if (JVMTI(GetLocalObject, h->thread, 0, ARGUMENT_SLOT, &array))
        return true;

    bool is_found = false;
    const jsize length = array ? JNI(h, GetArrayLength, array) : 0;
    for (jsize i = 0; i < length && !is_found && JNI(h, PushLocalFrame, 16) == 0; i++) {
        jobject element = JNI(h, GetObjectArrayElement, array, i);
        is_found = element && element_has_breakpoint(h, element);
        JNI(h, PopLocalFrame, NULL);
    }
    return is_found;
}

/* These events make a thread slow, so the thread that runs the transformers is left out. */
static void entries_switch(struct hit *h, jvmtiEventMode mode)
{
    jint count = 0;
    jthread *threads = NULL;
    JVMTI(GetAllThreads, &count, &threads);
    for (jint i = 0; i < count; i++) {
        if (!JNI(h, IsSameObject, threads[i], h->thread))
            JVMTI(SetEventNotificationMode, mode, JVMTI_EVENT_METHOD_ENTRY, threads[i]);
        JNI(h, DeleteLocalRef, threads[i]);
    }
    agent_release(threads);
}

void redefinition_begin(JNIEnv *jni, jthread thread)
{
    struct hit h = {.jni = jni, .thread = thread};
    if (!argument_has_breakpoint(&h) || JVMTI(NotifyFramePop, thread, 0))
        return;

    agent_lock();
    redefinitions++;
    entries_switch(&h, JVMTI_ENABLE);
    agent_unlock();
}

void redefinition_end(JNIEnv *jni)
{
    breakpoints_restore(NULL);
    agent_lock();
    if (--redefinitions == 0)
        entries_switch(&(struct hit){.jni = jni}, JVMTI_DISABLE);
    agent_unlock();
}
