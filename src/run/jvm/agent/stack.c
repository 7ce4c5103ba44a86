/* Reads the stack of the thread that is at a place. That stops no other thread. */
#include <stdio.h>
#include <string.h>

#include "jvm/agent/agent.h"

#define FRAMES_READ 8
#define FRAMES_DESCRIBED 4
#define FRAMES_SEARCHED 256

/* A thread's local storage points to one of these, once it is known. */
static const bool is_test_thread[2] = {false, true};

static int line_of(const jvmtiFrameInfo *frame)
{
    jint count;
    jvmtiLineNumberEntry *table;
    if (JVMTI(GetLineNumberTable, frame->method, &count, &table))
        return 0;

    jvmtiLineNumberEntry best = {.start_location = -1};
    for (jint i = 0; i < count; i++) {
        if (table[i].start_location <= frame->location && table[i].start_location > best.start_location)
            best = table[i];
    }
    agent_release(table);
    return best.line_number;
}

bool frame_describe(const jvmtiFrameInfo *frame, jclass class, char out[STACK_TEXT_MOST])
{
    char *signature = NULL, *method = NULL, *file = NULL;
    const int line = line_of(frame);
    const size_t used = strlen(out);
    bool is_described = line && !JVMTI(GetClassSignature, class, &signature, NULL) &&
                        !JVMTI(GetMethodName, frame->method, &method, NULL, NULL) &&
                        !JVMTI(GetSourceFileName, class, &file);
    if (is_described) {
        const int length = snprintf(out + used, STACK_TEXT_MOST - used, "%.*s.%s(%s:%d)\n",
                                    (int)(strlen(signature) - strlen("L;")), signature + 1, method, file, line);
        is_described = (size_t)length < STACK_TEXT_MOST - used;
    }
    if (!is_described)
        out[used] = '\0';
    for (char *slash = out + used; (slash = strchr(slash, '/')) != NULL;)
        *slash = '.';
    agent_release(signature);
    agent_release(method);
    agent_release(file);
    return is_described;
}

void stack_describe(struct hit *h, enum stack_start start)
{
    jvmtiFrameInfo frame[FRAMES_READ];
    jint count = 0;
    jclass own, class;
    if (JVMTI(GetStackTrace, NULL, start != STACK_AT_PLACE, FRAMES_READ, frame, &count) ||
        JVMTI(GetMethodDeclaringClass, h->method, &own))
        return;

    int described = 0;
    for (jint i = 0; i < count && described < FRAMES_DESCRIBED; i++) {
        jint modifiers;
        if (JVMTI(GetMethodDeclaringClass, frame[i].method, &class) ||
            JVMTI(GetMethodModifiers, frame[i].method, &modifiers))
            return;
        const bool is_skipped = start == STACK_AT_OTHER_CLASS && !described && JNI(h, IsSameObject, class, own);
        described += !is_skipped && !(modifiers & ACC_BRIDGE) && frame_describe(&frame[i], class, h->stack);
    }
}

static bool is_of_test_framework(struct hit *h, jmethodID method)
{
    static const char *const packages[] = {"Lorg/junit/", "Ljunit/", "Lorg/testng/"};
    jclass class;
    char *signature;
    if (JVMTI(GetMethodDeclaringClass, method, &class) || JVMTI(GetClassSignature, class, &signature, NULL))
        return false;

    bool is_found = false;
    for (size_t i = 0; i < sizeof packages / sizeof *packages; i++)
        is_found |= !strncmp(signature, packages[i], strlen(packages[i]));
    agent_release(signature);
    JNI(h, DeleteLocalRef, class);
    return is_found;
}

bool stack_is_of_test(struct hit *h)
{
    void *known = NULL;
    if (!JVMTI(GetThreadLocalStorage, NULL, &known) && known)
        return *(const bool *)known;

    jvmtiFrameInfo frame[FRAMES_SEARCHED];
    jint count = 0;
    bool is_found = false;
    JVMTI(GetStackTrace, NULL, 0, FRAMES_SEARCHED, frame, &count);
    for (jint i = 0; i < count && !is_found; i++)
        is_found = is_of_test_framework(h, frame[i].method);
    JVMTI(SetThreadLocalStorage, NULL, &is_test_thread[is_found]);
    return is_found;
}
