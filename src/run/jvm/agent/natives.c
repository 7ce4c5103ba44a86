/* The native methods of drd.Shim, which HotSpot finds in an agent's library. Each is a call to the shim (trace/java.h).
 * Without DRD they do nothing. */
#include <errno.h>
#include <jni.h>
#include <sys/prctl.h>
#include <time.h>

#include "jvm/agent/agent.h"
#include "trace/java.h"
#include "trace/schedule.h"

#define PLAN_HEAD 3 /* numbers before the steps */
#define STEP_NUMBERS (sizeof(struct java_step) / sizeof(jlong))
#define SECOND 1000000000

JNIEXPORT jlongArray JNICALL Java_drd_Shim_plan(JNIEnv *jni, jclass shim);
JNIEXPORT void JNICALL Java_drd_Shim_placed(JNIEnv *jni, jclass shim, jint step);
JNIEXPORT void JNICALL Java_drd_Shim_sleep(JNIEnv *jni, jclass shim, jstring place, jint visit, jlong ns, jint step,
                                           jstring stack);
JNIEXPORT void JNICALL Java_drd_Shim_pass(JNIEnv *jni, jclass shim, jlong ns);
JNIEXPORT void JNICALL Java_drd_Shim_trial(JNIEnv *jni, jclass shim, jlong seed);
JNIEXPORT jlong JNICALL Java_drd_Shim_realNanos(JNIEnv *jni, jclass shim);
JNIEXPORT jobject JNICALL Java_drd_Shim_clock(JNIEnv *jni, jclass shim);

static bool ask(struct java_request request, void *answer, size_t size)
{
    return prctl(JAVA_CALL, answer, size, &request, 0) == 0;
}

static bool settings_read(struct java_settings *settings)
{
    return ask((struct java_request){.operation = JAVA_SETTINGS}, settings, sizeof *settings);
}

static bool is_simulated(void)
{
    static enum { UNKNOWN, YES, NO } known;
    struct java_settings settings;
    if (known == UNKNOWN)
        known = settings_read(&settings) && settings.flags & JAVA_IS_SIMULATED ? YES : NO;
    return known == YES;
}

jlongArray Java_drd_Shim_plan(JNIEnv *jni, jclass shim)
{
    struct java_settings settings;
    struct java_step step[SCHEDULE_SLEEPS];
    uint64_t seed = 0;
    (void)shim;
    if (!settings_read(&settings) || settings.steps > SCHEDULE_SLEEPS ||
        !ask((struct java_request){.operation = JAVA_STEPS}, step, settings.steps * sizeof *step) ||
        !ask((struct java_request){.operation = JAVA_SEED}, &seed, sizeof seed))
        return NULL;

    const jlong head[PLAN_HEAD] = {(jlong)settings.flags, (jlong)settings.delay_seed, (jlong)seed};
    const jsize numbers = (jsize)(settings.steps * STEP_NUMBERS);
    jlongArray plan = (*jni)->NewLongArray(jni, PLAN_HEAD + numbers);
    if (!plan)
        return NULL;
    (*jni)->SetLongArrayRegion(jni, plan, 0, PLAN_HEAD, head);
    (*jni)->SetLongArrayRegion(jni, plan, PLAN_HEAD, numbers, (const jlong *)step);
    return plan;
}

void Java_drd_Shim_placed(JNIEnv *jni, jclass shim, jint step)
{
    (void)jni;
    (void)shim;
    ask((struct java_request){.operation = JAVA_PLACED, .value = step}, NULL, 0);
}

void Java_drd_Shim_sleep(JNIEnv *jni, jclass shim, jstring place, jint visit, jlong ns, jint step, jstring stack)
{
    struct java_request request = {
        .operation = JAVA_SLEEP, .value = step, .ns = (uint64_t)ns, .visit = (uint32_t)visit};
    (void)shim;
    request.place = place && ns > 0 ? (*jni)->GetStringUTFChars(jni, place, NULL) : NULL;
    if (!request.place)
        return;

    request.stack = stack ? (*jni)->GetStringUTFChars(jni, stack, NULL) : NULL;
    ask(request, NULL, 0);
    if (request.stack)
        (*jni)->ReleaseStringUTFChars(jni, stack, request.stack);
    (*jni)->ReleaseStringUTFChars(jni, place, request.place);
}

void Java_drd_Shim_pass(JNIEnv *jni, jclass shim, jlong ns)
{
    struct timespec left = {ns / SECOND, ns % SECOND};
    (void)jni;
    (void)shim;
    while (ns > 0 && is_simulated() && nanosleep(&left, &left) && errno == EINTR) {
    }
}

void Java_drd_Shim_trial(JNIEnv *jni, jclass shim, jlong seed)
{
    (void)jni;
    (void)shim;
    ask((struct java_request){.operation = JAVA_TRIAL, .value = seed}, NULL, 0);
    agent_trial_begins();
    throws_end(); /* The failure of a trial is not explained. */
}

jlong Java_drd_Shim_realNanos(JNIEnv *jni, jclass shim)
{
    uint64_t ns;
    struct timespec now;
    (void)jni;
    (void)shim;
    if (ask((struct java_request){.operation = JAVA_CLOCK}, &ns, sizeof ns))
        return (jlong)ns;
    clock_gettime(CLOCK_MONOTONIC, &now);
    return (jlong)now.tv_sec * SECOND + now.tv_nsec;
}

jobject Java_drd_Shim_clock(JNIEnv *jni, jclass shim)
{
    void *address = NULL;
    (void)shim;
    ask((struct java_request){.operation = JAVA_NOW}, (void *)&address, sizeof address);
    return address ? (*jni)->NewDirectByteBuffer(jni, address, sizeof(uint64_t)) : NULL;
}
