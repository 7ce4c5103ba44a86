/* A thread dump at a failed assertion. It runs no Java code, so it cannot block on the locks that it describes. */
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>

#include "jvm/agent/agent.h"
#include "trace/java.h"

#define DUMPS_MOST 8 /* A test that polls may catch thousands of failed assertions. */
#define FRAMES_MOST 16
#define SPARE_REFERENCES 64

struct threads {
    JNIEnv *jni;
    jthread *thread;
    jthread *holder; /* of the lock for which each waits; NULL: none */
    jint count;
};

/* A field of the object's class or of a superclass, or NULL. GetFieldID would throw if it is missing. */
static jfieldID field_find(JNIEnv *jni, jobject object, const char *wanted)
{
    jfieldID found = NULL;
    for (jclass class = (*jni)->GetObjectClass(jni, object); class && !found;
         class = (*jni)->GetSuperclass(jni, class)) {
        jint count = 0;
        jfieldID *field = NULL;
        JVMTI(GetClassFields, class, &count, &field);
        for (jint i = 0; i < count; i++) {
            char *name = NULL;
            if (!JVMTI(GetFieldName, class, field[i], &name, NULL, NULL) && !strcmp(name, wanted))
                found = field[i];
            agent_release(name);
        }
        agent_release(field);
    }
    return found;
}

static jobject object_field(JNIEnv *jni, jobject object, const char *name)
{
    jfieldID field = object ? field_find(jni, object, name) : NULL;
    return field ? (*jni)->GetObjectField(jni, object, field) : NULL;
}

static jthread holder_find(JNIEnv *jni, jthread thread)
{
    jint state = 0;
    jobject monitor = NULL;
    jvmtiMonitorUsage usage;
    JVMTI(GetThreadState, thread, &state);
    if (state & JVMTI_THREAD_STATE_PARKED)
        return object_field(jni, object_field(jni, thread, "parkBlocker"), "exclusiveOwnerThread");

    if (state & JVMTI_THREAD_STATE_BLOCKED_ON_MONITOR_ENTER)
        JVMTI(GetCurrentContendedMonitor, thread, &monitor);
    if (!monitor || JVMTI(GetObjectMonitorUsage, monitor, &usage))
        return NULL;
    agent_release(usage.waiters);
    agent_release(usage.notify_waiters);
    return usage.owner;
}

static const char *state_name(jint state)
{
    if (state & JVMTI_THREAD_STATE_BLOCKED_ON_MONITOR_ENTER)
        return "BLOCKED";
    if (state & JVMTI_THREAD_STATE_SLEEPING)
        return "TIMED_WAITING (sleeping)";
    if (state & JVMTI_THREAD_STATE_WAITING_WITH_TIMEOUT)
        return "TIMED_WAITING";
    return state & JVMTI_THREAD_STATE_WAITING ? "WAITING" : "RUNNABLE";
}

static void frames_write(jthread thread, FILE *out)
{
    jvmtiFrameInfo frame[FRAMES_MOST];
    jint count = 0;
    JVMTI(GetStackTrace, thread, 0, FRAMES_MOST, frame, &count);
    for (jint i = 0; i < count; i++) {
        char line[STACK_TEXT_MOST] = "";
        jclass class;
        if (!JVMTI(GetMethodDeclaringClass, frame[i].method, &class) && frame_describe(&frame[i], class, line))
            fprintf(out, "\tat %s", line);
    }
}

/* Objects have no addresses here, so a lock gets the number of the thread that waits for it. */
static void thread_write(const struct threads *all, jint number, FILE *out)
{
    JNIEnv *jni = all->jni;
    jthread thread = all->thread[number];
    jvmtiThreadInfo info;
    jint state = 0;
    jfieldID id = (*jni)->GetFieldID(jni, (*jni)->GetObjectClass(jni, thread), "tid", "J");
    if (!id || JVMTI(GetThreadInfo, thread, &info) || JVMTI(GetThreadState, thread, &state))
        return;

    fprintf(out, "\"%.*s\" #%ld\n", (int)strcspn(info.name, "\n\""), info.name,
            (long)(*jni)->GetLongField(jni, thread, id));
    fprintf(out, "   java.lang.Thread.State: %s\n", state_name(state));
    agent_release(info.name);
    frames_write(thread, out);
    if (all->holder[number])
        fprintf(out, "\t- waiting to lock <0x%x>\n", (unsigned)number + 1);
}

/* These lines come after the frames, since it is not known where the thread took its locks. */
static void held_locks_write(const struct threads *all, jint number, FILE *out)
{
    for (jint i = 0; i < all->count; i++) {
        if (all->holder[i] && (*all->jni)->IsSameObject(all->jni, all->holder[i], all->thread[number]))
            fprintf(out, "\t- <0x%x>\n", (unsigned)i + 1);
    }
}

static void dump_note(const struct threads *all)
{
    char *text = NULL;
    size_t length = 0;
    FILE *out = open_memstream(&text, &length);
    for (jint i = 0; out && i < all->count; i++) {
        thread_write(all, i, out);
        held_locks_write(all, i, out);
    }
    if (out && !fclose(out))
        prctl(JAVA_THROW_CALL, text, length, 0, 0);
    free(text);
}

void locks_note(JNIEnv *jni)
{
    static atomic_uint dumps;
    struct threads all = {.jni = jni};
    bool has_holder = false;
    if (dumps >= DUMPS_MOST || (*jni)->PushLocalFrame(jni, SPARE_REFERENCES))
        return;

    JVMTI(GetAllThreads, &all.count, &all.thread);
    all.holder = calloc((size_t)all.count + 1, sizeof(jthread));
    for (jint i = 0; all.holder && i < all.count; i++) {
        all.holder[i] = holder_find(jni, all.thread[i]);
        has_holder |= all.holder[i] != NULL;
    }
    if (has_holder) {
        dumps++;
        dump_note(&all);
    }
    free(all.holder);
    agent_release(all.thread);
    (*jni)->PopLocalFrame(jni, NULL);
}
