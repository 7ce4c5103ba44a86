/* Loads the probe files, and sets breakpoints on their places as classes are loaded. */
#include "jvm/agent/agent.h"

#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include <drd/drd.h>

#define BREAKPOINTS_MOST 4096
#define LOCAL_REFERENCES 256
#define ACC_BRIDGE 0x0040

#define SHIPPED(FILE) FILE(jraft) FILE(ratis)
#define INCLUDED(name)                                                                                                 \
    __asm__(".pushsection .rodata\nshipped_" #name ": .incbin \"jvm/shipped/" #name ".probes\"\n"                      \
            ".byte 0\n.popsection");                                                                                   \
    extern const char shipped_##name[] __attribute__((visibility("hidden")));
SHIPPED(INCLUDED)

#define ROW(name) {#name ".probes", shipped_##name},
static const struct {
    const char *name, *text;
} shipped[] = {SHIPPED(ROW)};

/* A test begins in these methods of JUnit 5, JUnit 4 and TestNG. */
static const struct jvm_place test_places[] = {
    {.class_signature = "Lorg/junit/jupiter/engine/descriptor/TestMethodTestDescriptor;", .method = "execute"},
    {.class_signature = "Lorg/junit/runner/notification/RunNotifier;", .method = "fireTestStarted"},
    {.class_signature = "Lorg/testng/internal/invokers/TestInvoker;", .method = "invokeMethod"},
};

static const struct jvm_place redefinition_places[] = {
    {.class_signature = "Lsun/instrument/InstrumentationImpl;", .method = "retransformClasses"},
    {.class_signature = "Lsun/instrument/InstrumentationImpl;", .method = "redefineClasses"},
};

struct breakpoint {
    jmethodID method;
    struct library *library; /* NULL: a test begins, or classes are redefined */
    const struct jvm_place *place;
};

jvmtiEnv *agent_jvmti;
static jrawMonitorID monitor;
static struct library libraries[sizeof shipped / sizeof *shipped];
static size_t library_count;
static struct breakpoint breakpoints[BREAKPOINTS_MOST];
static size_t breakpoint_count;

void agent_lock(void)
{
    JVMTI(RawMonitorEnter, monitor);
}

void agent_unlock(void)
{
    JVMTI(RawMonitorExit, monitor);
}

void agent_release(void *memory)
{
    JVMTI(Deallocate, memory);
}

void library_abandon(struct library *l, unsigned line, const char *problem, const char *name)
{
    if (__atomic_exchange_n(&l->is_abandoned, true, __ATOMIC_RELAXED))
        return;

    /* Threads run on while the JVM ends, but it answers no more questions. The file is not at fault then. */
    jvmtiPhase phase;
    if (JVMTI(GetPhase, &phase) || phase == JVMTI_PHASE_DEAD)
        return;
    dprintf(STDERR_FILENO, "drd: warning: %s:%u: %s %s; Raft is not checked from here on. Use --jvm-probes FILE\n",
            l->name, line, problem, name);
}

/* --- hits --- */

static bool is_called_by(jthread thread, const char *caller)
{
    jmethodID method;
    jlocation location;
    char *name;
    if (JVMTI(GetFrameLocation, thread, 1, &method, &location) || JVMTI(GetMethodName, method, &name, NULL, NULL))
        return false;

    const bool is_equal = !strcmp(name, caller);
    agent_release(name);
    return is_equal;
}

static bool is_redefinition(const struct breakpoint *b)
{
    return b->place == &redefinition_places[0] || b->place == &redefinition_places[1];
}

static void places_run(JNIEnv *jni, jthread thread, jmethodID method, bool is_return, bool has_thrown)
{
    const size_t count = __atomic_load_n(&breakpoint_count, __ATOMIC_ACQUIRE);
    for (const struct breakpoint *b = breakpoints; b < breakpoints + count; b++) {
        if (b->method != method || (b->place->caller && !is_called_by(thread, b->place->caller)))
            continue;

        struct hit h = {.jni = jni, .thread = thread, .method = method, .library = b->library};
        if (is_redefinition(b) && is_return) {
            redefinition_end(jni);
        } else if (is_redefinition(b)) {
            redefinition_begin(jni, thread);
        } else if (has_thrown) {
            return;
        } else if (!b->library) {
            statements_next_test();
        } else if (b->place->is_after && !is_return) {
            JVMTI(NotifyFramePop, thread, 0);
        } else if (b->place->is_after == is_return && JNI(&h, PushLocalFrame, LOCAL_REFERENCES) == 0) {
            statements_run(&h, b->place);
            JNI(&h, PopLocalFrame, NULL);
        }
    }
}

static void JNICALL on_breakpoint(jvmtiEnv *jvmti, JNIEnv *jni, jthread thread, jmethodID method, jlocation location)
{
    (void)jvmti, (void)location;
    places_run(jni, thread, method, false, false);
}

static void JNICALL on_return(jvmtiEnv *jvmti, JNIEnv *jni, jthread thread, jmethodID method, jboolean has_thrown)
{
    (void)jvmti;
    places_run(jni, thread, method, true, has_thrown);
}

/* This event comes before the breakpoint of the method's first instruction, and only during a redefinition. */
static void JNICALL on_entry(jvmtiEnv *jvmti, JNIEnv *jni, jthread thread, jmethodID method)
{
    (void)jvmti, (void)jni, (void)thread;
    breakpoints_restore(method);
}

/* --- classes --- */

static bool method_fits(jmethodID method, const struct library *l, const struct jvm_place *place)
{
    char *name, *signature;
    jint modifiers;
    if (JVMTI(GetMethodModifiers, method, &modifiers) || modifiers & ACC_BRIDGE ||
        JVMTI(GetMethodName, method, &name, &signature, NULL))
        return false;

    const size_t parameters = signature_parameters(signature);
    const bool has_more = place->has_more_parameters && parameters > place->parameters;
    const bool fits = !strcmp(name, place->method) && (!l || has_more || parameters == place->parameters);
    agent_release(name);
    agent_release(signature);
    return fits;
}

static bool breakpoint_add(jmethodID method, struct library *l, const struct jvm_place *place)
{
    agent_lock();
    const bool has_room = breakpoint_count < BREAKPOINTS_MOST;
    if (has_room) {
        breakpoints[breakpoint_count] = (struct breakpoint){method, l, place};
        __atomic_store_n(&breakpoint_count, breakpoint_count + 1, __ATOMIC_RELEASE);
    }
    agent_unlock();

    const jvmtiError error = has_room ? JVMTI(SetBreakpoint, method, 0) : JVMTI_ERROR_OUT_OF_MEMORY;
    return error == JVMTI_ERROR_NONE || error == JVMTI_ERROR_DUPLICATE;
}

bool breakpoint_is_in(jmethodID method)
{
    const size_t count = __atomic_load_n(&breakpoint_count, __ATOMIC_ACQUIRE);
    for (const struct breakpoint *b = breakpoints; b < breakpoints + count; b++) {
        if (b->method == method)
            return true;
    }
    return false;
}

/* A method keeps its id when its class is redefined. The id is invalid if the class was unloaded. */
void breakpoints_restore(jmethodID method)
{
    const size_t count = __atomic_load_n(&breakpoint_count, __ATOMIC_ACQUIRE);
    for (const struct breakpoint *b = breakpoints; b < breakpoints + count; b++) {
        if (method && b->method != method)
            continue;
        const jvmtiError error = JVMTI(SetBreakpoint, b->method, 0);
        const bool is_lost = error && error != JVMTI_ERROR_DUPLICATE && error != JVMTI_ERROR_INVALID_METHODID;
        if (is_lost && b->library)
            library_abandon(b->library, b->place->line, "another agent removed the breakpoint of", b->place->method);
    }
}

static void place_bind(jclass class, struct library *l, const struct jvm_place *place)
{
    jint count = 0;
    jmethodID *methods = NULL;
    bool is_bound = false;
    JVMTI(GetClassMethods, class, &count, &methods);
    for (jint i = 0; i < count; i++)
        is_bound |= method_fits(methods[i], l, place) && breakpoint_add(methods[i], l, place);
    agent_release(methods);

    if (l && !is_bound && !place->is_optional)
        library_abandon(l, place->line, "the class has no method with these parameters named", place->method);
}

static void JNICALL on_class(jvmtiEnv *jvmti, JNIEnv *jni, jthread thread, jclass class)
{
    (void)jvmti, (void)jni, (void)thread;
    char *signature;
    if (JVMTI(GetClassSignature, class, &signature, NULL))
        return;

    for (struct library *l = libraries; l < libraries + library_count; l++) {
        for (size_t i = 0; i < l->file.places; i++) {
            if (!strcmp(l->file.place[i].class_signature, signature))
                place_bind(class, l, &l->file.place[i]);
        }
    }
    for (size_t i = 0; i < sizeof test_places / sizeof *test_places; i++) {
        if (!strcmp(test_places[i].class_signature, signature))
            place_bind(class, NULL, &test_places[i]);
    }
    for (size_t i = 0; i < sizeof redefinition_places / sizeof *redefinition_places; i++) {
        if (!strcmp(redefinition_places[i].class_signature, signature))
            place_bind(class, NULL, &redefinition_places[i]);
    }
    agent_release(signature);
}

/* --- the start --- */

static bool library_add(const char *name, const char *text)
{
    struct library *l = &libraries[library_count++];
    l->name = name;
    if (jvm_file_parse(&l->file, text))
        return true;
    dprintf(STDERR_FILENO, "drd: %s:%u: %s\n", name, l->file.error_line, l->file.error);
    return false;
}

/* The user's file replaces the shipped ones, since it may be for another version of their libraries. */
static bool libraries_load(const char *path)
{
    static char name[256], text[JVM_TEXT_MOST + 1];
    if (!path || !*path) {
        for (size_t i = 0; i < sizeof shipped / sizeof *shipped; i++) {
            if (!library_add(shipped[i].name, shipped[i].text))
                return false;
        }
        return true;
    }

    const int fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0 || read(fd, text, JVM_TEXT_MOST) < 0) {
        dprintf(STDERR_FILENO, "drd: %s: %m\n", path);
        return false;
    }
    close(fd);
    snprintf(name, sizeof name, "%s", basename(path));
    return library_add(name, text);
}

JNIEXPORT jint JNICALL Agent_OnLoad(JavaVM *vm, char *options, void *reserved)
{
    (void)reserved;
    if (!drd_recorded()) /* drd catch also builds and runs tests natively. */
        return JNI_OK;
    if (!libraries_load(options) || (*vm)->GetEnv(vm, (void **)&agent_jvmti, JVMTI_VERSION_1_2) != JNI_OK)
        return JNI_ERR;

    const jvmtiCapabilities capabilities = {.can_generate_breakpoint_events = 1,
                                            .can_generate_frame_pop_events = 1,
                                            .can_access_local_variables = 1,
                                            .can_generate_method_entry_events = 1};
    const jvmtiEventCallbacks callbacks = {
        .ClassPrepare = on_class, .Breakpoint = on_breakpoint, .FramePop = on_return, .MethodEntry = on_entry};
    const jvmtiEvent events[] = {JVMTI_EVENT_CLASS_PREPARE, JVMTI_EVENT_BREAKPOINT, JVMTI_EVENT_FRAME_POP};
    if (JVMTI(AddCapabilities, &capabilities) || JVMTI(CreateRawMonitor, "drd", &monitor) ||
        JVMTI(SetEventCallbacks, &callbacks, sizeof callbacks)) {
        dprintf(STDERR_FILENO, "drd: the JVM refuses breakpoints to the agent of --jvm; run it without a debugger\n");
        return JNI_ERR;
    }
    for (size_t i = 0; i < sizeof events / sizeof *events; i++)
        JVMTI(SetEventNotificationMode, JVMTI_ENABLE, events[i], NULL);
    return JNI_OK;
}
